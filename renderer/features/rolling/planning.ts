/** The rolling update or reboot that the user is planning. The panel and the ring both show it. */
import { ListChecks, RefreshCw } from '@lucide/vue';
import { ref } from 'vue';
import type { RollingPlan, RollingRequest } from '../../../agent/core/rolling/plan.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { goTo } from '../../shared/routing/route.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause, procedureEntries } from '../../shared/ui/guarded-entry.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';

export interface Planning {
  readonly clusterId: string;
  /** Tells one plan from the next: it changes each time that the user opens a plan. */
  readonly opened: number;
  readonly kind: RollingRequest['kind'];
  /** The nodes that are left out at first. */
  readonly skip: readonly string[];
  /** Null until the first answer. */
  readonly plan: RollingPlan | null;
  /** The ring shows the moves of this node's turn. */
  readonly shown: string | null;
}

export const planning = ref<Planning | null>(null);

export function changePlanning(change: Partial<Pick<Planning, 'plan' | 'shown'>>): void {
  planning.value &&= { ...planning.value, ...change };
}

/** `only`: the name of the one node that is to have a turn. */
export function beginPlanning({ capabilities, id, members }: ClusterView, only?: string): void {
  planning.value = {
    clusterId: id,
    opened: performance.now(),
    kind: capabilities.realMachines ? 'update' : 'reboot',
    skip: members.flatMap(({ name }) => (only === undefined || name === only ? [] : name)),
    plan: null,
    shown: null,
  };
  goTo({ screen: 'topology', rest: '', cluster: id });
}

export function rollingEntries(cluster: ClusterView, only?: string): MenuEntry[] {
  // The menu of the cluster gives the reason once, instead of that of every node.
  if (cluster.members.length < 2 || (only !== undefined && cluster.capabilities.rollingBy === null)) return [];
  return procedureEntries(cluster, 'rolling', {
    kind: 'item',
    text: `Update or reboot ${only === undefined ? 'all nodes' : 'this node'}…`,
    icon: RefreshCw,
    ...disabledBecause(whyNotNow('begin-rolling', cluster.id)),
    run: () => beginPlanning(cluster, only),
  });
}

/** The result has the buttons that restore what a run has left undone, so it can be opened again after its notice has gone. */
export function resultEntries({ rolling }: ClusterView): MenuEntry[] {
  const run = rolling?.run;
  if (run === undefined || run.outcome === null || run.notes.length === 0) return [];
  return [
    { kind: 'item', text: `Show the last rolling ${run.kind}`, icon: ListChecks, run: () => useDrawer().show(run.id) },
  ];
}

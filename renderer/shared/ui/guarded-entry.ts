/** Menu entries for procedures that not every type of cluster has. */
import type { ClusterView, ProcedureId } from '../../../electron/host/api.ts';
import { whyUnavailable } from '../words/procedure-words.ts';
import type { MenuEntry } from './Menu.vue';

export type MenuItem = Extract<MenuEntry, { kind: 'item' }>;

export const disabledBecause = (why: string | null): Pick<MenuItem, 'disabled' | 'why'> =>
  why === null ? {} : { disabled: true, why };

/**
 * The items as they are where the cluster has the procedure. Elsewhere they are disabled, with the reason and the native command.
 * They are left out where the procedure has no purpose, in a capture, and in the demo, which offers only what it simulates.
 */
export function procedureEntries(cluster: ClusterView, id: ProcedureId, ...items: MenuItem[]): MenuItem[] {
  const { isLive, procedures, realMachines } = cluster.capabilities;
  const { unavailable } = procedures[id];
  if (unavailable === undefined) return items;
  if (unavailable.isNeedless === true || !realMachines || !isLive) return [];
  return items.map((item) => ({ ...item, danger: false, ...disabledBecause(whyUnavailable(cluster, id)) }));
}

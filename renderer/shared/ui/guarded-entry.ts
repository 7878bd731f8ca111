/** Disables menu entries that the guard refuses, and leaves out those that a type of cluster has no use for. */
import type { ClusterView, ProcedureId } from '../../../electron/host/api.ts';
import { whyUnavailable } from '../words/procedure-words.ts';
import type { OpenDialog } from '../stores/dialog-kinds.ts';
import { useDialogs, whyNotOpen } from '../stores/dialogs.ts';
import type { MenuEntry } from './Menu.vue';

export type MenuItem = Extract<MenuEntry, { kind: 'item' }>;

export const disabledBecause = (why: string | null): Pick<MenuItem, 'disabled' | 'why'> =>
  why === null ? {} : { disabled: true, why };

/** The part of an entry that opens a dialog, if its action is possible now. */
export const opens = (dialog: OpenDialog): Pick<MenuItem, 'disabled' | 'run' | 'why'> => ({
  ...disabledBecause(whyNotOpen(dialog)),
  run: () => useDialogs().open(dialog),
});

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

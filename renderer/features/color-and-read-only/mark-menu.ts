/** The menu entries that give a cluster its color and its read-only mode, and a standalone host that mode. */
import { Lock, LockOpen, Shield } from '@lucide/vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import type { HostView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { UNMARKED, useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';

export function markEntries(clusterId: string): MenuEntry[] {
  return [
    {
      kind: 'item',
      text: 'Color and read-only mode…',
      icon: Shield,
      testId: 'menu-mark',
      run: () => useDialogs().open({ kind: 'mark', clusterId }),
    },
  ];
}

/** A node has the mode of its cluster. */
export const isHostReadOnly = ({ id }: HostView): boolean => useFleet().snapshot?.marks[id]?.readOnly === true;

/** `id` is a cluster, or a host that is in none. */
export const setReadOnly = (id: string, readOnly: boolean): Promise<boolean> =>
  useToasts().attempt(`Could not turn ${readOnly ? 'on' : 'off'} read-only mode`, () =>
    backend.markCluster(id, { ...(useFleet().snapshot?.marks[id] ?? UNMARKED), readOnly }),
  );

export function modeEntries(host: HostView): MenuEntry[] {
  if (host.clusterId !== null) return [];
  const isReadOnly = isHostReadOnly(host);
  const look = isReadOnly ? { text: 'Allow changes', icon: LockOpen } : { text: 'Turn on read-only mode', icon: Lock };
  return [{ kind: 'item', ...look, run: () => void setReadOnly(host.id, !isReadOnly) }];
}

/** The actions for a node that is, or will be, off on purpose. */
import { Power, PowerOff } from '@lucide/vue';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { opens } from '../../shared/ui/guarded-entry.ts';

export function offEntries({ id: clusterId, members }: ClusterView, member: ClusterMember): MenuEntry[] {
  const { name, nodeId, offMark, state, status } = member;
  if (members.length < 2) return [];
  const dialogs = useDialogs();
  const toasts = useToasts();
  const mark: MenuEntry = {
    kind: 'item',
    text: offMark === undefined ? 'Mark as off on purpose…' : 'Unmark as off on purpose',
    icon: PowerOff,
    testId: 'menu-mark-off',
    run: () =>
      offMark === undefined
        ? dialogs.open({ kind: 'mark-off', clusterId, nodeId })
        : void toasts.attempt('Could not remove the mark', () => backend.markOff(clusterId, nodeId, false)),
  };
  const wake: MenuEntry = {
    kind: 'item',
    text: `Wake ${name}…`,
    icon: Power,
    testId: 'menu-wake',
    ...opens({ kind: 'wake', clusterId, nodeId }),
  };
  return state === 'absent' && !status.responds ? [wake, mark] : [mark];
}

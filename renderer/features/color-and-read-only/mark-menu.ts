/** The entry of menus that marks a cluster with a colour or read-only mode. */
import { Shield } from '@lucide/vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';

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

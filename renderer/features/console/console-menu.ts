/** The entries of menus that open a console on a host. */
import { SquareTerminal } from '@lucide/vue';
import type { HostView } from '../../../electron/host/api.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { openConsole } from './consoles.ts';

/** `commandsFor` gives the words for a shell of the app's account, and for root's where that takes sudo. */
export function consoleEntries(
  { id, host, connection, simulated }: HostView,
  commandsFor: (name: string) => { shell: string; root: string } = () => ({
    shell: 'Open a console',
    root: 'Open a console as root',
  }),
): MenuEntry[] {
  if (simulated === true) return [];
  const { shell, root } = commandsFor(host.name);
  const isConnected = connection.kind === 'connected';
  const asRoot: MenuEntry[] =
    isConnected && connection.sudo === true
      ? [{ kind: 'item', text: root, icon: SquareTerminal, run: () => openConsole(id, true) }]
      : [];
  return [
    {
      kind: 'item',
      text: shell,
      icon: SquareTerminal,
      disabled: !isConnected,
      testId: 'open-console',
      run: () => openConsole(id),
    },
    ...asRoot,
  ];
}

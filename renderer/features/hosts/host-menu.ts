/** The actions for a host: its menu on the Hosts page. */
import { Download, Gauge, KeyRound, LogIn, Pencil, RefreshCw, Trash2, Unplug } from '@lucide/vue';
import type { HostView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { consoleEntries } from '../console/console-menu.ts';
import { hostGuestsEntries } from '../guests/host-guests.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { installAgent } from '../../shared/stores/install-agent.ts';
import { useJoining } from '../../shared/stores/joining.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { buildEntry } from '../../shared/ui/build-entry.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause, opens } from '../../shared/ui/guarded-entry.ts';
import { isAdopted } from '../../shared/words/cluster-words.ts';
import { whyNotJoin, whyNotNow } from '../../shared/stores/guard.ts';
import { modeEntries } from '../color-and-read-only/mark-menu.ts';

export const connectNow = ({ id }: HostView): Promise<boolean> =>
  useToasts().attempt('Could not reconnect', () => backend.reconnect(id));

export function hostEntries(host: HostView): MenuEntry[] {
  const dialogs = useDialogs();
  const toasts = useToasts();
  const { cluster, clusters } = useFleet();
  const isConnected = host.connection.kind === 'connected';
  const isFree = host.clusterId === null && host.listedIn === undefined;
  // Such a host has its own cluster software, with which our agent would conflict.
  const isForeign = isAdopted(host) || host.foreign !== null;
  const joinIt: MenuEntry[] =
    isFree && cluster !== null && cluster.simulated === host.simulated
      ? [
          {
            kind: 'item',
            text: `Join ${cluster.name}…`,
            icon: LogIn,
            ...disabledBecause(whyNotJoin(cluster.id, host.id)),
            run: () => void useJoining().add(cluster.id, [host.id]),
          },
        ]
      : [];
  const buildHere: MenuEntry[] = isFree ? [buildEntry(host.id), { kind: 'line' }] : [];
  const ofAgent: MenuEntry[] = [
    {
      kind: 'item',
      text: host.agent.kind === 'running' ? 'Reinstall the agent' : 'Install the agent',
      icon: Download,
      ...disabledBecause(whyNotNow('install-agent', host.id)),
      run: () => void installAgent(host),
    },
    {
      kind: 'item',
      text: 'Remove the agent…',
      icon: Unplug,
      danger: true,
      ...opens({ kind: 'uninstall-agent', hostId: host.id }),
    },
  ];
  const forgetSecrets: MenuEntry[] =
    host.remembers === true
      ? [
          {
            kind: 'item',
            text: 'Forget saved passwords',
            icon: KeyRound,
            run: () =>
              void toasts.attempt('Could not delete the saved passwords', () => backend.forgetSecrets(host.id)),
          },
        ]
      : [];
  const member = clusters.find(({ id }) => id === host.clusterId)?.members.find(({ hostId }) => hostId === host.id);
  const ofNode: MenuEntry[] =
    member === undefined
      ? []
      : [
          {
            kind: 'item',
            text: 'Open node page',
            isNotInPalette: true,
            icon: Gauge,
            run: () => goTo({ screen: 'node', rest: member.name, cluster: host.clusterId }),
          },
        ];
  return [
    ...ofNode,
    ...joinIt,
    ...buildHere,
    ...hostGuestsEntries(host),
    ...consoleEntries(host),
    { kind: 'item', text: 'Connect now', icon: RefreshCw, disabled: isConnected, run: () => void connectNow(host) },
    {
      kind: 'item',
      text: 'Edit connection…',
      icon: Pencil,
      disabled: host.lab,
      testId: 'change-host',
      run: () => dialogs.open({ kind: 'change-host', hostId: host.id }),
    },
    ...forgetSecrets,
    ...modeEntries(host),
    { kind: 'line' },
    ...(host.simulated === true || (isForeign && host.agent.kind !== 'running') ? [] : ofAgent),
    {
      kind: 'item',
      text: 'Remove from the list…',
      icon: Trash2,
      danger: true,
      disabled: host.lab,
      run: () => dialogs.open({ kind: 'remove-host', hostId: host.id }),
    },
  ];
}

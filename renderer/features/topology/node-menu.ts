/** The actions for a node: its menu on the ring and in the list, and the palette's. */
import {
  Copy,
  Gauge,
  Network,
  PencilLine,
  Power,
  RotateCw,
  ScrollText,
  Skull,
  Split,
  Unplug,
  Wrench,
} from '@lucide/vue';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { consoleEntries } from '../console/console-menu.ts';
import { copyAddressEntry } from '../../shared/ui/copy-address.ts';
import { rollingEntries } from '../rolling/planning.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause, opens, procedureEntries } from '../../shared/ui/guarded-entry.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { offEntries } from './off-menu.ts';
import { toggleFailed, whatIf } from './what-if.ts';
import { standbyWords } from '../../shared/words/standby-words.ts';

export function nodeEntries(cluster: ClusterView, member: ClusterMember): MenuEntry[] {
  const { addresses, name, nodeId, hostId, status, maintenanceMs } = member;
  const toasts = useToasts();
  const host = useFleet().host(hostId);
  const isFailing = whatIf.value?.nodeIds.includes(nodeId) === true;
  const isConnected = host?.connection.kind === 'connected';
  const simulate: MenuEntry = {
    kind: 'item',
    text: `Simulate failure of ${name}`,
    icon: Skull,
    chosen: isFailing,
    isOnCanvas: true,
    ...(cluster.facts.lacksVotes && { disabled: true, why: 'The votes are unknown.' }),
    run: () => {
      toggleFailed(nodeId);
      goTo({ screen: 'topology', rest: '', cluster: cluster.id });
    },
  };
  const copies = addresses.map(({ address, link }): MenuEntry => ({
    kind: 'item',
    text: `Copy ${address}`,
    icon: Copy,
    note: addresses.length > 1 ? `link ${link}` : '',
    run: () => void toasts.attempt('Could not copy the address', () => navigator.clipboard.writeText(address)),
  }));
  if (!cluster.capabilities.isLive)
    return [{ kind: 'label', text: name }, ...copies, ...(status.isOut ? [] : [simulate])];
  const ofHost: MenuEntry[] =
    host === null
      ? []
      : [
          ...(isConnected ? consoleEntries(host) : []),
          {
            kind: 'item',
            text: 'Show events',
            icon: ScrollText,
            run: () =>
              goTo({ screen: 'timeline', rest: 'activity', cluster: cluster.id, query: { node: host.host.name } }),
          },
        ];
  const ofRing: MenuEntry[] = !status.isOut
    ? [
        {
          kind: 'item',
          text: 'Check shutdown safety…',
          icon: Power,
          testId: 'menu-may-stop',
          ...opens({ kind: 'may-stop', clusterId: cluster.id, nodeId }),
        },
        simulate,
      ]
    : [];
  const ofAgent: MenuEntry[] =
    !cluster.capabilities.changeEngine || !isConnected
      ? []
      : [
          {
            kind: 'item',
            text: 'Restart cluster engine…',
            icon: RotateCw,
            testId: 'menu-restart-engine',
            ...opens({ kind: 'restart-engine', clusterId: cluster.id, nodeId }),
          },
        ];
  const mode = standbyWords(cluster).name;
  const endStandby = {
    ...disabledBecause(whyNotNow('end-standby', cluster.id)),
    run: () => void toasts.attempt(`Could not end ${mode}`, () => backend.setStandby(cluster.id, nodeId, false)),
  };
  const standby: MenuEntry[] =
    host === null
      ? []
      : [
          {
            kind: 'item',
            icon: Wrench,
            testId: 'menu-maintenance',
            text: maintenanceMs === null ? `Put in ${mode}…` : `End ${mode}`,
            ...(maintenanceMs === null ? opens({ kind: 'standby', clusterId: cluster.id, nodeId }) : endStandby),
            ...(member.standby?.isForeign === true && { disabled: true, note: 'set in Pacemaker' }),
          },
        ];
  return [
    { kind: 'label', text: name },
    {
      kind: 'item',
      text: 'Open node page',
      icon: Gauge,
      testId: 'menu-node-page',
      run: () => goTo({ screen: 'node', rest: name, cluster: cluster.id }),
    },
    ...copies,
    copyAddressEntry({ screen: 'topology', rest: name, cluster: cluster.id }),
    ...ofHost,
    ...ofRing,
    { kind: 'line' },
    ...offEntries(cluster, member),
    ...standby,
    ...rollingEntries(cluster, name),
    ...ofAgent,
    ...procedureEntries(cluster, 'addressChange', {
      kind: 'item',
      text: 'Change address…',
      icon: Network,
      testId: 'menu-change-address',
      ...opens({ kind: 'change-address', clusterId: cluster.id, subject: { kind: 'node', nodeId } }),
    }),
    ...procedureEntries(cluster, 'rename', {
      kind: 'item',
      text: 'Rename…',
      icon: PencilLine,
      ...opens({ kind: 'rename', clusterId: cluster.id, nodeId }),
    }),
    ...procedureEntries(cluster, 'separation', {
      kind: 'item',
      text: `Separate ${name} without reinstalling…`,
      icon: Split,
      danger: true,
      testId: 'menu-separate-node',
      ...opens({ kind: 'separate-node', clusterId: cluster.id, nodeId }),
    }),
    {
      kind: 'item',
      text: `Remove ${name} from ${cluster.name}…`,
      icon: Unplug,
      danger: true,
      testId: 'menu-remove-node',
      ...opens({ kind: 'remove-node', clusterId: cluster.id, nodeId }),
    },
  ];
}

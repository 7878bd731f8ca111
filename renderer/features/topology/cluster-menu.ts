/** The actions for a whole cluster. */
import {
  Cable,
  FlaskConical,
  KeyRound,
  ListPlus,
  LogIn,
  PencilLine,
  Plus,
  Power,
  Rotate3d,
  Scale,
  Unplug,
} from '@lucide/vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { newLink } from '../addresses/choices.ts';
import { resultEntries, rollingEntries } from '../rolling/planning.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useJoining } from '../../shared/stores/joining.ts';
import { listCaptureEntries } from '../captures/captures.ts';
import { reportEntry } from '../support-report/report-entry.ts';
import { copyAddressEntry } from '../../shared/ui/copy-address.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause, opens, procedureEntries } from '../../shared/ui/guarded-entry.ts';
import { otherEngine, theEngine } from '../../shared/words/cluster-words.ts';
import { whyNotJoin } from '../../shared/stores/guard.ts';
import { startEntries } from '../shutdown/start-menu.ts';

/** The free hosts that can join, and the way to add another. While the cluster takes none, they all show why. */
export function addNodeEntries(cluster: ClusterView): MenuEntry[] {
  const why = whyNotJoin(cluster.id);
  const free = useFleet().freeHosts.filter(({ id }) => why !== null || whyNotJoin(cluster.id, id) === null);
  return [
    ...free.map((host): MenuEntry => ({
      kind: 'item',
      text: `Join ${host.host.name}…`,
      icon: LogIn,
      note: host.host.address,
      ...disabledBecause(why),
      run: () => void useJoining().add(cluster.id, [host.id]),
    })),
    ...(free.length > 1 && cluster.capabilities.joinSeveral
      ? [
          {
            kind: 'item' as const,
            text: `Join all ${free.length} hosts…`,
            icon: ListPlus,
            ...disabledBecause(why),
            run: () =>
              void useJoining().propose(
                cluster.id,
                free.map(({ id }) => id),
              ),
          },
        ]
      : []),
    ...(free.length > 0 ? [{ kind: 'line' as const }] : []),
    { kind: 'item', text: 'Add another host…', icon: Plus, ...opens({ kind: 'add-host' }) },
  ];
}

export function clusterEntries(cluster: ClusterView): MenuEntry[] {
  if (!cluster.capabilities.isLive)
    return [
      { kind: 'label', text: cluster.name },
      copyAddressEntry({ screen: 'topology', rest: '', cluster: cluster.id }),
    ];
  const clusterId = cluster.id;
  const other = otherEngine(cluster.engine);
  const hasQDevice = cluster.quorum.witness !== undefined;
  const test = procedureEntries(cluster, 'networkTest', {
    kind: 'item',
    text: 'Test the network',
    icon: Cable,
    run: () => goTo({ screen: 'network', rest: '', cluster: clusterId }),
  });
  const { changeEngine, changeLive } = cluster.capabilities;
  const when = (isPossible: boolean, ...entries: MenuEntry[]): MenuEntry[] => (isPossible ? entries : []);
  return [
    { kind: 'label', text: cluster.name },
    ...test,
    ...(cluster.engine === 'corosync' && cluster.members.length > 1
      ? procedureEntries(cluster, 'drill', {
          kind: 'item',
          text: 'Run a failure drill…',
          icon: FlaskConical,
          ...opens({ kind: 'drill', clusterId, fault: null }),
        })
      : []),
    ...rollingEntries(cluster),
    ...resultEntries(cluster),
    ...when(!cluster.capabilities.lacksSupportBundle, reportEntry(clusterId)),
    ...listCaptureEntries(cluster),
    ...when(cluster.simulated !== true, {
      kind: 'item',
      text: 'Create a monitoring key…',
      icon: KeyRound,
      ...opens({ kind: 'monitoring-key', clusterId }),
    }),
    ...when(changeLive && newLink(cluster) !== null, {
      kind: 'item',
      text: 'Add a link…',
      isOnCanvas: true,
      icon: Plus,
      ...opens({ kind: 'addresses', clusterId, link: null }),
    }),
    ...procedureEntries(cluster, hasQDevice ? 'qdeviceRemoval' : 'qdevice', {
      kind: 'item',
      text: hasQDevice ? 'Remove the QDevice…' : 'Add a QDevice…',
      icon: Scale,
      isOnCanvas: true,
      ...opens({ kind: hasQDevice ? 'remove-qdevice' : 'add-qdevice', clusterId }),
    }),
    ...when(changeLive, {
      kind: 'item',
      text: 'Rename the cluster…',
      icon: PencilLine,
      ...opens({ kind: 'rename', clusterId, nodeId: null }),
    }),
    ...when(changeEngine, {
      kind: 'item',
      icon: Rotate3d,
      text: `Switch to ${theEngine(other)}…`,
      ...opens({ kind: 'move-engine', clusterId, to: other }),
    }),
    { kind: 'line' },
    ...startEntries(clusterId),
    ...procedureEntries(cluster, 'shutdown', {
      kind: 'item',
      text: 'Shut down cluster…',
      icon: Power,
      danger: true,
      ...opens({ kind: 'shut-down-cluster', clusterId }),
    }),
    ...procedureEntries(cluster, 'dissolution', {
      kind: 'item',
      text: `Dissolve ${cluster.name}…`,
      icon: Unplug,
      danger: true,
      testId: 'dissolve',
      ...opens({ kind: 'dissolve', clusterId }),
    }),
  ];
}

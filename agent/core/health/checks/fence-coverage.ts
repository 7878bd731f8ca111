/** Says whether the other nodes of a Pacemaker cluster could fence a node now, and why not. Pure. */
import { listed } from '../../conf/named-node.ts';
import { readWatchdogWait } from '../../conf/watchdogs/fencing-properties.ts';
import { isOrAre } from '../../counted.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { valueOf } from '../observation/observation.ts';
import { listLevels } from '../pacemaker/fencing-levels.ts';
import { ofResources, withId } from '../pacemaker/lookup.ts';
import { isOptedIn } from '../pacemaker/why-stopped.ts';
import { listSome } from './pacemaker-words.ts';

export type Coverage =
  | { readonly kind: 'unknown' | 'disabled' }
  /** `unsure` has the devices without a host list. Only such a device itself knows which nodes it fences. */
  | { readonly kind: 'covered'; readonly devices: readonly string[]; readonly unsure: readonly string[] }
  /** `unusable`: the devices that list the node, and that the fencer does not use. `lacksSbd`: the cluster relies on a watchdog. */
  | {
      readonly kind: 'missing';
      readonly gap: 'device';
      readonly unusable: readonly string[];
      readonly lacksSbd: boolean;
    }
  /** Each fencing level has a device that cannot fence the node. */
  | { readonly kind: 'missing'; readonly gap: 'level' }
  /** The configuration is right. `failed`: these devices do not work now. `offline`: no node that may use them is online. */
  | { readonly kind: 'missing'; readonly gap: 'failed' | 'offline'; readonly devices: readonly string[] }
  /** The nodes `from` cannot log in to these devices. Without `isCertain`, a login was slow, or another node may succeed. */
  | {
      readonly kind: 'missing';
      readonly gap: 'login';
      readonly devices: readonly string[];
      readonly from: readonly string[];
      readonly isCertain: boolean;
    }
  /** The last attempt to fence the node has failed, and nothing shows that the next one would work. */
  | { readonly kind: 'missing'; readonly gap: 'attempt' };

type Gap = Extract<Coverage, { kind: 'missing' }>;

export const describeBroken = (ids: readonly string[]): string =>
  `The fence ${ids.length === 1 ? 'device' : 'devices'} ${listSome(ids)} ${isOrAre(ids)} not working`;

/** Returns true if the configuration causes the gap, and false if the present state of a device or node does. */
export const isUnconfigured = ({ gap }: Gap): boolean => gap === 'device' || gap === 'level';

export function describeGap(coverage: Gap, node: string): string {
  if (coverage.gap === 'level') return `Each fencing level of ${node} has a device that cannot fence it.`;
  if (coverage.gap === 'attempt') return `The last attempt to fence ${node} failed.`;
  if (coverage.gap === 'login')
    return `The login to the fence device ${listSome(coverage.devices)} has ${coverage.isCertain ? 'failed' : 'not succeeded'} on ${listSome(coverage.from)}.`;
  if (coverage.gap !== 'device') {
    const { devices, gap } = coverage;
    return gap === 'failed'
      ? `${describeBroken(devices)}.`
      : `No node that may use ${listed(devices)} to fence ${node} is online.`;
  }
  const { lacksSbd, unusable } = coverage;
  return unusable.length > 0
    ? `${listed(unusable)} ${isOrAre(unusable)} disabled, or not allowed on any other node.`
    : `No fence device lists ${node}${lacksSbd ? ', and sbd is not running there' : ''}.`;
}

/** Returns the peers that may use the device. The fencer still uses a failed device, but not one that is disabled or banned from its node. */
function listAllowed({ cib, status }: Fencing, id: string, peers: readonly string[]): readonly string[] {
  const { isWanted = true, parents = [] } = withId(status.resources, [id])[0] ?? {};
  const ids = [id, ...parents];
  const banned = ofResources(status.bans, ids).map(({ node }) => node);
  const scene = { status, constraints: cib?.constraints };
  return isWanted ? peers.filter((name) => !banned.includes(name) && isOptedIn(scene, ids, name)) : [];
}

/** A start and a monitor both log in to the device. After a failed start, Pacemaker tries it on the next node. */
function hasFailedFor({ status }: Fencing, id: string, executors: readonly string[]): boolean {
  const [device] = withId(status.resources, [id]);
  if (device === undefined) return false;
  const failures = ofResources(status.failedActions, [id]);
  const failedOn = [
    ...failures.flatMap(({ node, operation }) => (operation === 'start' ? node : [])),
    ...(device.failedOn ?? []),
  ];
  const worksOn = device.state === 'starting' && !device.isClone ? [] : device.nodes;
  if (worksOn.length === 0) return device.state === 'failed' || failedOn.length > 0;
  return executors.length > 0 && executors.every((name) => failedOn.includes(name) && !worksOn.includes(name));
}

/** Returns null unless a test has failed, and none of the `executors` is known to reach the device. */
function findFailedLogins({ observationOf, status }: Fencing, id: string, executors: readonly string[]) {
  const monitoredOn = withId(status.resources, [id])[0]?.nodes ?? [];
  const states = executors.map((name) => {
    const logins = valueOf(observationOf(name)?.fenceLogins);
    return (logins?.node === name ? logins.devices[id] : undefined) ?? (monitoredOn.includes(name) ? 'works' : null);
  });
  const from = executors.filter((_, index) => states[index] === 'fails' || states[index] === 'late');
  if (from.length === 0 || states.includes('works')) return null;
  return { id, from, isCertain: states.every((state) => state === 'fails' || state === 'unused') };
}

/** Returns the nodes that no device has fenced since an attempt failed. On our agent, a manual confirmation also clears the failure. */
export const listFailedTargets = ({ isOurs, status }: Fencing): string[] => [
  ...(status.unfenced ?? []),
  ...(isOurs ? [] : (status.confirmedByHand ?? [])),
];

type Fencing = Pick<PacemakerCluster, 'cib' | 'observationOf' | 'status'> & Partial<Pick<PacemakerCluster, 'isOurs'>>;

/** Says whether the other nodes could fence this one now. */
export function findCoverage(cluster: Fencing, node: string): Coverage {
  const { cib, status } = cluster;
  if (cib?.fenceDevices === undefined) return { kind: 'unknown' };
  if (!cib.options.isFencingEnabled) return { kind: 'disabled' };
  const container = status.containers?.[node];
  // Pacemaker fences a guest node by restarting its resource.
  if (container !== undefined) return { kind: 'covered', devices: [container], unsure: [] };
  const { fencing } = cib.options;
  const agentOf = (id: string): string => fencing?.devices.find((device) => device.id === id)?.agent ?? '';
  // Pacemaker ignores the case of a node's name.
  const listing = cib.fenceDevices.filter(
    ({ targets }) => targets.length === 0 || targets.some((target) => target.toLowerCase() === node.toLowerCase()),
  );
  const others = status.nodes.filter(({ name, nodeId }) => name !== node && nodeId !== null);
  const peers = others.map(({ name }) => name);
  const isUsable = (id: string): boolean =>
    peers.length === 0
      ? (withId(status.resources, [id])[0]?.isWanted ?? true)
      : listAllowed(cluster, id, peers).length > 0;
  const devices = listing.filter(({ id }) => isUsable(id) && agentOf(id) !== 'fence_watchdog');
  const watchdogs = cib.fenceDevices.filter(({ id }) => agentOf(id) === 'fence_watchdog');
  const sbd = cluster.observationOf(node)?.sbd;
  const runsSbd = sbd === undefined || sbd.state === 'unreadable' ? null : valueOf(sbd)?.runs === true;
  // A stored observation may lack the properties.
  const usesWatchdog = fencing === undefined ? runsSbd !== false : readWatchdogWait(fencing) !== 0;
  const hasWatchdog = usesWatchdog && runsSbd !== false && watchdogs.every((device) => listing.includes(device));
  const usable = [
    ...devices.map(({ id }) => id),
    ...(hasWatchdog ? ['watchdog', ...watchdogs.map(({ id }) => id)] : []),
  ];
  const levels = listLevels(cib.constraints?.fencingLevels ?? [], node);
  if (usable.length === 0) {
    const unusable = listing.flatMap(({ id }) => (isUsable(id) ? [] : id));
    return {
      kind: 'missing',
      gap: 'device',
      unusable,
      lacksSbd: unusable.length === 0 && usesWatchdog && runsSbd === false,
    };
  }
  const hasLevel = (ids: readonly string[]): boolean =>
    levels.length === 0 ? ids.length > 0 : levels.some((level) => level.every((id) => ids.includes(id)));
  if (devices.length === 0 && runsSbd === null) return { kind: 'unknown' };
  if (!hasLevel(usable)) return { kind: 'missing', gap: 'level' };
  const online = others.flatMap(({ name, state }) => (state === 'offline' || state === 'unclean' ? [] : name));
  const executors = devices.map(({ id }) => ({ id, nodes: listAllowed(cluster, id, online) }));
  const failed = executors.flatMap(({ id, nodes }) => (hasFailedFor(cluster, id, nodes) ? id : []));
  // Without any other node, the forecast has no quorum or no target, and says so.
  const unreached = executors.flatMap(({ id, nodes }) => (online.length > 0 && nodes.length === 0 ? id : []));
  const working = usable.filter((id) => !failed.includes(id) && !unreached.includes(id));
  if (!hasLevel(working))
    return failed.length > 0
      ? { kind: 'missing', gap: 'failed', devices: failed }
      : { kind: 'missing', gap: 'offline', devices: unreached };
  const logins = executors.flatMap(({ id, nodes }) => findFailedLogins(cluster, id, nodes) ?? []);
  const without = (some: typeof logins): string[] => working.filter((id) => !some.some((own) => own.id === id));
  if (!hasLevel(without(logins))) {
    const from = [...new Set(logins.flatMap((own) => own.from))];
    const isCertain = !hasLevel(without(logins.filter((own) => own.isCertain)));
    return { kind: 'missing', gap: 'login', devices: logins.map(({ id }) => id), from, isCertain };
  }
  const left = devices.filter(({ id }) => working.includes(id));
  if (runsSbd === null && !hasLevel(left.map(({ id }) => id))) return { kind: 'unknown' };
  if (!(hasWatchdog && runsSbd && levels.length === 0) && listFailedTargets(cluster).includes(node))
    return { kind: 'missing', gap: 'attempt' };
  return {
    kind: 'covered',
    devices: [...left.map(({ id }) => id), ...(runsSbd === true || hasWatchdog ? ['sbd'] : [])],
    unsure: left.flatMap(({ id, targets }) => (targets.length === 0 ? id : [])),
  };
}

/** A part of the fourth check: Pacemaker can fence each node. It also reports the nodes that wait for their fencing now. Pure. */
import { listed } from '../../conf/named-node.ts';
import { propertyName, readWatchdogWait } from '../../conf/watchdogs/fencing-properties.ts';
import { isOrAre } from '../../counted.ts';
import { quoteFencing } from '../pacemaker/agent-words.ts';
import { listLevels } from '../pacemaker/fencing-levels.ts';
import { ofResources, withId } from '../pacemaker/lookup.ts';
import { isOptedIn } from '../pacemaker/why-stopped.ts';
import { isService, withGuestNodes, type Workload } from '../pacemaker/workloads.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { quote } from '../../shell-word.ts';
import { withFate, type Finding, type Remedy } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { cleanUp, clusterStep, setProperty } from './pacemaker-fixes.ts';
import { coverNodes, confirmFencing, SHOW_HISTORY } from './pacemaker-fence-fixes.ts';
import {
  citeFailure,
  idsOf,
  listFailures,
  listSome,
  listUnprotected,
  quoteFailures,
  SHOW_STATUS,
} from './pacemaker-words.ts';

export type Coverage =
  | { readonly kind: 'unknown' | 'disabled' }
  /** `unsure` has the devices without a host list. Only a login to such a device shows which nodes it fences, and the app does not log in. */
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
  /** The last attempt to fence the node has failed, and nothing shows that the next one would work. */
  | { readonly kind: 'missing'; readonly gap: 'attempt' };

type Gap = Extract<Coverage, { kind: 'missing' }>;

const describeBroken = (ids: readonly string[]): string =>
  `The fence ${ids.length === 1 ? 'device' : 'devices'} ${listSome(ids)} ${isOrAre(ids)} not working`;

/** Returns true if the configuration causes the gap, and false if the present state of a device or node does. */
export const isUnconfigured = ({ gap }: Gap): boolean => gap === 'device' || gap === 'level';

export function describeGap(coverage: Gap, node: string): string {
  if (coverage.gap === 'level') return `Each fencing level of ${node} has a device that cannot fence it.`;
  if (coverage.gap === 'attempt') return `The last attempt to fence ${node} failed.`;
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

/** Returns the nodes that no device has fenced since an attempt failed. On our agent, a manual confirmation also clears the failure. */
const listFailedTargets = ({ isOurs, status }: Fencing): string[] => [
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
  // An older agent does not report the properties.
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

/** Returns the change of the fence devices that lets them fence all these nodes, or null if there is none. */
function coverByDevices(cluster: PacemakerCluster, nodes: readonly string[]): Remedy | null {
  const uncovered = nodes.flatMap((name) => {
    const coverage = findCoverage(cluster, name);
    return coverage.kind === 'missing' && coverage.gap === 'device' ? { name, unusable: coverage.unusable } : [];
  });
  return uncovered.length === nodes.length ? coverNodes(cluster, uncovered) : null;
}

/** Nobody may confirm a running node as off, but Pacemaker fences it as soon as a device lists it. */
function endFencing(cluster: PacemakerCluster, nodes: readonly string[], hasFailed: boolean): Remedy {
  if (nodes.some((node) => cluster.status.containers?.[node] !== undefined))
    return { text: 'Wait until Pacemaker has restarted the VM or container.', command: SHOW_STATUS };
  const first = hasFailed ? 'Repair the fence device, or' : 'Wait for the fencing. If it does not finish,';
  const remedy = confirmFencing(cluster, nodes, first);
  return remedy.steps === undefined ? (coverByDevices(cluster, nodes) ?? remedy) : remedy;
}

/**
 * Prefers the fencer's exit reason to the journal. The fencer gives one only if no agent has finished, so the journal then shows an
 * older failure.
 */
function citeFencing(cluster: PacemakerCluster, nodes: readonly string[]): Pick<Finding, 'quote'> {
  const { fencingErrors, dc } = cluster.status;
  const [said] = nodes.flatMap((node) => {
    const text = fencingErrors?.[node];
    return text === undefined
      ? (quoteFencing(cluster, node) ?? [])
      : { node: cluster.nameOf(dc ?? ''), tool: 'pacemaker-fenced', text };
  });
  return said === undefined ? {} : { quote: said };
}

/** `waiting` has the resources that stay down until the nodes in `awaited` are fenced. */
export function reportUnclean(
  cluster: PacemakerCluster,
  waiting: readonly Workload[],
  awaited: readonly string[],
): Finding[] {
  const { nameOf, status } = cluster;
  const unclean = status.nodes.flatMap(({ name, state }) =>
    state === 'unclean' && !status.containers?.[name] ? name : [],
  );
  const failed = unclean.filter((node) => status.unfenced?.includes(node));
  const nodes = failed.length > 0 ? failed : unclean.length > 0 ? unclean : [...new Set(awaited)];
  if (failed.length === 0 && waiting.length === 0) return [];
  const names = listed(nodes);
  const stops = (status.failedActions ?? []).filter(
    ({ node, operation }) => operation === 'stop' && nodes.includes(node),
  );
  const errors = failed.map((node) => {
    const reason = status.fencingErrors?.[node];
    return {
      node: nameOf(node),
      text: reason === undefined ? 'The fencing history ends with a failure.' : `Failed fencing action: ${reason}`,
    };
  });
  const unpromoted = idsOf(waiting.filter((workload) => workload.nodes.length > 0));
  const stopped = idsOf(waiting.filter((workload) => workload.nodes.length === 0));
  const down = Object.entries({ down: stopped, 'not promoted': unpromoted })
    .flatMap(([state, ids]) => (ids.length === 0 ? [] : `${listSome(ids)} ${isOrAre(ids)} ${state}`))
    .join(', and ');
  const summary =
    failed.length > 0 ? `Fencing of ${names} has failed` : `${down} until ${names} ${isOrAre(nodes)} fenced`;
  const failure =
    waiting.length === 0
      ? `${summary}, so Pacemaker cannot recover resources.`
      : `${down}, because fencing of ${names} has failed.`;
  return [
    reportFault(pacemakerFault(failed.length > 0 ? 'fencing-failed' : 'awaiting-fencing'), {
      message: failed.length > 0 ? failure : `${summary}.`,
      ...citeFailure(cluster, stops),
      ...citeFencing(cluster, failed),
      ...(waiting.length > 0 && {
        cause: failed.length > 0 ? `${summary}.` : `${names} ${isOrAre(nodes)} not fenced yet.`,
      }),
      workloads: [...withFate(stopped, 'awaits-fencing', nodes.map(nameOf)), ...withFate(unpromoted, 'not-promoted')],
      summary,
      nodes: nodes.map(nameOf),
      ...(waiting.length > 0 ? { subjects: [...idsOf(waiting), ...nodes.map(nameOf)] } : { impact: 'redundancy' }),
      evidence: [...errors, ...quoteFailures(cluster, stops)],
      remedy: endFencing(cluster, nodes, failed.length > 0),
    }),
  ];
}

/** Omits a node that was deleted from corosync.conf: the fix is to remove it from Pacemaker, not to add it to a fence device. */
const listFenceTargets = (cluster: PacemakerCluster): string[] =>
  cluster.status.nodes.flatMap(({ name }) => (cluster.isStale(name) && !cluster.isOurs ? [] : name));

function findUnfenceable(cluster: PacemakerCluster): Finding[] {
  const { cib, nameOf, status } = cluster;
  const bare = listFenceTargets(cluster).flatMap((name) => {
    const coverage = findCoverage(cluster, name);
    return coverage.kind === 'missing' && isUnconfigured(coverage) ? { name, node: nameOf(name), coverage } : [];
  });
  if (bare.length === 0) return [];
  const nodes = bare.map(({ node }) => node);
  const hosts = withGuestNodes(
    status,
    bare.map(({ name }) => name),
  );
  const exposed = cluster.workloads.filter(({ isClone, lostOn = [], nodes: own, promotedOn }) =>
    [...(isClone ? promotedOn : own), ...lostOn].some((node) => hosts.includes(node)),
  );
  const subjects = [...nodes, ...idsOf(exposed.filter(isService))];
  const evidence = bare.map(({ coverage, name, node }) => ({ node, text: describeGap(coverage, name) }));
  const lacksSbd = bare.some(({ coverage }) => coverage.gap === 'device' && coverage.lacksSbd);
  const hasNone = cib?.fenceDevices?.length === 0 && !lacksSbd;
  const message = hasNone
    ? 'Pacemaker has no way to fence a node, so it cannot recover resources.'
    : `Pacemaker cannot fence ${listSome(nodes)}, so it would not recover ${nodes.length === 1 ? 'its' : 'their'} resources.`;
  const text = lacksSbd
    ? 'Start sbd on the affected nodes. The sbd service starts together with Corosync.'
    : 'Give each node an enabled fence device that has the name of the node in pcmk_host_list or pcmk_host_map.';
  const names = bare.map(({ name }) => name);
  const levels = {
    text: 'Pacemaker uses only the fencing levels of a node that has some. Correct or delete them, so that all devices of one level can fence the node.',
    command: 'cibadmin --query --scope fencing-topology',
  };
  const hasBadLevels = bare.every(({ coverage }) => coverage.gap === 'level');
  const remedy = coverByDevices(cluster, names) ??
    (hasBadLevels ? levels : null) ?? {
      text: hasNone ? 'Configure a fence device for every node, and test it.' : text,
      command: `stonith_admin --list ${quote(names[0] ?? '')}`,
    };
  return [
    reportFault(pacemakerFault('node-unfenceable'), {
      message,
      nodes,
      subjects,
      workloads: listUnprotected(exposed),
      evidence,
      remedy,
    }),
  ];
}

/** Reports the fence devices that constraints allow only on nodes that are offline now. */
function findUnreached(cluster: PacemakerCluster): Finding[] {
  const unreached = cluster.status.nodes.flatMap(({ name, state }) => {
    const coverage = findCoverage(cluster, name);
    if (state === 'offline' || coverage.kind !== 'missing' || coverage.gap !== 'offline') return [];
    return { node: cluster.nameOf(name), text: describeGap(coverage, name) };
  });
  const nodes = unreached.map(({ node }) => node);
  if (nodes.length === 0) return [];
  return [
    reportFault(pacemakerFault('node-unfenceable'), {
      message: `Pacemaker cannot fence ${listSome(nodes)} while other nodes are offline.`,
      severity: 'warning',
      nodes,
      evidence: unreached,
      remedy: {
        text: 'Bring the other nodes online, or allow the fence device on a node that is online.',
        needsAbsentNodes: true,
      },
    }),
  ];
}

function findBrokenDevices(cluster: PacemakerCluster): Finding[] {
  // A running device also counts as broken if it works only on the node that it must fence.
  const needed = listFenceTargets(cluster).flatMap((name) => {
    const coverage = findCoverage(cluster, name);
    return coverage.kind === 'missing' && coverage.gap === 'failed' ? coverage.devices : [];
  });
  const broken = cluster.workloads.filter(
    ({ id, isFenceDevice, isManaged, isWanted, nodes, state }) =>
      needed.includes(id) || (isFenceDevice && isWanted && isManaged && nodes.length === 0 && state === 'failed'),
  );
  if (broken.length === 0) return [];
  const ids = idsOf(broken);
  const failures = listFailures(cluster, ids);
  const summary = describeBroken(ids);
  const text =
    'Check the address and the password of the device, and that its agent is installed on all nodes. Pacemaker starts it again when the failures are cleared.';
  return [
    reportFault(pacemakerFault('fence-device-failed'), {
      message: `${summary}.`,
      ...citeFailure(cluster, failures),
      summary,
      evidence: quoteFailures(cluster, failures),
      remedy: { text, command: SHOW_STATUS, steps: cleanUp(cluster, ids, 'stonith') },
    }),
  ];
}

function findPastFailures(cluster: PacemakerCluster): Finding[] {
  const { nameOf, status } = cluster;
  const failed = listFailedTargets(cluster);
  const names = status.nodes.flatMap(({ name, state }) =>
    state !== 'unclean' && failed.includes(name) && !cluster.isStale(name) ? name : [],
  );
  if (names.length === 0) return [];
  const steps = names.map((node) =>
    clusterStep(
      cluster,
      `Clear the fencing history of ${node}`,
      `pcs stonith history cleanup ${quote(node)}`,
      `stonith_admin --cleanup --history ${quote(node)}`,
    ),
  );
  return [
    reportFault(pacemakerFault('last-fencing-failed'), {
      message: `The last attempt to fence ${listed(names)} failed.`,
      nodes: names.map(nameOf),
      ...citeFencing(cluster, names),
      evidence: names.map((node) => ({
        node: nameOf(node),
        text: status.fencingErrors?.[node] ?? 'The fencing history ends with a failure.',
      })),
      remedy: {
        text: 'Repair the fence device and test it. Clearing the history only removes this warning.',
        command: SHOW_HISTORY,
        steps,
        confirmation: `The fence device of ${listed(names)} works again.`,
      },
    }),
  ];
}

/** Without a device for each node, Pacemaker would stop recovering resources, and with an offline node it would fence at once. */
function enableFencing(cluster: PacemakerCluster, property: string): Remedy | null {
  const { cib, status } = cluster;
  const enabled = { ...cluster, cib: cib && { ...cib, options: { ...cib.options, isFencingEnabled: true } } };
  if (!status.nodes.every(({ name }) => findCoverage(enabled, name).kind === 'covered')) return null;
  return {
    text: 'Every node has a fence device. Test the devices, and then enable fencing.',
    command: SHOW_STATUS,
    steps: [setProperty(cluster, 'Enable fencing', property, true)],
    confirmation:
      'The fence devices work. Pacemaker may switch off each node that is unreachable or cannot stop a resource.',
  };
}

export function checkFencing(cluster: PacemakerCluster): Finding[] {
  const { cib, nameOf, status, workloads } = cluster;
  if (cib === undefined) return [...findBrokenDevices(cluster), ...findPastFailures(cluster)];
  const property = propertyName(cib.options.fencing ?? { properties: {} }, 'enabled');
  const setUp = `Configure a fence device for every node, test it, and set ${property}=true.`;
  const resources = workloads.filter(isService).length;
  const found = cib.options.isFencingEnabled
    ? [
        ...findUnfenceable(cluster),
        ...findUnreached(cluster),
        ...findBrokenDevices(cluster),
        ...findPastFailures(cluster),
      ]
    : [
        reportFault(pacemakerFault('fencing-disabled'), {
          message:
            'Fencing is disabled in Pacemaker: if a node is isolated, its resources may run twice and corrupt their data.',
          evidence: [{ node: nameOf(status.dc ?? ''), text: `${property} is false. Resources: ${resources}.` }],
          remedy: enableFencing(cluster, property) ?? { text: setUp, command: SHOW_STATUS },
        }),
      ];
  // Without resources, nothing depends on fencing yet.
  return resources > 0 ? found : found.map((fault) => ({ ...fault, severity: 'info', impact: 'advice' }));
}

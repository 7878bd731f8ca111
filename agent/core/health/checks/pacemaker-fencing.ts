/** A part of the fourth check: Pacemaker can fence each node. It also reports the nodes that wait for their fencing now. Pure. */
import { listed } from '../../conf/named-node.ts';
import { propertyName } from '../../conf/watchdogs/fencing-properties.ts';
import { isOrAre } from '../../counted.ts';
import { quoteFencing } from '../pacemaker/agent-words.ts';
import { isService, withGuestNodes, type Workload } from '../pacemaker/workloads.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { quote } from '../../shell-word.ts';
import { withFate, type Finding, type Remedy } from '../finding.ts';
import { describeBroken, describeGap, findCoverage, isUnconfigured, listFailedTargets } from './fence-coverage.ts';
import { cleanUp, clusterStep, setProperty } from './pacemaker-fixes.ts';
import { coverNodes, confirmFencing, SHOW_HISTORY } from './pacemaker-fence-fixes.ts';
import {
  citeFailure,
  distinct,
  idsOf,
  listFailures,
  listSome,
  listUnprotected,
  quoteFailures,
  SHOW_STATUS,
} from './pacemaker-words.ts';

const SET_UP_FENCING = { kind: 'set-up-fencing' } as const;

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
  const devices = cluster.workloads.filter(({ isFenceDevice }) => isFenceDevice);
  const isHopeless = hasFailed || (devices.length > 0 && devices.every(({ state }) => state === 'failed'));
  const first = isHopeless ? 'Repair the fence device, or' : 'Wait for the fencing. If it does not finish,';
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
  const unusable = nodes.flatMap((node) => {
    const coverage = findCoverage(cluster, node);
    return coverage.kind === 'missing' && coverage.gap === 'device' ? coverage.unusable : [];
  });
  return [
    reportFault(pacemakerFault(failed.length > 0 ? 'fencing-failed' : 'awaiting-fencing'), {
      message: failed.length > 0 ? failure : `${summary}.`,
      detail: describeUnusable(cluster, distinct(unusable)),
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

/** Returns the resources whose recovery would wait for the fencing of one of these nodes. */
function listExposed(
  { status, workloads }: PacemakerCluster,
  targets: readonly { readonly name: string }[],
): Workload[] {
  const hosts = withGuestNodes(
    status,
    targets.map(({ name }) => name),
  );
  return workloads.filter(({ isClone, lostOn = [], nodes, promotedOn }) =>
    [...(isClone ? promotedOn : nodes), ...lostOn].some((node) => hosts.includes(node)),
  );
}

/** `ids`: fence devices that the fencer does not use. */
function describeUnusable({ status }: PacemakerCluster, ids: readonly string[]): string {
  const byState = Map.groupBy(ids, (id) =>
    status.resources.some((device) => device.id === id && !device.isWanted)
      ? 'disabled'
      : 'not allowed on any other node',
  );
  return [...byState]
    .map(
      ([state, own]) =>
        `The fence ${own.length === 1 ? 'device' : 'devices'} ${listSome(own)} ${isOrAre(own)} ${state}.`,
    )
    .join(' ');
}

function findUnfenceable(cluster: PacemakerCluster): Finding[] {
  const { cib, nameOf } = cluster;
  const bare = listFenceTargets(cluster).flatMap((name) => {
    const coverage = findCoverage(cluster, name);
    return coverage.kind === 'missing' && isUnconfigured(coverage) ? { name, node: nameOf(name), coverage } : [];
  });
  if (bare.length === 0) return [];
  const nodes = bare.map(({ node }) => node);
  const exposed = listExposed(cluster, bare);
  const subjects = [...nodes, ...idsOf(exposed.filter(isService))];
  const evidence = bare.map(({ coverage, name, node }) => ({ node, text: describeGap(coverage, name) }));
  const lacksSbd = bare.some(({ coverage }) => coverage.gap === 'device' && coverage.lacksSbd);
  const unusable = distinct(bare.flatMap(({ coverage }) => (coverage.gap === 'device' ? coverage.unusable : [])));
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
      ...(!lacksSbd && unusable.length === 0 && { action: SET_UP_FENCING }),
    };
  return [
    reportFault(pacemakerFault('node-unfenceable'), {
      message,
      ...(unusable.length > 0 && { detail: describeUnusable(cluster, unusable) }),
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
    return { name, node: cluster.nameOf(name), text: describeGap(coverage, name) };
  });
  const nodes = unreached.map(({ node }) => node);
  if (nodes.length === 0) return [];
  return [
    reportFault(pacemakerFault('node-unfenceable'), {
      message: `Pacemaker cannot fence ${listSome(nodes)} while other nodes are offline.`,
      severity: 'warning',
      nodes,
      workloads: listUnprotected(listExposed(cluster, unreached)),
      evidence: unreached.map(({ node, text }) => ({ node, text })),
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

function findFailedLoginGaps(cluster: PacemakerCluster): Finding[] {
  const gaps = listFenceTargets(cluster).flatMap((name) => {
    const coverage = findCoverage(cluster, name);
    return coverage.kind === 'missing' && coverage.gap === 'login' ? { name, ...coverage } : [];
  });
  const [first] = gaps;
  if (first === undefined) return [];
  const nodes = gaps.map(({ name }) => cluster.nameOf(name));
  const isCertain = gaps.every((gap) => gap.isCertain);
  const devices = distinct(gaps.flatMap((gap) => gap.devices)).toSorted();
  const from = distinct(gaps.flatMap((gap) => gap.from)).toSorted();
  const summary = `Pacemaker ${isCertain ? 'cannot' : 'may be unable to'} fence ${listSome(nodes)}`;
  return [
    reportFault(pacemakerFault('fence-login-failed'), {
      message: `${summary}.`,
      detail: describeGap({ ...first, devices, from, isCertain }, first.name),
      summary,
      nodes,
      workloads: listUnprotected(listExposed(cluster, gaps)),
      remedy: {
        text: `Check the address and the password of the device, and that ${listSome(from)} may reach it. Then run the health check, which tests the login again.`,
        command: `stonith_admin --query ${quote(devices[0] ?? '')}; echo "exit code $?"`,
      },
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
      `Clear the failed attempts to fence ${node} from the history`,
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
        ...findFailedLoginGaps(cluster),
        ...findPastFailures(cluster),
      ]
    : [
        reportFault(pacemakerFault('fencing-disabled'), {
          message:
            'Fencing is disabled in Pacemaker: if a node is isolated, its resources may run twice and corrupt their data.',
          evidence: [{ node: nameOf(status.dc ?? ''), text: `${property} is false. Resources: ${resources}.` }],
          remedy: enableFencing(cluster, property) ?? { text: setUp, action: SET_UP_FENCING },
        }),
      ];
  // Without resources, nothing depends on fencing yet.
  return resources > 0 ? found : found.map((fault) => ({ ...fault, severity: 'info', impact: 'advice' }));
}

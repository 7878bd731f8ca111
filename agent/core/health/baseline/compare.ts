/** The one comparison that decides whether a change may be kept and whether its rollback is complete, on every kind of cluster. */
import { listed } from '../../conf/named-node.ts';
import { hasOrHave, isOrAre } from '../../counted.ts';
import { withFullStop } from '../../typography.ts';
import type { Promises } from './promises.ts';
import type { ClusterSnapshot, NodeSnapshot } from './snapshot.ts';
import { describeStoppedResource, findStopped, keyOfWorkload } from './workloads.ts';

export interface Loss {
  /** An override names the loss by this key: `link:1`, `member:pve3`, `guest:100`. */
  readonly key: string;
  /** A sentence. */
  readonly text: string;
  /** False where the change cannot be kept at all: the nodes could not agree on it. */
  readonly canOverride: boolean;
}

/** One line of "before → after". */
export interface HealthRow {
  readonly label: string;
  readonly before: string;
  readonly after: string;
  readonly isWorse: boolean;
}

export interface HealthComparison {
  readonly rows: readonly HealthRow[];
  /** Empty when the cluster is as healthy as its baseline and has all that the plan promised. */
  readonly losses: readonly Loss[];
}

/** The comparison for an apply that is on trial, or that was rolled back. */
export interface ApplyHealth extends HealthComparison {
  /** The id of the apply. */
  readonly id: string;
  readonly version: number;
  readonly stage: 'trial' | 'rollback';
}

interface Compared {
  readonly baseline: ClusterSnapshot;
  readonly now: ClusterSnapshot;
  readonly promises: Promises;
  /** The nodes that answered both times and stay in the cluster. */
  readonly pairs: readonly { readonly was: NodeSnapshot; readonly is: NodeSnapshot }[];
  readonly nameOf: (nodeId: number) => string;
}

/** Returns null where it has nothing to show. */
type Check = (compared: Compared) => (Omit<HealthRow, 'isWorse'> & { readonly losses: readonly Loss[] }) | null;

export function compareHealth(baseline: ClusterSnapshot, now: ClusterSnapshot, promises: Promises): HealthComparison {
  const pairs = staying(baseline, promises).flatMap((was) => {
    const is = now.nodes.find(({ nodeId }) => nodeId === was.nodeId);
    return is === undefined ? [] : { was, is };
  });
  const named = [...now.nodes, ...baseline.nodes, ...promises.addedNodes];
  const nameOf = (id: number): string => named.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const results = CHECKS.flatMap((check) => check({ baseline, now, promises, pairs, nameOf }) ?? []);
  return {
    rows: results.map(({ losses, ...row }) => ({ ...row, isWorse: losses.length > 0 })),
    losses: results.flatMap(({ losses }) => losses),
  };
}

/** Returns why the change cannot be kept, or null. `accepted`: the keys of the losses that the administrator has named. */
export function whyNotKept({ losses }: HealthComparison, accepted: readonly string[]): string | null {
  const open = losses.filter(({ canOverride, key }) => !canOverride || !accepted.includes(key));
  if (open.length === 0) return null;
  const advice = open.every(({ canOverride }) => canOverride)
    ? 'Roll back, or accept each reported problem to keep the change.'
    : 'The change cannot be kept while these problems persist.';
  return `The health check found unexpected problems. ${describeLosses(open)} ${advice}`;
}

export const describeLosses = (losses: readonly Loss[]): string => losses.map(({ text }) => text).join(' ');

const staying = ({ nodes }: ClusterSnapshot, { removedNodes }: Promises): NodeSnapshot[] =>
  nodes.filter(({ nodeId }) => !removedNodes.includes(nodeId));

const nameRemoved = ({ removedNames, removedNodes }: Promises, nameOf: Compared['nameOf']): string[] => [
  ...removedNames,
  ...removedNodes.map(nameOf),
];

const loss = (key: string, text: string, canOverride = true): Loss => ({ key, text, canOverride });

/** One loss for all these nodes; none without a node. */
const lossOn = (
  nodes: readonly { readonly is: NodeSnapshot }[],
  key: string,
  describe: (names: string, all: readonly string[]) => string,
  canOverride = true,
): Loss[] => {
  const names = nodes.map(({ is }) => is.name);
  return names.length === 0 ? [] : [loss(key, describe(listed(names), names), canOverride)];
};

const countNodes = ({ nodes }: ClusterSnapshot, has: (node: NodeSnapshot) => boolean | null): string =>
  `${nodes.filter((node) => has(node) === true).length} of ${nodes.length} nodes`;

const largestMembership = ({ nodes }: ClusterSnapshot): readonly number[] =>
  nodes.map(({ members }) => members).toSorted((a, b) => b.length - a.length)[0] ?? [];

/** The others still list a node for a token timeout after it has left, so its own report decides. */
function agreedMembers(snapshot: ClusterSnapshot): readonly number[] {
  const listedIds = largestMembership(snapshot);
  const left = snapshot.nodes.filter(({ members }) => listedIds.some((peer) => !members.includes(peer)));
  return listedIds.filter((id) => !left.some(({ nodeId }) => nodeId === id));
}

const checkMembers: Check = ({ baseline, nameOf, now, pairs, promises }) => {
  const seen = agreedMembers(now);
  const wereMembers = agreedMembers(baseline).filter((id) => !promises.removedNodes.includes(id));
  const unjoined = promises.addedNodes.filter(({ nodeId }) => !seen.includes(nodeId));
  const planned = unjoined.length === 0 ? '' : ` of ${seen.length + unjoined.length}`;
  const gone = wereMembers.filter((id) => !seen.includes(id));
  const silent = staying(baseline, promises).filter(
    ({ nodeId }) =>
      !gone.includes(nodeId) && wereMembers.includes(nodeId) && !pairs.some(({ is }) => is.nodeId === nodeId),
  );
  return {
    label: 'Nodes online',
    before: `${agreedMembers(baseline).length}`,
    after: now.nodes.length === 0 ? 'unknown' : `${seen.length}${planned}`,
    losses:
      now.nodes.length === 0
        ? [loss('members', 'No node is responding.', false)]
        : [
            ...gone.map((id) => loss(`member:${nameOf(id)}`, `${nameOf(id)} has left the cluster.`)),
            ...silent.map(({ name }) => loss(`member:${name}`, `${name} is not responding, so its state is unknown.`)),
            ...unjoined.map(({ name }) =>
              loss(`member:${name}`, `${name} is in corosync.conf, but has not joined the cluster.`),
            ),
          ],
  };
};

const checkQuorum: Check = ({ baseline, now, pairs }) => ({
  label: 'Quorum',
  before: countNodes(baseline, ({ quorate }) => quorate),
  after: countNodes(now, ({ quorate }) => quorate),
  losses: lossOn(
    pairs.filter(({ is, was }) => was.quorate && !is.quorate),
    'quorum',
    (names, all) => `${names} ${hasOrHave(all)} lost quorum.`,
    false,
  ),
});

const checkToken: Check = ({ pairs }) => {
  const missed = pairs.filter(
    ({ is, was }) => was.members.length > 0 && is.members.length > 0 && is.tokenSeen === false,
  );
  const losses = lossOn(missed, 'token', (names) => `The Corosync token was not received on ${names}.`, false);
  return losses.length === 0 ? null : { label: 'Token', before: 'circulating', after: 'stalled', losses };
};

/** The pairs of nodes that a link connects, and those that it fails to connect. One side's "down" decides. */
function readLink(snapshot: ClusterSnapshot, link: number): ReadonlyMap<string, boolean> {
  const members = largestMembership(snapshot);
  // A node outside the membership does not count against the link, unless no two nodes are together.
  const counts = (id: number): boolean => members.length < 2 || members.includes(id);
  const states = new Map<string, boolean>();
  for (const { links, nodeId } of snapshot.nodes.filter((node) => counts(node.nodeId))) {
    for (const { connected, peer } of links.filter((state) => state.link === link && counts(state.peer))) {
      const pair = pairOf(nodeId, peer);
      states.set(pair, connected && states.get(pair) !== false);
    }
  }
  return states;
}

const pairOf = (a: number, b: number): string => `${Math.min(a, b)} ${Math.max(a, b)}`;

/** More pairs than this are counted and not named. */
const NAMED_PAIRS = 3;

const checkLink =
  (link: number): Check =>
  ({ baseline, nameOf, now, promises }) => {
    const before = readLink(baseline, link);
    const after = readLink(now, link);
    if (before.size + after.size === 0 && !promises.newLinks.includes(link)) return null;
    // A node that has left is reported as such, and not once more for each of its links.
    const members = largestMembership(now);
    // A node that answers no questions does not report its links.
    const answers = (id: number): boolean => now.nodes.some(({ links, nodeId }) => nodeId === id && links.length > 0);
    const isAdded = (id: number): boolean => promises.addedNodes.some(({ nodeId }) => nodeId === id);
    // Corosync reports link states only with knet, and no link exists in a cluster of one.
    const hasLinkStates = now.nodes.some(({ links }) => links.length > 0);
    const isRemoved = promises.removedLinks.includes(link);
    const all = members.flatMap((a) => members.flatMap((b) => (a < b && (answers(a) || answers(b)) ? { a, b } : [])));
    const down = all.filter(({ a, b }) => {
      const isPromised = promises.newLinks.includes(link) || isAdded(a) || isAdded(b);
      const isExpected = isPromised || before.get(pairOf(a, b)) === true;
      return hasLinkStates && !isRemoved && isExpected && after.get(pairOf(a, b)) !== true;
    });
    const between =
      down.length > NAMED_PAIRS
        ? `${down.length} of ${all.length} pairs of nodes`
        : down.map(({ a, b }) => `${nameOf(a)} and ${nameOf(b)}`).join(', ');
    const [verb, everywhere] = before.size === 0 ? ['has not connected', 'on any node'] : ['is down', 'on all nodes'];
    const where = down.length === all.length && all.length > 1 ? everywhere : `between ${between}`;
    return {
      label: `Link ${link}`,
      before: describeLink(before),
      after: isRemoved ? 'removed' : after.size === 0 ? 'down' : describeLink(after),
      losses: down.length === 0 ? [] : [loss(`link:${link}`, `Link ${link} ${verb} ${where}.`)],
    };
  };

function describeLink(states: ReadonlyMap<string, boolean>): string {
  const up = [...states.values()].filter(Boolean).length;
  if (states.size === 0) return 'none';
  return up === states.size ? 'up' : up === 0 ? 'down' : `${up} of ${states.size} pairs up`;
}

const checkQDevice: Check = ({ baseline, now, pairs, promises }) => {
  const hadDevice = baseline.nodes.some(({ qdeviceVote }) => qdeviceVote !== null);
  if (!hadDevice && promises.qdevice === null) return null;
  const isVoting = baseline.nodes.some(({ qdeviceVote }) => qdeviceVote === true);
  const added = now.nodes.filter((node) => promises.addedNodes.some(({ nodeId }) => nodeId === node.nodeId));
  const without = [
    ...pairs.filter(({ was }) => was.qdeviceVote === true || promises.qdevice === 'added'),
    ...added.flatMap((is) => (isVoting && !pairs.some((pair) => pair.is === is) ? { is } : [])),
  ].filter(({ is }) => is.qdeviceVote !== true);
  const isRemoved = promises.qdevice === 'removed';
  return {
    label: 'QDevice vote',
    before: hadDevice ? countNodes(baseline, ({ qdeviceVote }) => qdeviceVote) : 'none',
    after: isRemoved ? 'removed' : countNodes(now, ({ qdeviceVote }) => qdeviceVote),
    losses: isRemoved ? [] : lossOn(without, 'qdevice', (names) => `The QDevice is not voting for ${names}.`),
  };
};

const checkServices: Check = ({ baseline, now, pairs, promises }) => {
  const names = [...new Set(baseline.nodes.flatMap(({ services }) => services.map(({ name }) => name)))].filter(
    (name) => name !== 'corosync-qdevice' || promises.qdevice !== 'removed',
  );
  if (names.length === 0) return null;
  const lost = (name: string, state: 'running' | 'enabled') =>
    pairs.filter(({ is, was }) => {
      const [before, after] = [was, is].map(
        ({ services }) => services.find((service) => service.name === name)?.[state],
      );
      // Proxmox VE 8 is disarmed by stopping these.
      const isPromised = promises.pausesHa && state === 'running' && name.startsWith('pve-ha-');
      return before === true && after === false && !isPromised;
    });
  const countRunning = ({ nodes }: ClusterSnapshot): string =>
    `${nodes.flatMap(({ services }) => services).filter(({ running }) => running === true).length} running`;
  return {
    label: 'Cluster services',
    before: countRunning(baseline),
    after: countRunning(now),
    losses: names.flatMap((name) => [
      ...lossOn(lost(name, 'running'), `service:${name}`, (nodes) => `${name} is not running on ${nodes}.`),
      ...lossOn(lost(name, 'enabled'), `boot:${name}`, (nodes) => `${name} is no longer enabled at boot on ${nodes}.`),
    ]),
  };
};

const checkFileSystem: Check = ({ baseline, now, pairs }) =>
  baseline.nodes.every(({ writable }) => writable === null)
    ? null
    : {
        label: '/etc/pve writable',
        before: countNodes(baseline, ({ writable }) => writable),
        after: countNodes(now, ({ writable }) => writable),
        losses: lossOn(
          pairs.filter(({ is, was }) => was.writable === true && is.writable !== true),
          'etc-pve',
          (names) => `/etc/pve is not writable on ${names}.`,
        ),
      };

const checkHa: Check = ({ baseline, nameOf, now, promises }) => {
  if (baseline.ha === null) return null;
  const describe = (ha: ClusterSnapshot['ha']): string =>
    ha === null
      ? 'unknown'
      : `${ha.online.length} online${ha.maintenance && !promises.pausesHa ? ', maintenance mode' : ''}`;
  const row = { label: 'HA', before: describe(baseline.ha), after: describe(now.ha) };
  if (now.ha === null) return { ...row, losses: [loss('ha', 'The HA manager is not responding.')] };
  const { maintenance, online } = now.ha;
  const removed = nameRemoved(promises, nameOf);
  const offline = baseline.ha.online.filter((name) => !online.includes(name) && !removed.includes(name));
  const isLeftPaused = maintenance && !baseline.ha.maintenance && !promises.pausesHa;
  return {
    ...row,
    losses: [
      ...(offline.length === 0
        ? []
        : [loss('ha-nodes', `HA reports that ${listed(offline)} ${isOrAre(offline)} not online.`)]),
      ...(isLeftPaused ? [loss('ha-maintenance', 'HA is in maintenance mode.')] : []),
    ],
  };
};

const checkWorkloads: Check = ({ baseline, nameOf, now, promises }) => {
  if (baseline.workloads === null || baseline.workloads.length === 0) return null;
  const count = (workloads: ClusterSnapshot['workloads']): string =>
    workloads === null ? 'unknown' : `${workloads.filter(({ kind }) => kind !== 'promoted').length} running`;
  const label = baseline.workloads.every(({ kind }) => kind === 'guest') ? 'Guests' : 'Resources';
  return {
    label,
    before: count(baseline.workloads),
    after: count(now.workloads),
    losses:
      now.workloads === null
        ? [loss('workloads', `The state of the ${label.toLowerCase()} is unknown.`)]
        : findStopped(baseline.workloads, now.workloads, nameRemoved(promises, nameOf)).map(({ item, nodes }) =>
            loss(
              keyOfWorkload(item),
              item.kind === 'guest'
                ? `${item.name} is no longer reported as running.`
                : describeStoppedResource(item, nodes),
            ),
          ),
  };
};

const checkSettings: Check = ({ now }) => {
  const byReason = Map.groupBy(
    now.nodes.flatMap(({ name, rejected }) => rejected.map((reason) => ({ name, reason }))),
    ({ reason }) => reason,
  );
  const text = [...byReason]
    .map(([reason, nodes]) => `On ${listed(nodes.map(({ name }) => name))}: ${withFullStop(reason)}`)
    .join(' ');
  return text === ''
    ? null
    : { label: 'Settings', before: 'in effect', after: 'not in effect', losses: [loss('settings', text)] };
};

/** knet has at most eight links. */
const LINKS = [0, 1, 2, 3, 4, 5, 6, 7];

const CHECKS: readonly Check[] = [
  checkMembers,
  checkQuorum,
  checkToken,
  ...LINKS.map(checkLink),
  checkQDevice,
  checkServices,
  checkFileSystem,
  checkHa,
  checkWorkloads,
  checkSettings,
];

/** Describes the state of the nodes and their votes, and counts how many more nodes may fail. Pure. */
import { BUNDLED } from '../../conf/engines.ts';
import { listed } from '../../conf/named-node.ts';
import { counted } from '../../counted.ts';
import { toSentence, withoutFullStop } from '../../typography.ts';
import { nameStandby, type NodeFacts, type ReportedFacts } from '../cluster/facts.ts';
import { NODE_STATES } from '../cluster/node-state.ts';
import { isHaltExpected, isSilenceExpected } from '../cluster/running-changes.ts';
import { listStoreFaults } from '../cluster/store-faults.ts';
import { countTolerated, listCriticalNodes } from '../forecast/membership.ts';
import { explainStoreFaults } from '../node/store-fault.ts';

/**
 * From the best to the worst. `notice`: a node or a link is down and more failures can be survived, the absent nodes are absent on
 * purpose, or there are warnings. `at-risk`: there is an error, although the ring may be whole. `degraded`: a node has failed, and
 * one more failure stops writes.
 */
const LEVELS = ['good', 'notice', 'at-risk', 'degraded', 'read-only', 'split-brain', 'unreachable'] as const;
export type Level = (typeof LEVELS)[number];

export const isWorse = (level: Level, than: Level): boolean => LEVELS.indexOf(level) > LEVELS.indexOf(than);

export interface Membership {
  readonly level: Level;
  /** A few words: `Healthy`, `1 of 5 nodes offline`, `At risk`. */
  readonly label: string;
  /** One line without a time: `Degraded: one more failure makes the cluster read-only.` */
  readonly headline: string;
  /** The consequence alone, as a sentence, for an alarm that has named the fault. Missing when nothing can be promised. */
  readonly outlook?: string;
  /** How many more members may fail, one after the other in the worst order, until the quorum is lost. */
  readonly survives: number;
  /** The fault as a clause, without its consequences. It is missing if only the votes show the fault. */
  readonly fault?: string;
}

/** The label calls these nodes "out". The phrase of their state would suggest that the host is off, or has no plural. */
const isHostUp = ({ status: { state } }: NodeFacts): boolean => state === 'stopped' || state === 'stray';

/** A partial capture may count the votes of members that it does not list. */
export const lacksMembers = ({ isPartial, nodes, quorum }: ReportedFacts): boolean =>
  isPartial === true &&
  nodes.reduce(
    (rest, { state, status, votes }) => (state === 'absent' || status.state === 'unknown' ? rest : rest - votes),
    quorum.totalVotes - (quorum.witness?.votes ?? 0),
  ) > 0;

export function rateMembership(cluster: ReportedFacts, losesMessages: boolean, hasHaGaps: boolean): Membership {
  const { hasFiles, nodes, reporter } = cluster;
  if (!reporter.isLive && isSilenceExpected(cluster))
    return { level: 'notice', label: 'Changing', survives: 0, headline: 'A change is in progress.' };
  if (!reporter.isLive)
    return { level: 'unreachable', label: 'Unreachable', survives: 0, headline: 'Unreachable: no node is responding.' };
  const absent = nodes.filter(({ isOff, state }) => state === 'absent' && isOff !== true);
  const failed = absent.filter(({ inStandby, isChanging }) => inStandby !== true && isChanging !== true).length;
  const out = nodes.filter(({ status }) => NODE_STATES[status.state].isFailure);
  const [phrase = 'out', ...otherPhrases] = new Set(out.map(({ status }) => NODE_STATES[status.state].phrase));
  const areOut = otherPhrases.length === 0 && !out.some(isHostUp) ? phrase : 'out';
  const withOut = (word: string): string =>
    out.length === 0 ? word : `${word}. ${counted(out.length, 'node')} ${areOut}`;
  if (cluster.lacksVotes) {
    const label = failed === 0 ? 'Unknown' : `${failed} of ${counted(nodes.length, 'node')} ${areOut}`;
    const level = !cluster.quorum.quorate ? 'read-only' : failed === 0 ? 'good' : 'notice';
    return { level, label, survives: 0, headline: 'The votes are unknown.', ...(failed > 0 && { fault: label }) };
  }
  const why = whyHalted(cluster);
  if (why !== null && isHaltExpected(cluster)) {
    const pause = hasFiles ? '/etc/pve is read-only' : 'services that need quorum are paused';
    return {
      level: 'notice',
      label: 'Changing',
      survives: 0,
      headline: `A change is in progress, and ${pause} until it has finished.`,
    };
  }
  if (why !== null) {
    const paused = cluster.ignoresQuorum ? 'Pacemaker runs without quorum' : 'Services that need quorum are paused';
    const halt = hasFiles ? 'Read-only' : paused;
    const headline = `${halt}${why}.`;
    // A finding already says that the engine is down or counts no votes, so the outlook omits that reason.
    const isExplained =
      reporter.engine === 'down' || (reporter.engine === 'operational' && cluster.quorum.quorum === 0);
    const outlook = isExplained ? `${hasFiles ? 'The cluster is read-only' : halt}.` : headline;
    return { level: 'read-only', label: withOut(hasFiles ? 'Read-only' : 'No quorum'), survives: 0, headline, outlook };
  }

  const cut = cutWords(cluster);
  const spareVotes = lacksMembers(cluster) ? cluster.quorum.totalVotes - cluster.quorum.quorum : null;
  const survives = spareVotes ?? survivable(cluster, cut?.lost ?? []);
  const halts = survives === 0 ? describeLostQuorum(cluster) : '';
  if (cut !== null) {
    // The ring has yet to decide who stays in it, so nothing is promised. The links of a node that joins come up after it has become a member.
    const isJoining = (pair: readonly number[]): boolean =>
      nodes.some(({ isChanging, nodeId }) => isChanging && pair.includes(nodeId));
    if (survives > 0 || (failed === 0 && cluster.apart.every(isJoining)))
      return { level: 'notice', label: cut.words, fault: cut.words, survives, headline: `${cut.words}.` };
    return {
      level: 'degraded',
      label: withOut('Degraded'),
      fault: cut.words,
      survives,
      headline: `Degraded. ${cut.words}.`,
    };
  }
  // A running change starts the services on its nodes itself, so their store faults are expected.
  const stores = listStoreFaults(nodes.filter(({ isChanging }) => isChanging !== true));
  const causes = stores.length === 0 ? '' : ` ${explainStoreFaults(stores)}`;
  const isUnplanned = nodes.some(({ isChanging, storeFault }) => storeFault !== undefined && isChanging !== true);
  const { expectedVotes, totalVotes } = cluster.quorum;
  const lacking =
    !cluster.isPartial || totalVotes >= expectedVotes || absent.length > 0 || cluster.qdeviceAway
      ? null
      : `${expectedVotes - totalVotes} of ${expectedVotes} votes missing`;
  if ((failed > 0 || isUnplanned || lacking !== null) && survives === 0)
    return {
      level: 'degraded',
      label: withOut('Degraded'),
      survives,
      headline: `Degraded: one more failure ${halts}.${causes}`,
      outlook: `Degraded: one more failure ${halts}.`,
    };
  const fault =
    failed > 0 ? `${counted(failed, 'node')} ${areOut}` : (lacking ?? faultWords(cluster, absent, losesMessages));
  if (fault === null) {
    const off = nodes.filter(({ isOff }) => isOff).length;
    const online =
      off === 0
        ? 'All nodes are online.'
        : `${counted(off, 'node')} ${off === 1 ? 'is' : 'are'} off on purpose, and the others are online.`;
    const headline = survives === 0 && nodes.length > 1 ? `${online} One failure ${halts}.` : online;
    return { level: 'good', label: 'Healthy', survives, headline };
  }
  // When only a link is down, say "node failure": the count is of nodes, and the loss of the last link is not tolerated.
  const failure = failed > 0 ? 'more failure' : 'node failure';
  const more = survives === 1 ? `one ${failure}` : `${survives} ${failure}s`;
  const tolerance =
    spareVotes === null
      ? `the ${hasHaGaps ? 'quorum' : 'cluster'} can tolerate ${more}`
      : `the quorum has ${counted(spareVotes, 'vote')} to spare`;
  const outlook = survives === 0 ? `one failure ${halts}` : tolerance;
  const label = failed > 0 ? `${failed} of ${counted(nodes.length, 'node')} ${areOut}` : fault;
  return {
    level: 'notice',
    label,
    fault,
    survives,
    headline: `${fault}: ${outlook}.${causes}`,
    outlook: toSentence(outlook),
  };
}

/** Returns the end of a sentence that begins with "One failure". */
function describeLostQuorum(cluster: ReportedFacts): string {
  const pauses = cluster.ignoresQuorum
    ? 'ends the quorum, which Pacemaker ignores'
    : 'pauses services that need quorum';
  const halt = cluster.hasFiles ? 'makes the cluster read-only' : pauses;
  const outcomes = listCriticalNodes(cluster).map(({ after }) => after);
  const isReset = ({ nodeIds, resets }: (typeof outcomes)[number]): boolean =>
    nodeIds.length > 0 && nodeIds.every((nodeId) => resets.includes(nodeId));
  if (outcomes.length > 0 && outcomes.every(isReset)) {
    const rest = outcomes.every(({ resets }) => resets.length === 1) ? 'node' : 'nodes';
    return `makes the watchdog reset the remaining ${rest}, which stops ${cluster.hasFiles ? 'every guest' : 'all services'}`;
  }
  return outcomes.some(({ resets }) => resets.length > 0)
    ? `${halt}, and resets each node with an armed watchdog`
    : halt;
}

/** Counts the node failures that the quorum tolerates. The members in `lost` count as failed already. */
function survivable(cluster: ReportedFacts, lost: readonly NodeFacts[]): number {
  const nodeIds = cluster.nodes.flatMap((node) => (node.state === 'absent' || lost.includes(node) ? [] : node.nodeId));
  const votes = lost.reduce((sum, node) => sum - node.votes, cluster.quorum.totalVotes);
  return countTolerated(cluster, { nodeIds, votes });
}

/**
 * Names the members between which no link and no detour works; null when there are none. The links of a dead node go down some
 * seconds before the ring drops it.
 */
function cutWords({ apart, detours, nodes }: ReportedFacts): { words: string; lost: NodeFacts[] } | null {
  const pairs = apart
    .filter((pair) => !detours.some(({ from, to }) => pair.includes(from) && pair.includes(to)))
    .map((pair) => nodes.filter(({ nodeId }) => pair.includes(nodeId)));
  const [first] = pairs;
  if (first === undefined) return null;
  const common = first.filter((node) => pairs.every((pair) => pair.includes(node)));
  const names = listed(common.map(({ name }) => name));
  if (common.length === 1)
    return { words: `No link works between ${names} and ${pairs.length} other nodes`, lost: common };
  const lost = [...new Set(pairs.flatMap((pair) => pair.find(({ hasReported }) => !hasReported) ?? pair.slice(-1)))];
  return { words: `No link works between ${common.length === 2 ? names : `${pairs.length} pairs of nodes`}`, lost };
}

/** Describes the most important fault of a cluster in which no node has failed. Returns null if there is none. */
function faultWords(cluster: ReportedFacts, absent: readonly NodeFacts[], losesMessages: boolean): string | null {
  const { detours, linksDown, nodes, qdeviceAway } = cluster;
  const changing = nodes.filter((node) => node.isChanging && (absent.includes(node) || node.fault === 'files')).length;
  const faulty = (part: NodeFacts['fault']): number => nodes.filter(({ fault }) => fault === part).length;
  const nameOf = (id: number): string => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const [detour] = detours;
  if (changing > 0) return `${counted(changing, 'node')} being changed`;
  if (absent.length > 0) return `${counted(absent.length, 'node')} in ${nameStandby(cluster)}`;
  const [broken, ...more] = nodes.filter(({ fault }) => fault === 'files');
  if (broken !== undefined)
    return `/etc/pve is not working on ${more.length === 0 ? broken.name : counted(more.length + 1, 'node')}`;
  if (detours.length > 1) return `${detours.length} pairs of nodes can reach each other only through other nodes`;
  if (detour !== undefined)
    return `${nameOf(detour.from)} and ${nameOf(detour.to)} reach each other only through ${nameOf(detour.through)}`;
  if (losesMessages) return 'Cluster messages are being lost';
  if (linksDown.length > 0) return 'A link is down';
  if (qdeviceAway) return 'The QDevice is not voting';
  if (faulty('machine') === 0) return null;
  return `There is a host name, address or disk problem on ${counted(faulty('machine'), 'node')}`;
}

/** Returns the end of a sentence that begins with "Read-only", or null while the cluster accepts writes. */
function whyHalted(cluster: ReportedFacts): string | null {
  const { deciding, nodes, quorum, reporter, writeFault } = cluster;
  const { engine, name, readOnly } = reporter;
  // A node cannot see that an absent node is still running, and advises to lower the expected votes. Both partitions would then accept writes.
  const isAbsentOn = nodes.some(({ isOn, state }) => state === 'absent' && isOn === true);
  if (engine === 'down') return `: no reachable node is a cluster member, and the cluster engine on ${name} is down`;
  if (engine === 'outdated') return ` until ${name} has the new corosync.conf`;
  if (writeFault?.scope === 'cluster') return `. ${withoutFullStop(explainStoreFaults(writeFault.faults))}`;
  if (quorum.quorate) {
    if (readOnly === null || writeFault !== undefined) return null;
    if (readOnly.reason === null) return ' while /etc/pve is synchronizing';
    const repair =
      'Some of the missing nodes are still running: repair the network between the nodes, or check their cluster engines';
    const { forcing, reason } = readOnly;
    if (forcing === undefined) return `: ${withoutFullStop(reason)}`;
    return `: ${reason} ${isAbsentOn ? repair : forcing}`;
  }
  if (engine === 'operational' && quorum.quorum === 0) return ': Corosync runs without a quorum provider';
  if (engine === 'forming') return ' until the cluster membership has formed';
  if (quorum.totalVotes < quorum.quorum) return ` until ${describeMissingVotes(cluster)}`;
  if (nodes.some((one) => one.name === name && one.fault === 'files'))
    return ` on ${name}, whose /etc/pve is not working`;
  if (quorum.flags.includes('2Node') && deciding === BUNDLED) {
    return isAbsentOn
      ? ', because the other node may be running on its own. That node is powered on: repair the network between the two nodes, or check its cluster engine'
      : ', because the other node may be running on its own. If it is powered off, run "pvecm expected 1"';
  }
  return quorum.flags.includes('WaitForAll')
    ? ' until all nodes have been online at the same time (wait_for_all)'
    : ' until the cluster engine reports quorum';
}

/** Names the fewest absent nodes that restore quorum. A QDevice withholds its vote from a minority, so it may vote when they return. */
function describeMissingVotes({ nodes, quorum, qdeviceAway }: ReportedFacts): string {
  const absent = nodes.flatMap(({ state, votes }) => (state === 'absent' ? votes : [])).sort((a, b) => b - a);
  const describe = (given: number): string | null => {
    let sum = quorum.totalVotes + given;
    if (sum >= quorum.quorum) return null;
    const count = absent.findIndex((votes) => (sum += votes) >= quorum.quorum) + 1;
    return count === 1 ? 'one more node returns' : `${count === 0 ? 'enough' : `${count} more`} nodes return`;
  };
  const alone = describe(0) ?? '';
  const helped = describe(qdeviceAway ? (quorum.witness?.votes ?? 0) : 0);
  if (helped === alone) return alone;
  return helped === null ? `the QDevice votes, or ${alone}` : `${helped} and the QDevice votes`;
}

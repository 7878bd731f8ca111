/** A node that was fenced or reset looks healthy as soon as it is back, so a warning stays until the administrator acknowledges it. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { listLiveNodes, type LiveNode } from '../cluster/live-nodes.ts';
import type { Evidence, PastEvent } from '../finding.ts';
import { clockOf } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { formatEventTime, isAcknowledged, isSameEvent, RECENT_DAYS, RECENT_MS } from '../past-events.ts';
import type { Fault, Occurrence } from './fault.ts';

interface Fencing extends PastEvent {
  readonly isByWatchdog?: true;
  readonly evidence: Evidence;
}

const MAX_NAMES = 4;
const MAX_EVIDENCE = 6;

/** The HA manager gets the lock of a node two minutes after the node has lost it. It may first have to win an election. */
const RESET_TO_FENCING_MS = 5 * 60_000;
/** A node that shuts down first waits for its guests. */
const SHUTDOWN_TO_FENCING_MS = 30 * 60_000;
/** Allows for clocks that differ. */
const SKEW_MS = 30_000;

/**
 * The history can be cleaned up, and a node does not log its own fencing, so both sources count. They also have nodes that were removed
 * since, and remote nodes.
 */
function listPacemakerFencings({ name, observation }: LiveNode, facts: Facts): Fencing[] {
  const { fencings = [], nodes = [] } = valueOf(observation.pacemaker) ?? {};
  const present = [...facts.nodes, ...nodes.filter(({ nodeId, state }) => nodeId !== null || state !== 'offline')];
  const all = [...fencings, ...(valueOf(observation.fencingLog) ?? [])];
  return all
    .filter((event, index) => all.findIndex((other) => isSameEvent(other, event)) === index)
    .filter(({ node }) => present.some((known) => known.name === node))
    .map(({ atMs, node }) => ({
      node,
      atMs,
      evidence: { node: name, text: `Pacemaker fenced ${node} at ${formatEventTime(atMs)}.` },
    }));
}

/**
 * The last lines before a reset may not reach the disk, so the log of the HA manager counts too. The manager cannot tell a failure from
 * an orderly shutdown. Only the journal of the fenced node can.
 */
function listProxmoxFencings({ name, observation }: LiveNode, live: readonly LiveNode[]): Fencing[] {
  const { fencings = [], resets = [] } = valueOf(observation.resetLog) ?? {};
  const isUnexplained = ({ atMs, node }: PastEvent): boolean => {
    const own = valueOf(live.find((candidate) => candidate.name === node)?.observation.resetLog);
    const precedes = (timeMs: number, byMs: number): boolean => timeMs > atMs - byMs && timeMs < atMs + SKEW_MS;
    return (
      own !== null &&
      own.beginMs < atMs - SKEW_MS &&
      !own.resets.some((reset) => precedes(reset.atMs, RESET_TO_FENCING_MS)) &&
      !own.shutdownsMs.some((timeMs) => precedes(timeMs, SHUTDOWN_TO_FENCING_MS))
    );
  };
  const quote = (atMs: number, line: string): Evidence => ({ node: name, text: `${formatEventTime(atMs)}: ${line}` });
  return [
    ...resets.map(({ atMs, line }): Fencing => ({ node: name, atMs, isByWatchdog: true, evidence: quote(atMs, line) })),
    ...fencings
      .filter(isUnexplained)
      .map(({ atMs, node }) => ({ node, atMs, evidence: quote(atMs, `The HA manager fenced ${node}.`) })),
  ];
}

function findFencings(facts: Facts): Occurrence | [] {
  const live = listLiveNodes(facts);
  // A node that is still out has a finding for that.
  const out = new Set(facts.cluster.nodes.flatMap(({ name, state }) => (state === 'absent' ? name : [])));
  const listOpen = (list: (node: LiveNode) => Fencing[]): Fencing[][] =>
    live.map((node) =>
      list(node).filter(
        (event) =>
          !out.has(event.node) &&
          clockOf(node.observation) - event.atMs < RECENT_MS &&
          !isAcknowledged(facts.acknowledged, 'node-fenced', event),
      ),
    );
  // The nodes record the same fencings by their own clocks, so for each fenced node only the longest list counts.
  const histories = listOpen((node) => listPacemakerFencings(node, facts));
  const lists = histories.flatMap((history) => [...Map.groupBy(history, ({ node }) => node)]);
  const longest = new Map(lists.reverse().sort(([, a], [, b]) => a.length - b.length));
  const logged = listOpen((node) => listProxmoxFencings(node, live)).flat();
  const fencings = [...[...longest.values()].flat(), ...logged].sort((a, b) => b.atMs - a.atMs);
  const [last] = fencings;
  if (last === undefined) return [];

  const nodes = [...new Set(fencings.map(({ node }) => node))].sort();
  const isOne = nodes.length === 1;
  const isReset = fencings.every(({ isByWatchdog }) => isByWatchdog);
  const summary = `${nodes.length > MAX_NAMES ? `${nodes.length} nodes` : listed(nodes)} ${isOne ? 'was' : 'were'} ${isReset ? 'reset' : 'fenced'}`;
  const by = !isReset ? '' : isOne ? ' by its watchdog' : ' by their watchdogs';
  const count = fencings.length > nodes.length ? ` ${fencings.length} times${isOne ? '' : ' in total'}` : '';
  const events = new Map([...histories.flat(), ...logged].map(({ atMs, node }) => [`${node} ${atMs}`, { node, atMs }]));
  // The longest list may lack the last fencing.
  const newestMs = Math.max(...[...events.values()].map(({ atMs }) => atMs));
  const lastMs = newestMs > last.atMs + SKEW_MS ? newestMs : last.atMs;
  return {
    message: `${summary}${by}${count}${fencings.length > 1 ? ', most recently' : ''} at ${formatEventTime(lastMs)}.`,
    summary,
    nodes,
    evidence: fencings.slice(0, MAX_EVIDENCE).map(({ evidence }) => evidence),
    events: [...events.values()],
    remedy: {
      text: `Find the cause in the logs, because it may happen again. Then acknowledge this warning${facts.hasHostList ? '' : ' with "pvecm doctor --acknowledge"'}.`,
      action: { kind: 'open-timeline' },
    },
  };
}

export const NODE_FENCED: Fault = {
  id: 'node-fenced',
  check: 'quorum',
  needs: [],
  severity: 'warning',
  impact: 'advice',
  isSafeInContest: true,
  explanation: `A node was fenced, or reset by its watchdog, in the last ${RECENT_DAYS} days. It has rejoined the cluster since.`,
  fixSummary:
    'Find the cause in *Timeline*, and click *Acknowledge*. See [After a fencing](health-check.md#after-a-fencing).',
  find: (_hosts, facts) => findFencings(facts),
};

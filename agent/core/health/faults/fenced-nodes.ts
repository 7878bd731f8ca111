/** A node that was fenced or reset looks healthy as soon as it is back, so a finding stays until the administrator acknowledges it. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { listFencings, SKEW_MS, type Fencing } from '../cluster/fencings.ts';
import type { PastEvent } from '../finding.ts';
import { formatEventTime, isAcknowledged, RECENT_DAYS } from '../past-events.ts';
import type { Fault, Occurrence } from './fault.ts';
import { describeBoot, describeEvent, describeExecutor } from './fencing-story.ts';

const MAX_NAMES = 4;
const MAX_EVIDENCE = 6;

const listEvents = (fencings: readonly Fencing[]): PastEvent[] => [
  ...new Map(fencings.map(({ atMs, node }) => [`${node} ${atMs}`, { node, atMs }])).values(),
];

/** The nodes record the same fencings of Pacemaker by their own clocks, so for each fenced node only the longest list counts. */
function withoutCopies(records: readonly Fencing[]): Fencing[] {
  const copies = records.filter(({ method }) => method === 'pacemaker');
  const longest = [...Map.groupBy(copies, ({ node }) => node).values()].flatMap((own) => {
    const lists = [...Map.groupBy(own, ({ reporter }) => reporter)];
    return lists.sort(([a, one], [b, other]) => other.length - one.length || a.localeCompare(b))[0]?.[1] ?? [];
  });
  return records.filter((record) => record.method !== 'pacemaker' || longest.includes(record));
}

/** Makes one finding of fencings that have the same outcome. */
function reportFencings(records: readonly Fencing[], facts: Facts): Occurrence | [] {
  const fencings = withoutCopies(records);
  const [newest] = records;
  const [counted] = fencings;
  if (newest === undefined || counted === undefined) return [];
  // The longest list may lack the last fencing.
  const last = newest.atMs > counted.atMs + SKEW_MS ? newest : counted;
  const nodes = [...new Set(fencings.map(({ node }) => node))].sort();
  const isOne = nodes.length === 1;
  const isReset = fencings.every(({ method }) => method === 'watchdog');
  const was = isOne ? 'was' : 'were';
  const [predicate, by] =
    last.outcome === 'unverified'
      ? [`${was} reported as fenced`, '']
      : last.outcome === 'isolated'
        ? [`${was} isolated`, ' by fabric fencing']
        : isReset
          ? [`${was} reset`, isOne ? ' by its watchdog' : ' by their watchdogs']
          : [`${was} fenced`, ''];
  const summary = `${nodes.length > MAX_NAMES ? `${nodes.length} nodes` : listed(nodes)} ${predicate}`;
  const count = fencings.length > nodes.length ? ` ${fencings.length} times${isOne ? '' : ' in total'}` : '';
  return {
    message: `${summary}${by}${count}${fencings.length > 1 ? ', most recently' : ''} at ${formatEventTime(last.atMs)}.`,
    detail: [
      ...(isOne ? [] : [`The last one was ${last.node}.`]),
      ...describeExecutor(last),
      describeBoot(last),
      `${isOne ? 'It has' : 'They have'} rejoined the cluster.`,
    ].join(' '),
    summary,
    nodes,
    evidence: fencings.slice(0, MAX_EVIDENCE).map(({ evidence }) => evidence),
    events: listEvents(records),
    remedy: {
      text: 'Find the cause in the logs, because it may happen again. Then acknowledge this warning.',
      ...(!facts.hasHostList && { commands: ['pvecm doctor --acknowledge'] }),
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
  find(_hosts, facts) {
    // A node that is still out has a finding for that.
    const out = new Set(facts.cluster.nodes.flatMap(({ name, state }) => (state === 'absent' ? name : [])));
    const open = listFencings(facts).filter(
      (fencing) =>
        fencing.outcome !== 'ineffective' &&
        !out.has(fencing.node) &&
        !isAcknowledged(facts.acknowledged, 'node-fenced', fencing),
    );
    return [...Map.groupBy(open, ({ outcome }) => outcome).values()].flatMap((same) => reportFencings(same, facts));
  },
};

export const FENCING_INEFFECTIVE: Fault = {
  id: 'fencing-ineffective',
  check: 'recovery',
  needs: [],
  severity: 'error',
  impact: 'data',
  isSafeInContest: true,
  explanation:
    'Pacemaker has reported a successful fencing, but the node kept running. Its resources may have run twice.',
  fixSummary:
    'Correct the fence device, which may control another machine, and fence the node again. The finding ends when that works, or when you click *Acknowledge*.',
  find(_hosts, facts) {
    const fencings = listFencings(facts);
    const open = fencings.filter(
      (fencing) =>
        fencing.outcome === 'ineffective' &&
        !isAcknowledged(facts.acknowledged, 'fencing-ineffective', fencing) &&
        !fencings.some(({ atMs, node, outcome }) => node === fencing.node && outcome === 'down' && atMs > fencing.atMs),
    );
    return [...Map.groupBy(open, ({ node }) => node)].flatMap(([node, own]) =>
      withoutCopies(own)
        .slice(0, 1)
        .map((last) => ({
          message: describeEvent(last),
          detail: [...describeExecutor(last), describeBoot(last)].join(' '),
          summary: `Fencing of ${node} does not work`,
          nodes: [node],
          evidence: [last.evidence],
          events: listEvents(own),
          remedy: {
            text: `Check that the fence device controls the power of ${node}, and not of another machine. Check the data of the resources that ran there. If the device is meant to cut only the access of ${node}, acknowledge this finding. Otherwise test it on another node, which must reboot ${node}.`,
            commands: [`stonith_admin --reboot ${quote(node)}`],
          },
        })),
    );
  },
};

/** Tells what Ringmaster did itself as that. A change explains only the kind of trouble that it is known to make. */
import type { IncidentCause } from '../incident.ts';
import type { Entry } from '../log-file.ts';
import { REMOVED_ITSELF, type SignOf } from '../signs/sign.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { byBegin, causesOf, duration, type Episode } from './episode.ts';

const OF_NETWORK: readonly IncidentCause[] = [
  'link-down',
  'one-way',
  'packet-loss',
  'network-restart',
  'switch',
  'unknown',
];

/** The causes that each kind of change brings about, and for how long after its line they may begin. */
const EXPECTED: Readonly<Record<SignOf<'change'>['change'], { causes: readonly IncidentCause[]; withinMs: number }>> = {
  join: { causes: ['wrong-key'], withinMs: 90_000 },
  remove: { causes: ['restart', ...OF_NETWORK], withinMs: 90_000 },
  engine: { causes: ['restart', 'wrong-key', ...OF_NETWORK], withinMs: 30_000 },
  restart: { causes: ['restart'], withinMs: 60_000 },
  maintenance: { causes: ['restart'], withinMs: 300_000 },
  upgrade: { causes: ['restart'], withinMs: 5_000 },
  network: { causes: OF_NETWORK, withinMs: 20_000 },
  conf: { causes: ['restart'], withinMs: 60_000 },
  rollback: { causes: ['restart', 'old-config', 'bad-config', 'wrong-key', ...OF_NETWORK], withinMs: 30_000 },
};

/** The network test before a join sends its packets to Corosync's port for about a second. */
export const TEST_BURST_MS = 3_000;
/** On busy nodes a change of the engine and its rollback take this long. */
const CHANGE_MS = 300_000;
/** A trial of corosync.conf cuts nodes off within this time, if it does. */
const TRIAL_MS = 30_000;

/** An upgrade is logged when it is over. Its daemons have started within this time before that. */
const UPGRADE_MS = 60_000;

const subjectOf = (timeline: Timeline, { node, sign }: Entry<'change'>): string => timeline.nameOf(sign.node ?? node);

/** A restart or an upgrade stops the daemons once, so it does not explain a stop beyond another stop and start. */
function isNextTo(timeline: Timeline, { node, timeMs }: Entry<'change'>, { beginMs, endMs }: Episode): boolean {
  return timeMs <= beginMs
    ? timeline.find('start', node, timeMs, beginMs - 1).length === 0
    : timeline.find('stop', node, endMs + 1, timeMs).length === 0;
}

/** A trial explains nothing that begins after it was confirmed or rolled back. The nodes log that a moment apart. */
function hasEndedBefore(timeline: Timeline, { timeMs }: Entry<'change'>, beginMs: number): boolean {
  const ends = timeline.findAny(['confirmed', 'change'], null, timeMs, beginMs);
  return ends.some(({ sign }) => sign.kind === 'confirmed' || sign.change === 'rollback');
}

function changeBehind(timeline: Timeline, episode: Episode): Entry<'change'> | undefined {
  const { nodes, beginMs, endMs } = episode;
  const causes = causesOf({ reasons: episode.reasons.filter(({ isAside }) => isAside !== true) });
  const lines = timeline.find('change', null, beginMs - 90_000, Math.min(endMs, beginMs + 600_000) + 90_000);
  const fitting = lines.filter((line) => {
    const { change, isReload, name, why } = line.sign;
    const { causes: expected, withinMs } = EXPECTED[change];
    if (name === '' || !causes.every((cause) => expected.includes(cause))) return false;
    if (change === 'conf' && (isReload === true || hasEndedBefore(timeline, line, beginMs))) return false;
    if (change === 'join') {
      const last =
        episode.reasons[0]?.evidence.reduce((most, one) => Math.max(most, one.flood?.lastMs ?? one.timeMs), 0) ??
        Infinity;
      return last - beginMs < TEST_BURST_MS && Math.abs(line.timeMs - beginMs) < withinMs;
    }
    // While the nodes run different engines, each takes the other's packets for those of a wrong key.
    if (
      causes.join() === 'wrong-key' &&
      timeline.find('change', null, beginMs - CHANGE_MS, beginMs).some(({ sign }) => sign.change === 'engine')
    )
      return change === 'engine' || change === 'rollback';
    if (!nodes.includes(subjectOf(timeline, line)) && change !== 'engine') return false;
    // A node that does not return from a change has a fault.
    if (endMs === Infinity && change !== 'remove' && timeline.endMs > beginMs + withinMs) return false;
    if (['restart', 'maintenance', 'upgrade'].includes(change) && !isNextTo(timeline, line, episode)) return false;
    if (change === 'upgrade' && line.timeMs > beginMs)
      return line.timeMs < Math.min(endMs, beginMs + CHANGE_MS) + UPGRADE_MS;
    const isAfterTrial = lines.some(
      (one) =>
        one.sign.change === 'conf' &&
        one.timeMs <= beginMs + 2_000 &&
        one.timeMs > beginMs - TRIAL_MS &&
        !hasEndedBefore(timeline, one, beginMs),
    );
    // The timer of the app reports a rollback when the nodes are back.
    if (why !== undefined) return isAfterTrial && endMs <= line.timeMs + 2_000;
    if (change === 'rollback' && isAfterTrial && line.timeMs >= beginMs && line.timeMs <= endMs) return true;
    // The beginning of a cut is worked out from the token's timeout, and may lie a little early.
    return beginMs >= line.timeMs - (change === 'engine' ? 10_000 : 3_000) && beginMs <= line.timeMs + withinMs;
  });
  // Where several changes fit, an upgrade or a restart gives way to the last one before the stop, such as the node's removal.
  const isOvertaken = ({ sign, timeMs }: Entry<'change'>): boolean =>
    (sign.change === 'restart' || sign.change === 'upgrade') &&
    fitting.some((one) => one.sign.change !== 'conf' && one.timeMs > timeMs && one.timeMs <= beginMs + 3_000);
  return (
    fitting.find(({ sign, timeMs }) => sign.change === 'rollback' && timeMs <= beginMs + 3_000) ??
    fitting.find((line) => line.sign.change !== 'conf' && !isOvertaken(line)) ??
    // Of several trials, the last one before the stop is the one that was running.
    fitting.findLast(({ timeMs }) => timeMs <= beginMs + 3_000) ??
    fitting[0]
  );
}

function planned(timeline: Timeline, line: Entry<'change'>, own: readonly Episode[]): Episode {
  const nodes = timeline.roster.names.filter((name) => own.some((one) => one.nodes.includes(name)));
  const beginMs = Math.min(...own.map((one) => one.beginMs));
  const { change, name } = line.sign;
  const endMs = change === 'remove' || change === 'join' ? beginMs : Math.max(...own.map((one) => one.endMs));
  const wasOut = own.some(({ effect }) => effect === null);
  const time = endMs === Infinity ? '' : ` for ${duration(endMs - beginMs)}`;
  const text =
    change === 'join'
      ? 'its network test sent packets to Corosync’s port, and Corosync logged that it could not decrypt them'
      : change === 'remove'
        ? `${listed(nodes)} left the membership`
        : wasOut
          ? `that took ${listed(nodes)} offline${time}`
          : `that interrupted ${own.some(({ isOfLink }) => isOfLink) ? 'a link of' : '/etc/pve on'} ${listed(nodes)}${time}`;
  const isRestart = own.some((one) => causesOf(one).includes('restart'));
  return {
    nodes,
    beginMs,
    endMs,
    effect: `Ringmaster ${name === REMOVED_ITSELF ? `removed ${line.node} from the cluster` : name}`,
    ...(wasOut && { dropOuts: 1 }),
    reasons: [
      {
        causes: isRestart ? ['restart', 'planned'] : ['planned'],
        text,
        remedy: null,
        evidence: [line],
        tellsBoot: change === 'maintenance',
      },
    ],
    evidence: own.flatMap((one) => [...one.evidence, ...one.reasons.flatMap(({ evidence }) => evidence)]),
  };
}

/** The absence of a node ends when it is removed from the cluster. */
function untilRemoval(timeline: Timeline, episode: Episode): Episode {
  const { nodes, beginMs, endMs } = episode;
  if (endMs < Infinity) return episode;
  const removals = timeline.find('change', null, beginMs, Infinity).filter(({ sign }) => sign.change === 'remove');
  const own = nodes.map((node) => removals.find((line) => subjectOf(timeline, line) === node));
  const { listed: members } = timeline.roster;
  const isGone = (node: string, at: number): boolean =>
    own[at] !== undefined || (members.length > 0 && !members.includes(node) && timeline.roster.idOf(node) !== null);
  if (!nodes.every(isGone)) return episode;
  const lines = own.flatMap((line) => line ?? []);
  return {
    ...episode,
    endMs: Math.max(beginMs, ...lines.map(({ timeMs }) => timeMs)),
    isRemoved: true,
    reasons: episode.reasons.map((reason) => (reason.causes[0] === 'restart' ? { ...reason, remedy: null } : reason)),
    evidence: [...episode.evidence, ...lines],
  };
}

export function withChanges(timeline: Timeline, episodes: readonly Episode[]): Episode[] {
  const kept: Episode[] = [];
  const groups: { line: Entry<'change'>; own: Episode[] }[] = [];
  for (const episode of episodes.toSorted(byBegin)) {
    const line = changeBehind(timeline, episode);
    // Each node logs its own part of a change.
    const group = groups
      .slice(-4)
      .find(
        (one) =>
          one.line.sign.name === line?.sign.name &&
          Math.abs(one.line.timeMs - line.timeMs) < (line.sign.change === 'rollback' ? CHANGE_MS : 30_000),
      );
    if (line === undefined) kept.push(untilRemoval(timeline, episode));
    else if (group === undefined) groups.push({ line, own: [episode] });
    else group.own.push(episode);
  }
  return [...kept, ...groups.map(({ line, own }) => planned(timeline, line, own))];
}

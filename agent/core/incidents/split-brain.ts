/** Finds out whether two partitions had quorum at the same time, and whose changes to /etc/pve the merge set aside. */
import type { Entry } from './log-file.ts';
import type { RingStates } from './ring-states.ts';
import { listed } from '../conf/named-node.ts';
import { causesOf, hasLines, writersOf, type Clause, type Episode } from './rules/episode.ts';
import { distinct, firstFrom, lastBefore, within } from './timeline/by-time.ts';
import { isStart, type Rings, type View } from './timeline/splits.ts';
import type { Timeline } from './timeline/timeline.ts';

/** A node that rejoins may log its quorum just before the members of the new ring. */
const SETTLE_MS = 200;
/** The nodes log one split or merge within this time. */
const SPREAD_MS = 2_000;
/** A fence device ends the quorum of one side within this time, unless it has a delay. */
const FENCING_MS = 10_000;
/** A node receives the files of the winning side, and compares them with its own, within this time after the merge. */
const MERGE_MS = 60_000;
/** An engine that starts forms a ring of its own, and meets the other nodes within this time. Pacemaker waits longer for them. */
const JOIN_MS = 15_000;

interface SplitClause extends Clause {
  readonly advice: string;
}

const findStart = (timeline: Timeline, node: string, fromMs: number, toMs: number): Entry | undefined =>
  timeline.findAny(['boot', 'start'], node, fromMs, toMs).findLast(isStart);

/** The ring of a node at that time. An engine may log its quorum before its first ring, and the rings of its last run are over. */
function findView(timeline: Timeline, rings: Rings, node: string, atMs: number): View | undefined {
  const views = (rings.views.get(node) ?? []).filter(({ members }) => members.length > 0);
  const last = lastBefore(views, atMs);
  // In a filtered log, only the first ring shows the start.
  const start = findStart(timeline, node, (last?.timeMs ?? -Infinity) + 0.01, atMs + SETTLE_MS);
  return start === undefined ? last : within(views, start.timeMs, atMs + SPREAD_MS)[0];
}

/** The node was alone in the first ring of its engine, and had quorum there by its configuration: nobody lowered the votes later. */
function isQuorateFromStart(timeline: Timeline, rings: Rings, view: View): boolean {
  const { members, node, timeMs } = view;
  const start = findStart(timeline, node, timeMs - JOIN_MS, timeMs);
  if (
    start === undefined ||
    members.length > 1 ||
    timeline.find('forced-quorum', node, timeMs, timeMs + JOIN_MS).length > 0
  )
    return false;
  const isFirst = !within(rings.views.get(node) ?? [], start.timeMs + 0.01, timeMs).some(
    ({ members: ring }) => ring.length > 1,
  );
  const [first] = timeline.find('quorum', node, start.timeMs - SETTLE_MS, timeMs + SPREAD_MS);
  return isFirst && first?.sign.has === true;
}

/** "crm cluster join" starts a node with one expected vote, so it has quorum until it meets the others a moment later. */
function isJoining(timeline: Timeline, rings: Rings, view: View): boolean {
  if (!isQuorateFromStart(timeline, rings, view)) return false;
  const untilMs = view.timeMs + JOIN_MS;
  const hasMet = [...rings.views.values()].some((views) =>
    within(views, view.timeMs, untilMs).some(({ members }) => members.length > 1 && members.includes(view.node)),
  );
  // Logs that end so soon do not show that it stayed alone.
  return hasMet || timeline.endMs < untilMs;
}

/** The lines that show that this partition had quorum at that time, or null. */
function proveQuorum(
  timeline: Timeline,
  states: RingStates,
  view: View,
  sinceMs: number,
  atMs: number,
): Entry[] | null {
  const { members, node } = view;
  const last = lastBefore(timeline.all('quorum', node), atMs);
  if (last === undefined || last.timeMs < sinceMs)
    return states.keptQuorum(members, sinceMs, atMs, null)?.evidence.slice() ?? null;
  const ends = [
    ...timeline.find('boot', node, last.timeMs, atMs),
    ...timeline.find('stop', node, last.timeMs, atMs).filter(({ sign }) => sign.daemon === 'engine'),
  ];
  return last.sign.has && timeline.coverage.silence(node, 'engine', last.timeMs, atMs, ends) !== null ? [last] : null;
}

/** The node has logged the ring that has this quorum before the returned time. A merge may follow within milliseconds. */
function findSettledMs(timeline: Timeline, { node, program, sign, timeMs }: Entry<'quorum'>): number {
  // Quorum with the votes of the last ring comes from lowered expected votes, and not from a new ring.
  if (sign.votes !== undefined && sign.votes === lastBefore(timeline.all('ring', node), timeMs)?.sign.votes)
    return timeMs + 1;
  // Corosync lists the members in its next line.
  const members = program === 'corosync' ? timeline.find('members', node, timeMs, timeMs + SETTLE_MS) : [];
  const next = members.find((entry) => entry.sign.of === 'quorum');
  return next === undefined ? timeMs + SETTLE_MS : next.timeMs + 1;
}

/** One partition has gained quorum, usually by "pvecm expected", while the log of another one shows that it still had quorum. */
export function findSplitBrain(
  timeline: Timeline,
  rings: Rings,
  states: RingStates,
  episode: Episode,
): SplitClause | null {
  const { beginMs, effect, endMs, nodes } = episode;
  if (effect !== null) return null;
  const { names } = timeline.roster;
  const namesOf = ({ members }: View): string => listed(names.filter((name) => members.includes(name)));
  const viewsOf = (node: string): readonly View[] => rings.views.get(node) ?? [];
  for (const gained of timeline.find('quorum', null, beginMs, endMs)) {
    if (!gained.sign.has) continue;
    const settledMs = findSettledMs(timeline, gained);
    const own = findView(timeline, rings, gained.node, settledMs);
    if (own === undefined || isJoining(timeline, rings, own)) continue;
    // The other partition may form its ring later, when the votes are lowered at once.
    const untilMs = Math.min(
      endMs,
      firstFrom(viewsOf(gained.node), settledMs, (view) => view !== own)?.timeMs ?? Infinity,
    );
    const candidates = [
      ...names.flatMap((name) => findView(timeline, rings, name, settledMs) ?? []),
      ...names.flatMap((name) =>
        within(viewsOf(name), settledMs, Math.min(untilMs - SETTLE_MS, settledMs + SPREAD_MS)),
      ),
    ];
    for (const other of candidates) {
      if (other.members.some((name) => own.members.includes(name)) || isJoining(timeline, rings, other)) continue;
      if (![...own.members, ...other.members].some((name) => nodes.includes(name))) continue;
      const atMs = other.timeMs < settledMs ? gained.timeMs : other.timeMs + SETTLE_MS;
      if (other.timeMs >= settledMs && proveQuorum(timeline, states, own, beginMs, atMs) === null) continue;
      const proof = proveQuorum(timeline, states, other, beginMs, atMs);
      if (proof === null) continue;
      const text = `there was a split brain: ${namesOf(own)} gained quorum while ${namesOf(other)} had it too`;
      const advice = isQuorateFromStart(timeline, rings, own) ? QUORATE_AT_START_ADVICE : SPLIT_BRAIN_ADVICE;
      return { text, evidence: [gained, ...proof], atMs: gained.timeMs, advice };
    }
  }
  return findKeptByBoth(timeline, rings, states, episode);
}

/** With two_node, both nodes keep quorum when they lose contact. That is harmless only if one of them is fenced. */
function findKeptByBoth(timeline: Timeline, rings: Rings, states: RingStates, episode: Episode): SplitClause | null {
  const { beginMs, endMs } = episode;
  if (!causesOf(episode).includes('link-down') || causesOf(episode).includes('power-loss')) return null;
  const sides = [...rings.views.values()].flatMap(
    (views) => within(views, beginMs, endMs).find(({ left }) => left.length > 0) ?? [],
  );
  const [first] = sides;
  const second = sides.find(({ members }) => !members.some((name) => first?.members.includes(name)));
  if (first === undefined || second === undefined) return null;
  const atMs = Math.max(first.timeMs, second.timeMs) + FENCING_MS;
  const isFenced = timeline
    .find('fence', null, beginMs, endMs)
    .some(({ sign }) => !['ordered', 'failed', 'confirmed'].includes(sign.state));
  if (atMs > endMs || isFenced) return null;
  const proofs = [first, second].map((view) => {
    const isAlive = timeline.coverage.silence(view.node, 'engine', view.timeMs, atMs) !== null;
    return isAlive && lastBefore(rings.views.get(view.node) ?? [], atMs) === view
      ? proveQuorum(timeline, states, view, beginMs, atMs)
      : null;
  });
  const evidence = proofs.flatMap((proof) => proof ?? []);
  if (proofs.includes(null) || !hasLines(evidence)) return null;
  const text = `there was a split brain: both ${listed(first.members)} and ${listed(second.members)} kept quorum, and neither side was fenced`;
  return { text, evidence, advice: KEPT_BY_BOTH_ADVICE };
}

export interface ForcedClause extends Clause {
  /** The logs do not show that the other nodes had stopped. */
  readonly isRisky: boolean;
}

/** A partition that regains quorum without a new member has had its expected votes lowered, unless a QDevice has voted for it. */
export function findForcedQuorum(timeline: Timeline, rings: Rings, episode: Episode): ForcedClause | null {
  const { beginMs, effect, endMs } = episode;
  if (effect !== null) return null;
  const hasQDevice = timeline.hasMark('witness') || timeline.all('witness').length > 0;
  const isForced = (gained: Entry<'quorum'>): boolean => {
    const { node, sign, timeMs } = gained;
    const lost = timeline.find('quorum', node, beginMs, timeMs).findLast((line) => line !== gained);
    if (!sign.has || lost?.sign.has !== false || hasQDevice) return false;
    // An engine that starts with quorum has it from its configuration.
    const own = findView(timeline, rings, node, findSettledMs(timeline, gained));
    if (own !== undefined && own.timeMs > lost.timeMs && isQuorateFromStart(timeline, rings, own)) return false;
    const views = within(rings.views.get(node) ?? [], lost.timeMs + 1, findSettledMs(timeline, gained));
    return (
      timeline.coverage.silence(
        node,
        'engine',
        lost.timeMs,
        timeMs,
        views.filter(({ left }) => left.length === 0),
      ) !== null
    );
  };
  const [told] = timeline.find('forced-quorum', null, beginMs, endMs);
  const line = told ?? timeline.find('quorum', null, beginMs, endMs).find(isForced);
  if (line === undefined) return null;
  const isRisky = !causesOf(episode).some((cause) => ['restart', 'power-loss', 'crash', 'stall'].includes(cause));
  const event =
    told === undefined
      ? `${line.node} regained quorum without the other nodes, as it does after "pvecm expected" or "corosync-quorumtool -e"`
      : `somebody lowered the expected votes to ${told.sign.votes} on ${timeline.nameOf(told.sign.peer)}`;
  const text = isRisky ? `${event}, so there was a split brain if the other nodes had quorum too` : event;
  return { text, evidence: [line], isRisky };
}

export interface SetAsideClause extends Clause {
  /** The log names the lost files. Older agents log only that they have saved their database. */
  readonly isLoss: boolean;
}

/** `nextMs`: when the next incident of these nodes begins. */
export function findSetAside(timeline: Timeline, { effect, endMs }: Episode, nextMs: number): SetAsideClause | null {
  if (effect !== null || endMs === Infinity) return null;
  const lines = timeline.find('set-aside', null, endMs - SPREAD_MS, Math.min(nextMs, endMs + MERGE_MS));
  // An upgraded agent also examines old copies, so a result counts only together with the line that made its copy.
  const results = lines
    .filter(({ sign }) => sign.state === 'saved')
    .map((saved) => lines.findLast(({ node, sign }) => node === saved.node && sign.file === saved.sign.file) ?? saved);
  const whereOf = (some: readonly Entry[]): string => listed(writersOf(some).sort());
  const lost = results.filter(({ sign }) => sign.state === 'lost');
  if (hasLines(lost)) {
    const [paths, ...others] = distinct(lost.map(({ sign }) => sign.paths));
    const what = others.length === 0 ? ` (${paths})` : '';
    return { text: `the changes to /etc/pve on ${whereOf(lost)} were set aside${what}`, evidence: lost, isLoss: true };
  }
  const saved = results.filter(({ sign }) => sign.state === 'saved');
  if (!hasLines(saved)) return null;
  return { text: `the copy of /etc/pve on ${whereOf(saved)} was set aside`, evidence: saved, isLoss: false };
}

const CHECK_BOTH_SIDES = 'Check that no guest or service was started on both sides.';
export const SPLIT_BRAIN_ADVICE = `Lower the expected votes only when the other nodes are powered off. ${CHECK_BOTH_SIDES}`;
const QUORATE_AT_START_ADVICE = `A node had quorum by itself when Corosync started: check the nodelist, expected_votes and wait_for_all in its corosync.conf. ${CHECK_BOTH_SIDES}`;
const KEPT_BY_BOTH_ADVICE = `When both sides can keep quorum, as with two_node, the cluster needs working fencing or a QDevice. ${CHECK_BOTH_SIDES}`;
export const SET_ASIDE_ADVICE = 'Compare and restore the discarded files under Files, or with "pvecm set-aside list".';

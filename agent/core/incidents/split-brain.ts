/** Finds out whether two partitions had quorum at the same time, and whose changes to /etc/pve the merge set aside. */
import type { Entry } from './log-file.ts';
import type { RingStates } from './ring-states.ts';
import { hasLines, listed, writersOf, type Clause, type Episode } from './rules/episode.ts';
import { distinct, firstFrom, lastBefore, within } from './timeline/by-time.ts';
import type { Rings, View } from './timeline/splits.ts';
import type { Timeline } from './timeline/timeline.ts';

/** A node that rejoins may log its quorum just before the members of the new ring. */
const SETTLE_MS = 200;
/** The nodes log one split or merge within this time. */
const SPREAD_MS = 2_000;
/** A node receives the files of the winning side, and compares them with its own, within this time after the merge. */
const MERGE_MS = 60_000;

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
export function findSplitBrain(timeline: Timeline, rings: Rings, states: RingStates, episode: Episode): Clause | null {
  const { beginMs, effect, endMs, nodes } = episode;
  if (effect !== null) return null;
  const { names } = timeline.roster;
  const namesOf = ({ members }: View): string => listed(names.filter((name) => members.includes(name)));
  const viewsOf = (node: string): readonly View[] => rings.views.get(node) ?? [];
  for (const gained of timeline.find('quorum', null, beginMs, endMs)) {
    if (!gained.sign.has) continue;
    const settledMs = findSettledMs(timeline, gained);
    const own = lastBefore(viewsOf(gained.node), settledMs);
    if (own === undefined) continue;
    // The other partition may form its ring later, when the votes are lowered at once.
    const untilMs = Math.min(endMs, firstFrom(viewsOf(gained.node), settledMs, () => true)?.timeMs ?? Infinity);
    const candidates = [
      ...names.flatMap((name) => lastBefore(viewsOf(name), settledMs) ?? []),
      ...names.flatMap((name) =>
        within(viewsOf(name), settledMs, Math.min(untilMs - SETTLE_MS, settledMs + SPREAD_MS)),
      ),
    ];
    for (const other of candidates) {
      if (other.members.some((name) => own.members.includes(name))) continue;
      if (![...own.members, ...other.members].some((name) => nodes.includes(name))) continue;
      const atMs = other.timeMs < settledMs ? gained.timeMs : other.timeMs + SETTLE_MS;
      if (other.timeMs >= settledMs && proveQuorum(timeline, states, own, beginMs, atMs) === null) continue;
      const proof = proveQuorum(timeline, states, other, beginMs, atMs);
      if (proof === null) continue;
      const text = `there was a split brain: ${namesOf(own)} gained quorum while ${namesOf(other)} had it too`;
      return { text, evidence: [gained, ...proof], atMs: gained.timeMs };
    }
  }
  return null;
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

export const SPLIT_BRAIN_ADVICE =
  'Lower the expected votes only when the other nodes are powered off. Check that no guest or service was started on both sides.';
export const SET_ASIDE_ADVICE = 'Compare and restore the discarded files under Files, or with "pvecm set-aside list".';

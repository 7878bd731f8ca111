/**
 * Votes as votequorum(5) counts them: which part of a divided cluster may continue. A pure state machine; the engine
 * feeds it views, the reports of the members after each view, and the time.
 *
 * After every regular view each member multicasts its `quorumReport`. When the reports of all members are delivered, every
 * member decides the view in the same way. Until then a node is quorate only if the nodes that came with it from the
 * previous view may continue: from the last quorate view, and from every later view that this node has not seen decided,
 * because another part of that view may have decided it.
 *
 * Quorum also means that the latest writes to the tree are here. Where a rule can give quorum to less than a majority of all
 * votes, a view therefore replaces its predecessors only when enough of its members have the tree (succession.ts).
 *
 * Safety comes before likeness. Unless the administrator forces it (`expected`, `cancelWait`), no two parts of a cluster
 * ever have quorum. Differences from Corosync 3.1.7 (all measured, test/node/quorum/quorum-corosync.long.test.ts):
 *
 * - two_node: Corosync lets both nodes continue and relies on fencing. Here, when the two lose each other, the node with
 *   the lower id continues; the other one continues only if the first had left in order.
 * - expected_votes below the sum of the nodelist is only the lower limit of allow_downscale. Taken literally, it makes
 *   two minorities quorate.
 * - Expected votes that last_man_standing or allow_downscale lowered are valid only for the nodes that were present: a
 *   node counts towards them only if it comes from that electorate. Nodes that restarted or lost that electorate join a
 *   quorate view, or wait for all nodes, or form a majority of nodes that were not in an incomplete cluster
 *   (`QuorumMemory`). In Corosync, three of five nodes and the downsized rest are both quorate, though one of the three
 *   comes from that rest.
 * - auto_tie_breaker: a half is exactly half of the votes, and all of it comes from one quorate view. Corosync rounds
 *   half of an odd number down, and after both halves have restarted it accepts a later node of the list.
 * - wait_for_all waits for all votes of the nodelist, not for the votes expected at the moment.
 * - expected_votes_tracking: the highest number is really stored (3.1.7 closes the file before it writes), and `expected N`
 *   can go below it in memory. The manual page says so; 3.1.7 does not do it.
 * - two_node always implies wait_for_all.
 * - The QDevice has one vote, for one of two halves (qdevice.ts), and the half keeps it as long as its ring exists.
 */
import { err, ok, type Result } from '../result.ts';
import { sameRing, type NodeId, type RingId } from '../totem/ids.ts';
import {
  canContinue,
  latestElectorate,
  withHolders,
  withoutLeavers,
  type Electorate,
  type HeldElectorate,
} from './electorate.ts';
import { isHalf } from './halves.ts';
import { isMajority, majorityOf } from './majority.ts';
import { rulesOf, votesOf, type QuorumRules, type QuorumSettings } from './settings.ts';
import {
  followsTree,
  laterViews,
  predecessors,
  startingElectorate,
  wasIn,
  withoutTreesOfLeavers,
  type Predecessor,
} from './succession.ts';

export { quorumSettingsOf, type QuorumKeys, type QuorumSettings } from './settings.ts';

/** In the order in which corosync-quorumtool(8) prints them. */
export type QuorumFlag =
  | '2Node'
  | 'Quorate'
  | 'WaitForAll'
  | 'LastManStanding'
  | 'AutoTieBreaker'
  | 'AllowDownscale'
  | 'Qdevice';

export interface QuorumStatus {
  readonly quorate: boolean;
  readonly expectedVotes: number;
  readonly highestExpected: number;
  readonly totalVotes: number;
  /** Votes needed. */
  readonly quorum: number;
  readonly flags: readonly QuorumFlag[];
  /** The administrator has lowered the expected votes. */
  readonly byHand?: true;
  /** While too few members of the ring have the tree. */
  readonly predecessors?: readonly Predecessor[];
}

/** Every member multicasts this after a view. */
export interface QuorumReport {
  /** The view that the report belongs to. */
  readonly ring: RingId;
  /** The electorate that the member may still continue from; null if it has none. */
  readonly base: Electorate | null;
  /** The views since then, this one included, that the member has not seen decided. */
  readonly undecided: readonly Electorate[];
  /** See QuorumMemory. */
  readonly incomplete: boolean;
  /** Expected votes that the administrator set, while they are in effect. */
  readonly forced: number | null;
  readonly expected: number;
}

/** Kept on stable storage. It must be stored before the node acts on the state that contains it. */
export interface QuorumMemory {
  /** Votes were missing in the last quorate view: expected votes may have been lowered since, here or on other nodes. */
  readonly incomplete: boolean;
  /** expected_votes_tracking: the highest number of expected votes ever seen. */
  readonly highestExpected: number;
}

/** `now` is in milliseconds of a monotonic clock. */
export type QuorumInput =
  | {
      readonly kind: 'view';
      readonly ring: RingId;
      readonly members: readonly NodeId[];
      /** The transitional configuration: members that come from the same previous view as this node, itself included. */
      readonly from: readonly NodeId[];
      /** Members of the previous view that left it in order. */
      readonly left: readonly NodeId[];
      readonly now: number;
    }
  /** A member's report, in the ring's total order. Reports for another view are ignored. */
  | { readonly kind: 'report'; readonly node: NodeId; readonly report: QuorumReport; readonly now: number }
  /** `quorumDeadline` has passed. */
  | { readonly kind: 'timer'; readonly now: number }
  /** The administrator's `pvecm expected N`, in the ring's total order. */
  | { readonly kind: 'expected'; readonly votes: number }
  /** The administrator ends wait_for_all, in the ring's total order (cmap's quorum.cancel_wait_for_all). */
  | { readonly kind: 'cancelWait' }
  | { readonly kind: 'settings'; readonly settings: QuorumSettings }
  /** The QDevice votes for this ring or not, as member `node` has told in the ring's total order. */
  | { readonly kind: 'qdevice'; readonly node: NodeId; readonly ring: RingId; readonly votes: boolean }
  /** Enough nodes have the tree of this ring on their disks: no later part that is quorate can be without it. */
  | { readonly kind: 'kept'; readonly ring: RingId }
  /** This node leaves in order. Must come before the other members are told. */
  | { readonly kind: 'leave' };

export interface QuorumState {
  readonly settings: QuorumSettings;
  readonly rules: QuorumRules;
  readonly ring: RingId | null;
  readonly members: readonly NodeId[];
  /** The reports delivered in this view; null once the view is decided. */
  readonly reports: ReadonlyMap<NodeId, QuorumReport> | null;
  readonly quorate: boolean;
  readonly base: HeldElectorate | null;
  readonly undecided: readonly HeldElectorate[];
  readonly expected: number;
  readonly forced: number | null;
  readonly memory: QuorumMemory;
  /** last_man_standing: when expected votes are lowered to the votes present; Infinity for never. */
  readonly lowerAt: number;
  /** The last answer of the QDevice to members of this ring. */
  readonly contacts: ReadonlyMap<NodeId, boolean>;
  /** This half goes on with the QDevice's vote. It keeps it, also when the QDevice is lost. */
  readonly halved: boolean;
  /** There is a tree, and the input `kept` comes. Without one, a view replaces its predecessors when it is decided. */
  readonly hasTree: boolean;
}

const NO_CONTACTS: ReadonlyMap<NodeId, boolean> = new Map();

/** After more undecided views than this, a node gives up its electorate and counts as one that has just started. */
const MAX_UNDECIDED = 16;

/** The state when the engine starts, before the first view. A node without a memory is treated as incomplete. */
export function startQuorum(
  settings: QuorumSettings,
  memory: QuorumMemory | null = null,
  { hasTree }: Pick<QuorumState, 'hasTree'> = { hasTree: false },
): QuorumState {
  const rules = rulesOf(settings);
  const state: QuorumState = {
    settings,
    rules,
    ring: null,
    members: [],
    reports: null,
    quorate: false,
    base: null,
    undecided: [],
    expected: rules.configured,
    forced: null,
    memory: memory ?? { incomplete: true, highestExpected: 0 },
    lowerAt: Infinity,
    contacts: NO_CONTACTS,
    halved: false,
    hasTree,
  };
  return trackHighest({ ...state, expected: fullExpected(state) });
}

/** The next state. Fails only if the administrator's number is impossible; the state then stays as it was. */
export function stepQuorum(state: QuorumState, input: QuorumInput): Result<QuorumState, string> {
  switch (input.kind) {
    case 'view':
      return ok(onView(state, input));
    case 'report':
      return ok(onReport(state, input.node, input.report, input.now));
    case 'timer':
      return ok(lowerExpected(state, input.now));
    case 'expected':
      return forceExpected(state, input.votes);
    case 'cancelWait': {
      const enough = isMajority(votesOf(state.rules, state.members), state.expected);
      return ok(state.rules.waitForAll && !state.quorate && enough ? becomeQuorate(state, state.expected) : state);
    }
    case 'settings':
      return ok(reload(state, input.settings));
    case 'qdevice':
      return ok(onQDevice(state, input));
    case 'kept':
      return ok(isWaiting(state) && sameRing(input.ring, state.ring) ? becomeQuorate(state, state.expected) : state);
    case 'leave':
      return ok(leave(state));
  }
}

const earlierViews = ({ base, ring, undecided }: QuorumState): Electorate[] =>
  [...(base === null ? [] : [base]), ...undecided].filter((one) => ring === null || !sameRing(one.ring, ring));

/** The view has quorum, and its predecessors still count, because too few members have the tree. */
const isWaiting = (state: QuorumState): state is QuorumState & { readonly ring: RingId } =>
  state.ring !== null && state.reports === null && state.quorate && state.undecided.length > 0;

function onQDevice(state: QuorumState, { node, ring, votes }: Extract<QuorumInput, { kind: 'qdevice' }>): QuorumState {
  if (state.rules.qdevice === 0 || state.ring === null || !sameRing(ring, state.ring)) return state;
  if (!state.members.includes(node)) return state;
  const next = { ...state, contacts: new Map(state.contacts).set(node, votes) };
  // A node asks only after the view is decided.
  if (!votes || state.quorate || state.reports !== null || !isHalf(state)) return next;
  return becomeQuorate({ ...next, halved: true }, state.expected);
}

/** The report that this node must multicast in the present view; null before the first one. */
export function quorumReport(state: QuorumState): QuorumReport | null {
  const { ring, base, undecided, forced, expected, memory } = state;
  if (ring === null) return null;
  const electorateOf = ({ ring, members, expected }: HeldElectorate): Electorate => ({ ring, members, expected });
  return {
    ring,
    base: base === null ? null : electorateOf(base),
    undecided: undecided.map(electorateOf),
    incomplete: memory.incomplete,
    forced,
    expected,
  };
}

/** When the input `timer` is due, in the clock of `now`; Infinity for never. */
export const quorumDeadline = (state: QuorumState): number =>
  state.reports === null && state.quorate && !isWaiting(state) ? state.lowerAt : Infinity;

/** The state to keep on stable storage. The same object as long as nothing in it changes. */
export const quorumMemory = (state: QuorumState): QuorumMemory => state.memory;

export function quorumStatus(state: QuorumState): QuorumStatus {
  const { rules, quorate, members } = state;
  const expectedVotes = rules.twoNode ? Math.max(rules.configured, state.expected) : state.expected;
  const flags: QuorumFlag[] = [];
  if (rules.twoNode) flags.push('2Node');
  if (quorate) flags.push('Quorate');
  if (rules.waitForAll) flags.push('WaitForAll');
  if (rules.lastManStanding) flags.push('LastManStanding');
  if (rules.tieBreaker !== null && !rules.twoNode) flags.push('AutoTieBreaker');
  if (rules.downscale) flags.push('AllowDownscale');
  if (rules.qdevice > 0) flags.push('Qdevice');
  const isCounted = state.halved || [...state.contacts.values()].includes(true);
  return {
    quorate,
    expectedVotes,
    highestExpected: expectedVotes,
    totalVotes: votesOf(rules, members) + (isCounted ? rules.qdevice : 0),
    quorum: rules.twoNode ? 1 : majorityOf(expectedVotes),
    flags,
    ...(state.forced !== null && { byHand: true }),
    ...(isWaiting(state) && { predecessors: predecessors(rules, earlierViews(state), members) }),
  };
}

type ViewInput = Extract<QuorumInput, { kind: 'view' }>;

function onView(state: QuorumState, input: ViewInput): QuorumState {
  const { rules } = state;
  const members = [...input.members].sort((a, b) => a - b);
  const from = input.from.filter((node) => members.includes(node));
  // While too few members have the tree, a node that leaves may be the only one with the latest writes.
  const mayDrop = !state.hasTree || state.undecided.length === 0;
  // Remove a departed node only from the electorates that it held when it left: it may have restarted and joined later views.
  const inThisView = (electorate: HeldElectorate): HeldElectorate => {
    const left = mayDrop ? input.left.filter((node) => electorate.holders.includes(node)) : [];
    const rest = withoutLeavers(rules, electorate, left);
    return withHolders(
      rest,
      rest.holders.filter((node) => from.includes(node)),
    );
  };
  const base = state.base === null ? null : inThisView(state.base);
  const undecided = state.undecided.map(inThisView);
  if (state.hasTree && state.base !== null && base !== null && base.members.length < state.base.members.length)
    undecided.push(withHolders(withoutTreesOfLeavers(rules, state.base, base), base.holders));
  const continues = base !== null && [base, ...undecided].every((one) => canContinue(rules, one, one.holders));
  const quorate = continues || hasPlainMajority(state, members);
  // After a loss of quorum, wait_for_all waits again (measured).
  const givesUp = (rules.waitForAll && !quorate) || state.undecided.length >= MAX_UNDECIDED;
  const electorate: HeldElectorate = { ring: input.ring, members, expected: votesOf(rules, members), holders: members };
  // Note it before the view is decided: other members may decide it, and lower expected votes, before this node knows.
  const isIncomplete = state.base !== null && electorate.expected < rules.allVotes;
  const next: QuorumState = {
    ...state,
    ring: input.ring,
    members,
    reports: new Map(),
    quorate: quorate && !givesUp,
    base: givesUp ? null : base,
    undecided: givesUp ? [electorate] : [...undecided, electorate],
    expected: Math.max(state.expected, electorate.expected),
    memory: isIncomplete ? withIncomplete(state.memory, true) : state.memory,
    contacts: NO_CONTACTS,
    halved: false,
  };
  const own = quorumReport(next);
  const [only] = members;
  return members.length === 1 && only !== undefined && own !== null ? onReport(next, only, own, input.now) : next;
}

/**
 * Whether the votes alone decide, without any report: where expected votes are never lowered, no other part of the
 * cluster can have a majority of all votes.
 */
function hasPlainMajority(state: QuorumState, members: readonly NodeId[]): boolean {
  const { rules } = state;
  if (rules.lowersExpected || rules.tracking || (rules.waitForAll && state.base === null)) return false;
  return isMajority(votesOf(rules, members), state.expected);
}

function onReport(state: QuorumState, node: NodeId, report: QuorumReport, now: number): QuorumState {
  if (state.reports === null || state.ring === null) return state;
  if (!sameRing(report.ring, state.ring) || !state.members.includes(node)) return state;
  const reports = new Map(state.reports).set(node, report);
  const isComplete = state.members.every((member) => reports.has(member));
  return isComplete ? decideView({ ...state, reports: null }, reports, now) : { ...state, reports };
}

/** Uses nothing but the members' reports, so that every member decides the same. */
function decideView(state: QuorumState, reports: ReadonlyMap<NodeId, QuorumReport>, now: number): QuorumState {
  const { rules, members } = state;
  const total = votesOf(rules, members);
  const all = [...reports.values()];
  const base = electorateToContinue(rules, reports);
  const forcedVotes = all.flatMap((report) => report.forced ?? []);
  const forced = forcedVotes.length > 0 ? Math.max(...forcedVotes) : null;
  const full = Math.max(fullExpected(state), ...(rules.tracking ? all.map((report) => report.expected) : []));
  const everyone = total + rules.qdevice >= full && total > 0;
  if (base !== null) {
    const expected = Math.max(Math.min(base.expected, full), total);
    const mayStayLow = (rules.lowersExpected || forced !== null) && !everyone;
    const next = succeed({ ...state, forced }, mayStayLow ? expected : Math.max(expected, full), base, all);
    return startLowering(state, next, base, now);
  }
  const isAnyFromQuorate = all.some((report) => report.base !== null);
  const complete = members.filter((member) => reports.get(member)?.incomplete === false);
  const majority =
    forced !== null
      ? isMajority(total, forced)
      : rules.waitForAll
        ? !rules.lowersExpected && isAnyFromQuorate && isMajority(total, full)
        : isMajority(votesOf(rules, rules.lowersExpected ? complete : members), full);
  if (majority || everyone) {
    const expected = Math.max(forced !== null && !everyone ? forced : full, total);
    const { ring } = state;
    if (forced !== null || ring === null) return becomeQuorate({ ...state, forced }, expected);
    return succeed(state, expected, startingElectorate(ring, members, majority ? full : 2 * total - 1), []);
  }
  return withoutQuorum({ ...state, forced }, all, full);
}

/** Decides a view as not quorate. All members decide the same, so no part of this view can have become quorate. */
function withoutQuorum(state: QuorumState, reports: readonly QuorumReport[], full: number): QuorumState {
  const { ring, rules, forced } = state;
  const undecided = state.undecided.filter((one) => ring === null || !sameRing(one.ring, ring));
  // No holders: other members may know undecided views that this node was not in, so the next view needs all reports.
  const base = rules.waitForAll || state.base === null ? null : withHolders(state.base, []);
  const latest = rules.waitForAll ? null : latestElectorate(reports.flatMap((report) => report.base ?? []));
  const lowest = rules.lowersExpected ? 0 : full;
  const expected = forced ?? (latest === null ? full : Math.max(Math.min(latest.expected, full), lowest));
  return trackHighest({
    ...state,
    quorate: false,
    base,
    undecided: base === null ? [] : undecided.map((one) => withHolders(one, [])),
    expected: Math.max(expected, votesOf(rules, state.members)),
    lowerAt: Infinity,
  });
}

/** The electorate that the members may continue from; null if there is none. */
function electorateToContinue(rules: QuorumRules, reports: ReadonlyMap<NodeId, QuorumReport>): Electorate | null {
  const all = [...reports.values()];
  const base = latestElectorate(all.flatMap((report) => report.base ?? []));
  if (base === null) return null;
  const membersWhere = (isTrue: (report: QuorumReport) => boolean): NodeId[] =>
    [...reports].filter(([, report]) => isTrue(report)).map(([node]) => node);
  if (
    !canContinue(
      rules,
      base,
      membersWhere((report) => wasIn(report, base)),
    )
  )
    return null;
  const later = laterViews(all, base);
  const isSafe = later.every((view) =>
    canContinue(
      rules,
      view,
      membersWhere((report) => wasIn(report, view)),
    ),
  );
  return isSafe ? base : null;
}

/** The present view has quorum after `base`. Where the tree matters, later views must continue from all of them for now. */
function succeed(
  state: QuorumState,
  expected: number,
  base: Electorate,
  reports: readonly QuorumReport[],
): QuorumState {
  const { members, memory, ring, rules } = state;
  if (ring === null || !state.hasTree || !followsTree(rules)) return becomeQuorate(state, expected);
  const view: Electorate = { ring, members, expected: votesOf(rules, members) };
  const before = laterViews(reports, base).filter((one) => !sameRing(one.ring, ring));
  return trackHighest({
    ...state,
    reports: null,
    quorate: true,
    base: withHolders(base, members),
    undecided: [...before, view].map((one) => withHolders(one, members)),
    expected,
    memory: view.expected < rules.allVotes ? withIncomplete(memory, true) : memory,
  });
}

/** The present view becomes the electorate that later views must continue from. */
function becomeQuorate(state: QuorumState, expected: number): QuorumState {
  const { rules, ring, members } = state;
  if (ring === null) return state;
  const isComplete = votesOf(rules, members) >= rules.allVotes;
  return trackHighest({
    ...state,
    reports: null,
    quorate: true,
    base: { ring, members, expected, holders: members },
    undecided: [],
    expected,
    forced: state.forced !== null && expected < fullExpected(state) ? expected : null,
    memory: withIncomplete(state.memory, !isComplete),
  });
}

/** last_man_standing: every loss of a member starts the window again. */
function startLowering(before: QuorumState, next: QuorumState, base: Electorate, now: number): QuorumState {
  if (!next.rules.lastManStanding) return { ...next, lowerAt: Infinity };
  const hasLost = base.members.some((member) => !next.members.includes(member));
  return { ...next, lowerAt: hasLost ? now + next.settings.lastManStandingWindow : before.lowerAt };
}

function lowerExpected(state: QuorumState, now: number): QuorumState {
  if (now < quorumDeadline(state)) return state;
  return { ...becomeQuorate(state, votesOf(state.rules, state.members)), lowerAt: Infinity };
}

/**
 * The administrator says that the absent nodes are down. As in votequorum, the number reaches every member of the view,
 * applies to nodes that join it, and ends when more votes than that are seen, at a reload, or when the engine stops.
 * Unlike in votequorum, it is never above the sum of the nodelist.
 */
function forceExpected(state: QuorumState, votes: number): Result<QuorumState, string> {
  const { rules, members } = state;
  const total = votesOf(rules, members);
  const most = Math.max(fullExpected(state), total);
  if (!Number.isInteger(votes) || votes < 1 || votes > most)
    return err(`expected votes must be a whole number from 1 to ${most}, the total votes of all configured nodes`);
  if (votes < total) return err(`expected votes must be at least ${total}, the number of votes currently present`);
  const enough = isMajority(total, votes) && (!rules.waitForAll || state.quorate || total >= votes);
  if (state.quorate && !enough)
    return err(
      `with expected votes set to ${votes}, the votes currently present (${total}) would not be enough for quorum`,
    );
  const forced = { ...state, forced: votes, lowerAt: Infinity };
  return ok(enough ? becomeQuorate(forced, votes) : trackHighest({ ...forced, reports: null, expected: votes }));
}

function reload(state: QuorumState, settings: QuorumSettings): QuorumState {
  const rules = rulesOf(settings);
  const isSameHalf = state.halved && rules.qdevice > 0 && rules.allVotes === state.rules.allVotes;
  // The ring may outlast a QDevice. A later one has not voted for it.
  const contacts = rules.qdevice > 0 ? state.contacts : NO_CONTACTS;
  const next = { ...state, settings, rules, contacts, forced: null, halved: isSameHalf };
  const full = fullExpected(next);
  const total = votesOf(rules, state.members);
  const isLowered = rules.lowersExpected && state.expected < state.rules.configured;
  const expected = Math.max(isLowered ? state.expected : full, total);
  if (isWaiting(state)) return trackHighest({ ...next, expected });
  const base = state.base === null ? null : { ...state.base, expected };
  const quorate = state.quorate && base !== null && (isSameHalf || canContinue(rules, base, state.members));
  return trackHighest({ ...next, expected, base, quorate, lowerAt: rules.lastManStanding ? state.lowerAt : Infinity });
}

/** After it left in order, a node must not count in a majority that knows nothing of the nodes that continued. */
function leave(state: QuorumState): QuorumState {
  const memory = state.rules.dropsLeavers ? withIncomplete(state.memory, true) : state.memory;
  return { ...state, quorate: false, base: null, undecided: [], memory, lowerAt: Infinity };
}

const withIncomplete = (memory: QuorumMemory, incomplete: boolean): QuorumMemory =>
  memory.incomplete === incomplete ? memory : { ...memory, incomplete };

/** Expected votes of the whole cluster, if nothing lowered them. */
function fullExpected({ rules, memory }: Pick<QuorumState, 'rules' | 'memory'>): number {
  return Math.max(rules.configured, rules.tracking ? memory.highestExpected : 0);
}

/** expected_votes_tracking: remembers the highest number of expected votes. */
function trackHighest(state: QuorumState): QuorumState {
  const { memory, expected } = state;
  if (!state.rules.tracking || expected <= memory.highestExpected) return state;
  return { ...state, memory: { ...memory, highestExpected: expected } };
}

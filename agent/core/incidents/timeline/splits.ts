/** Follows the rings of all nodes, and finds when two nodes were parted and when they were in one ring again. */
import type { Entry } from '../log-file.ts';
import type { Peer } from '../signs/sign.ts';
import { byTime, distinct, isSameList } from './by-time.ts';
import type { Timeline } from './timeline.ts';

/** A ring as one node has logged it. */
export interface View {
  readonly timeMs: number;
  readonly node: string;
  readonly id: string | null;
  readonly members: readonly string[];
  /** No line lists its members, so there may be more than the logs name. */
  readonly isGuessed: boolean;
  readonly left: readonly string[];
  readonly entry: Entry;
}

/** The end of a node's engine, or a start that shows that it must have ended. */
interface Exit {
  readonly timeMs: number;
  readonly node: string;
  readonly left: readonly string[];
  readonly entry: Entry;
}

/** The time in which two nodes were not in one ring. */
export interface Parting {
  readonly nodes: readonly [string, string];
  readonly timeMs: number;
  /** When they were last seen in one ring. */
  readonly sinceMs: number;
  /** The line that shows it first. */
  readonly entry: Entry;
  /** The ring that has both again. */
  reunion: View | null;
}

/** The partings of one moment. */
export interface Split {
  readonly timeMs: number;
  readonly partings: [Parting, ...Parting[]];
}

export interface Rings {
  readonly views: ReadonlyMap<string, readonly View[]>;
  readonly splits: readonly Split[];
}

/** The nodes log one change of the ring within this time. */
export const SAME_MOMENT_MS = 2_000;

const STOP_MS = 15_000;

export const isStart = ({ sign }: Entry): boolean =>
  sign.kind === 'boot' || (sign.kind === 'start' && sign.daemon === 'engine');

/** pmxcfs lists the nodes on which pmxcfs runs. One whose own log shows that only pmxcfs has ended is still in the ring. */
function hasOnlyLeftFiles(timeline: Timeline, node: string, timeMs: number): boolean {
  const ends = timeline.findAny(['stop', 'died', 'orphan', 'shutdown'], node, timeMs - 60_000, timeMs + SAME_MOMENT_MS);
  return ends.length > 0 && ends.every(({ sign }) => 'daemon' in sign && sign.daemon === 'pmxcfs');
}

/** The list of members that Corosync logs after a ring. */
function membersAfter(entries: readonly Entry[], at: number): readonly Peer[] | null {
  const untilMs = (entries[at]?.timeMs ?? 0) + 10_000;
  const later = entries
    .slice(at + 1, at + 8)
    .filter(({ timeMs }) => timeMs < untilMs)
    .find(({ sign }) => sign.kind === 'ring' || (sign.kind === 'members' && sign.of !== 'files'))?.sign;
  return later?.kind === 'members' && later.of === 'quorum' ? later.members : null;
}

function eventsOf(timeline: Timeline, node: string): (View | Exit)[] {
  const events: (View | Exit)[] = [];
  const entries = timeline.logs.get(node)?.entries ?? [];
  const hasRings =
    timeline.all('ring', node).length > 0 || timeline.all('members', node).some(({ sign }) => sign.of !== 'files');
  const hasMembers = hasRings || timeline.all('members', node).length > 0;
  const firstOfCluster = entries.findIndex(({ program }) => /corosync|engine|pmxcfs/.test(program));
  const named = (peers: readonly Peer[]): readonly string[] => peers.map((peer) => timeline.nameOf(peer));
  /** Tells whether no "A new membership" was logged near a line. In such an excerpt, a "Sync" line stands for the change of the ring. */
  const lacksRing = ({ timeMs }: Entry): boolean =>
    timeline.findAny(['ring', 'stop'], node, timeMs - SAME_MOMENT_MS, timeMs + 10_000).length === 0;
  /** Null while the log has not told them yet. */
  let members: readonly string[] | null = null;
  let announced: readonly string[] | null = null;
  let told: string[] = [];
  const see = (
    entry: Entry,
    id: string | null,
    next: readonly string[],
    left: readonly string[],
    isListed = true,
  ): void => {
    const isGuessed = !isListed && timeline.roster.listed.length === 0;
    const gone = [...left];
    for (const one of [...told, ...(members ?? [])]) if (!next.includes(one)) gone.push(one);
    events.push({ timeMs: entry.timeMs, node, id, members: next, isGuessed, left: named(distinct(gone)), entry });
    members = next;
    announced = null;
    told = [];
  };
  for (let at = 0; at < entries.length; at += 1) {
    const entry = entries[at] as Entry;
    const { sign } = entry;
    const { kind } = sign;
    if (kind === 'ring') {
      const left = named(sign.left);
      const listed = sign.members ?? announced ?? membersAfter(entries, at);
      const before: readonly string[] = members ?? timeline.roster.names;
      see(
        entry,
        sign.id,
        named(listed ?? distinct([node, ...before.filter((one) => !left.includes(one)), ...named(sign.joined)])),
        left,
        listed !== null,
      );
    } else if (kind === 'members') {
      if (sign.of === 'sync') {
        announced = named(sign.members);
        const hasGrown = announced.some((one) => members?.includes(one) === false);
        if (hasGrown && lacksRing(entry)) see(entry, null, announced, []);
      } else if (sign.of === 'quorum' || !hasRings) {
        const stayed: readonly string[] =
          sign.of === 'files' ? (members ?? []).filter((one) => hasOnlyLeftFiles(timeline, one, entry.timeMs)) : [];
        const next = named(distinct([...named(sign.members), ...stayed]));
        if (members === null || !isSameList(next, members)) see(entry, null, next, []);
      }
    } else if (kind === 'peer') {
      const name = timeline.nameOf(sign.name);
      const before: readonly string[] = members ?? timeline.roster.names;
      if (
        hasMembers ||
        sign.by !== 'pacemaker' ||
        name === node ||
        (members !== null && before.includes(name) === sign.isMember)
      )
        continue;
      // Pacemaker logs one line for each node that a split has taken away.
      const lost = timeline.find('peer', node, entry.timeMs, entry.timeMs + 500).filter((line) => !line.sign.isMember);
      const left = sign.isMember
        ? []
        : distinct(named(lost.map((line) => line.sign.name))).filter((one) => one !== node);
      see(
        entry,
        null,
        [...before.filter((one) => one !== name && !left.includes(one)), ...(sign.isMember ? [name] : [])],
        left,
        false,
      );
    } else if (kind === 'left' && sign.silentMs !== undefined) told.push(...named(sign.peers));
    else if (kind === 'left' && entry.program === 'corosync') {
      const before: readonly string[] = members ?? timeline.roster.names;
      const left = named(sign.peers).filter((one) => one !== node && before.includes(one));
      if (left.length > 0 && lacksRing(entry))
        see(entry, null, announced ?? before.filter((one) => !left.includes(one)), left, announced !== null);
    } else if (
      isStart(entry) ||
      kind === 'orphan' ||
      ((kind === 'stop' || kind === 'died') && sign.daemon === 'engine')
    ) {
      // A start at the top of a log is no sign that the node was a member before.
      const isFirst = isStart(entry) && (kind !== 'boot' || firstOfCluster < 0 || at < firstOfCluster);
      const before: readonly string[] = members ?? (isFirst ? [] : timeline.roster.names);
      const left = before.filter((one) => one !== node);
      if (left.length > 0) events.push({ timeMs: entry.timeMs, node, left, entry });
      [members, announced] = [[], null];
    }
  }
  return events;
}

/** In a log without fractions of a second, a node may stop, leave and return at one time. */
const rankOf = (event: View | Exit): number => ('members' in event ? (event.left.length > 0 ? 1 : 2) : 0);

/** The pairs of nodes that an event parts. A member without a log has lost the same nodes as the writer. */
function partedBy({ logs }: Timeline, event: View | Exit): (readonly [string, string])[] {
  const pairs: (readonly [string, string])[] = [];
  for (const other of event.left) {
    pairs.push([event.node, other]);
    if (!('members' in event) || !logs.has(other)) continue;
    for (const one of event.members) if (!logs.has(one) && !event.left.includes(one)) pairs.push([one, other]);
  }
  return pairs;
}

interface Pair {
  parting: Parting | null;
  together: View | null;
}

/** Corosync takes a moment to stop. If another node leaves meanwhile, the new ring still has the stopping one, which has not returned. */
function isStillStopping({ entry, timeMs }: Parting, view: View): boolean {
  const { program, sign } = view.entry;
  const hasOnlyShrunk =
    program === 'corosync' && sign.kind === 'ring' && sign.left.length > 0 && sign.joined.length === 0;
  return entry.sign.kind === 'stop' && hasOnlyShrunk && view.timeMs - timeMs < STOP_MS;
}

export function followRings(timeline: Timeline): Rings {
  const events = new Array<View | Exit>()
    .concat(...[...timeline.logs.keys()].map((node) => eventsOf(timeline, node)))
    .sort((a, b) => byTime(a, b) || rankOf(a) - rankOf(b));
  const pairs = new Map<string, Map<string, Pair>>();
  const pairOf = (a: string, b: string): Pair => {
    let pair = pairs.get(a)?.get(b);
    if (pair !== undefined) return pair;
    pair = { parting: null, together: null };
    pairs.getOrInsert(a, new Map<string, Pair>()).set(b, pair);
    pairs.getOrInsert(b, new Map<string, Pair>()).set(a, pair);
    return pair;
  };
  const splits: Split[] = [];
  for (const event of events) {
    const { timeMs, entry } = event;
    for (const [node, other] of partedBy(timeline, event)) {
      const pair = pairOf(node, other);
      if (other === node || pair.parting !== null) continue;
      // The other node may have logged the reunion a moment before this one tells of the parting.
      const { together } = pair;
      if (together !== null && together.node !== event.node) {
        if (
          'id' in event
            ? event.id !== null && event.id === together.id
            : isStart(entry) && timeMs - together.timeMs < SAME_MOMENT_MS
        )
          continue;
      }
      pair.parting = { nodes: [node, other], timeMs, sinceMs: together?.timeMs ?? -Infinity, entry, reunion: null };
      const last = splits.at(-1);
      // When all nodes lose power, nobody sees it, and each one shows it only by its own next start.
      const isUnseen =
        isStart(entry) && last?.partings.every((one) => isStart(one.entry) && one.reunion === null) === true;
      if (last !== undefined && (timeMs - last.timeMs <= SAME_MOMENT_MS || isUnseen)) last.partings.push(pair.parting);
      else splits.push({ timeMs, partings: [pair.parting] });
    }
    if (!('members' in event)) continue;
    for (const other of event.members) {
      const pair = pairOf(event.node, other);
      if (pair.parting !== null && isStillStopping(pair.parting, event)) continue;
      if (pair.parting !== null) pair.parting.reunion = event;
      pair.parting = null;
      pair.together = event;
    }
  }
  return {
    views: Map.groupBy(
      events.filter((event) => 'members' in event),
      ({ node }) => node,
    ),
    splits,
  };
}

export const reunionMs = ({ reunion }: Parting): number => reunion?.timeMs ?? Infinity;

/** The entries of all nodes on one clock, to be searched by kind, node and time. */
import type { Entry } from '../log-file.ts';
import type { Mark, Peer, SignKind } from '../signs/sign.ts';
import { byTime, firstFrom, inOrder, joinByTime, lastBefore, placeIn, sortedTimes, within } from './by-time.ts';
import { Coverage } from './coverage.ts';
import type { NodeTracks, Roster } from './roster.ts';

export interface NodeLog {
  readonly entries: readonly Entry[];
  readonly activity: readonly number[];
  readonly lines: number;
  readonly isStale: boolean;
  readonly isRead: boolean;
  /** Its times have a year and a zone. */
  readonly isExact: boolean;
  readonly marks: ReadonlySet<Mark>;
}

/** Corosync begins with a ring that only it has joined. That shows a start whose own line was filtered out. */
function withUnloggedStarts(entries: Entry[]): Entry[] {
  let startMs = -Infinity;
  const starts: Entry[] = [];
  entries.forEach((entry, at) => {
    const { sign } = entry;
    if (sign.kind === 'start' && sign.daemon === 'engine') startMs = entry.timeMs;
    if (sign.kind !== 'ring' || sign.joined.length !== 1 || sign.left.length > 0) return;
    const { timeMs } = entry;
    if (timeMs - startMs < 30_000) return;
    const list = entries.slice(at + 1, at + 4).find((one) => one.sign.kind === 'members')?.sign;
    const isAlone =
      list?.kind === 'members' &&
      list.of === 'quorum' &&
      list.members.length === 1 &&
      list.members[0] === sign.joined[0];
    if (isAlone) starts.push({ ...entry, timeMs: timeMs - 1, sign: { kind: 'start', daemon: 'engine' } });
  });
  return starts.length === 0 ? entries : [...entries, ...starts].sort(byTime);
}

/** The journal and a program's own file have the same lines. */
function merged({ name, tracks }: NodeTracks): Entry[] {
  const lists: Entry[][] = [];
  const boots =
    tracks.length === 1
      ? []
      : joinByTime(tracks.map(({ entries }) => entries.filter(({ sign }) => sign.kind === 'boot')));
  for (const { entries, activity } of tracks) {
    const times = boots.length === 0 ? [] : sortedTimes(activity);
    // The journal of one unit marks a boot only at that unit's next line, and another file may have the boot itself.
    const isLateMark = (entry: Entry): boolean => {
      if (entry.sign.kind !== 'boot' || entry.program !== 'journal') return false;
      const lastMs = times[placeIn(times, entry.timeMs - 500) - 1] ?? Infinity;
      return (lastBefore(boots, entry.timeMs)?.timeMs ?? -Infinity) > lastMs + 500;
    };
    const isKnown = ({ text, timeMs }: Entry): boolean =>
      lists.some((list) => within(list, timeMs - 1_100, timeMs + 1_100).some((other) => other.text === text));
    lists.push(
      inOrder(tracks.length === 1 ? entries.slice() : entries.filter((entry) => !isKnown(entry) && !isLateMark(entry))),
    );
  }
  const all = withUnloggedStarts(lists.length === 1 ? (lists[0] ?? []) : joinByTime(lists));
  for (const entry of all) entry.node = name;
  return all;
}

/** All entries of one kind, oldest first. `times` has their times, for a binary search. `at` is the index that the last search found. */
interface KindList {
  readonly entries: Entry[];
  readonly times: number[];
  at: number;
}

function byKind(entries: readonly Entry[]): Map<SignKind, KindList> {
  const lists = new Map<SignKind, KindList>();
  for (const entry of entries) {
    const { kind } = entry.sign;
    const list = lists.getOrInsert(kind, { entries: [], times: [], at: 0 });
    list.entries.push(entry);
    list.times.push(entry.timeMs);
  }
  return lists;
}

const NONE: readonly never[] = [];

export class Timeline {
  readonly roster: Roster;
  readonly logs = new Map<string, NodeLog>();
  /** The time of the last line of all logs. */
  readonly endMs: number;
  readonly coverage: Coverage;
  /** The lines of some file lack this. */
  readonly lacks: 'date' | 'time' | null;
  readonly #programs: ReadonlySet<string>;
  #links: number | undefined;
  readonly #lists = new Map<string | null, Map<SignKind, KindList>>();

  constructor(roster: Roster, lacks: Timeline['lacks']) {
    this.roster = roster;
    this.lacks = lacks;
    for (const log of roster.logs) {
      const activity = sortedTimes(new Array<number>().concat(...log.tracks.map((track) => track.activity)));
      this.logs.set(log.name, {
        entries: merged(log),
        activity,
        isStale: log.isStale,
        isRead: log.isRead,
        isExact: log.tracks.every(({ isExact }) => isExact),
        marks: new Set(log.tracks.flatMap(({ marks }) => [...marks])),
        lines: log.tracks.reduce((sum, { lines }) => sum + lines, 0),
      });
    }
    for (const [name, { entries }] of this.logs) this.#lists.set(name, byKind(entries));
    this.#lists.set(null, byKind(joinByTime([...this.logs.values()].map(({ entries }) => entries))));
    this.endMs = Math.max(
      0,
      ...[...this.logs.values()].flatMap(({ entries, activity }) => [
        entries.at(-1)?.timeMs ?? 0,
        activity.at(-1) ?? 0,
      ]),
    );
    this.coverage = new Coverage(roster.logs);
    this.#programs = new Set(roster.logs.flatMap(({ tracks }) => tracks.flatMap(({ programs }) => [...programs])));
  }

  /** Whether any log has lines of one of these programs. */
  hasProgram(...names: readonly string[]): boolean {
    return names.some((name) => this.#programs.has(name));
  }

  hasMark(mark: Mark): boolean {
    return [...this.logs.values()].some(({ marks }) => marks.has(mark));
  }

  /** The number of the cluster's links, as far as corosync.conf or the logs show it. */
  get links(): number {
    const seen = (): number => {
      const links = new Set(this.all('faulty-ring').map(({ sign }) => sign.link));
      for (const { sign } of this.all('link')) links.add(sign.link);
      return links.size;
    };
    return (this.#links ??= Math.max(this.roster.links, seen(), this.all('faulty-ring').length > 0 ? 2 : 0));
  }

  nameOf(peer: Peer): string {
    return this.roster.nameOf(peer);
  }

  /** Oldest first. `node` is null for all nodes. */
  all<Kind extends SignKind>(kind: Kind, node: string | null = null): readonly Entry<Kind>[] {
    return (this.#lists.get(node)?.get(kind)?.entries ?? NONE) as readonly Entry<Kind>[];
  }

  find<Kind extends SignKind>(kind: Kind, node: string | null, fromMs: number, toMs: number): readonly Entry<Kind>[] {
    const list = this.#lists.get(node)?.get(kind);
    if (list === undefined) return NONE;
    const { entries, times, at } = list;
    // The rules often ask about the same time again, so the index of the last search is tried first.
    const isSame =
      (at === 0 || (times[at - 1] as number) < fromMs) && (at === times.length || (times[at] as number) >= fromMs);
    const from = (list.at = isSame ? at : placeIn(times, fromMs));
    let to = from;
    while (to < times.length && (times[to] as number) < toMs + 0.01) to += 1;
    return to === from ? NONE : (entries.slice(from, to) as Entry<Kind>[]);
  }

  /** The first entry from that time on that fits. Unlike `find`, it does not copy the rest of the log. */
  next<Kind extends SignKind>(
    kind: Kind,
    node: string | null,
    fromMs: number,
    fits: (entry: Entry<Kind>) => boolean = () => true,
  ): Entry<Kind> | undefined {
    return firstFrom(this.all(kind, node), fromMs, fits);
  }

  /** The node's entries of several kinds, oldest first. */
  findAny<Kind extends SignKind>(
    kinds: readonly Kind[],
    node: string | null,
    fromMs: number,
    toMs: number,
  ): Entry<Kind>[] {
    const found: Entry<Kind>[] = [];
    for (const kind of kinds) for (const entry of this.find(kind, node, fromMs, toMs)) found.push(entry);
    return inOrder(found);
  }

  /** When any program of the node has logged last before that time. */
  lastLineMs(node: string, beforeMs: number): number | null {
    const activity = this.logs.get(node)?.activity ?? [];
    return activity[placeIn(activity, beforeMs) - 1] ?? null;
  }

  /** The word for the program that runs the node's ring at that time. */
  engineOf(node: string, timeMs: number): 'Corosync' | 'engine' {
    const ring =
      lastBefore(this.all('ring', node), timeMs) ?? lastBefore(this.all('ring'), timeMs + 5_000) ?? this.all('ring')[0];
    return ring?.program === 'engine' ? 'engine' : 'Corosync';
  }
}

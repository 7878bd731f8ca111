/** Reads one log as a stream. It keeps only the lines that mean something, and one line for each flood of like ones. */
import { counted } from '../counted.ts';
import { EVENT_LOG, LineParser, type LogLine } from './lines/parse-lines.ts';
import { copyOf, LineSplitter } from './lines/split-lines.ts';
import type { Stamps } from './lines/stamps.ts';
import { MAX_TEXT, signReader, type Meaning } from './signs/read-sign.ts';
import { peersIn, type Mark, type Peer, type Sign, type SignKind, type SignOf } from './signs/sign.ts';
import { OwnLogins } from './unusual/own-logins.ts';
import { Samples, type KeptLine } from './unusual/samples.ts';

interface Flood {
  count: number;
  lastMs: number;
  /** How many different messages were asked for first. */
  heads: number;
  /** One message was asked for again and again. */
  isStuck: boolean;
}

/** A line with a sign. */
export interface Entry<Kind extends SignKind = SignKind> extends KeptLine {
  sign: SignOf<Kind>;
  flood: Flood | null;
}

/** The lines of one host in one file, in the order in which they were written. */
export class Track {
  readonly file: string;
  readonly host: string;
  /** Its times have a year and a zone. */
  isExact: boolean;
  readonly isPrecise: boolean;
  entries: Entry[] = [];
  readonly samples = new Samples();
  /** Times at which any program has logged. */
  activity: number[] = [];
  lines = 0;
  readonly marks = new Set<Mark>();
  /** The nodes that its entries name. */
  readonly peers = new Set<Peer>();
  /** The addresses that it has logged as its own. */
  readonly addresses = new Set<string>();
  /** The names of the programs that have lines. */
  readonly programs = new Set<string>();

  constructor(file: string, host: string, { isExact, isPrecise }: Stamps) {
    this.file = file;
    this.host = host;
    this.isExact = isExact;
    this.isPrecise = isPrecise;
  }
}

class OpenTrack extends Track {
  lastMs = NaN;
  lastActivityMs = NaN;
  /** Steps of the time forward, less those back. */
  direction = 0;
  pmxcfsPid = '';
  corosyncPid = '';
  /** The time of the last start of corosync.service. It is -Infinity while the unit is stopped, and NaN while its state is unknown. */
  unitStartMs = NaN;
  lastProgram = '';
  /** The program and process id of the last warning about the watchdog. */
  starving = '';
  /** Where Corosync logs its rings, the members of pmxcfs are needed only until they have shown the node's own id. */
  hasRings = false;
  knowsSelf = false;
  /** The peer and the number of each link whose last line says that it is down. */
  readonly linksDown = new Set<string>();
  readonly floods = new Map<string, Entry>();
  /** Boots and starts that lie between two lines, with the time of the line before. */
  readonly between = new Map<Entry, number>();
  head = { id: '', sinceMs: 0, count: 0 };
}

const FLOODING: ReadonlySet<SignKind> = new Set([
  'key',
  'disk',
  'orphan',
  'hung',
  'no-mtu',
  'no-ring',
  'no-engine',
  'trigger',
  'agent-error',
] as const);
const FLOOD_MS = 5_000;
/** Even a path that loses every second packet delivers a message in fewer tries. */
const STUCK = { count: 15, ms: 1_500 };
/** With the rules' own needs, so many entries take about 100 MB. */
const MAX_ENTRIES = 330_000;
const MAX_HOSTS = 200;
const MAX_PROGRAMS = 2_000;

const BOOT: Meaning = { sign: { kind: 'boot' }, program: 'journal', text: 'A new boot begins here.' };
const GAP: Meaning = { sign: { kind: 'gap' }, program: 'log', text: 'Lines are omitted here.' };
const NEW_PMXCFS: Meaning = {
  sign: { kind: 'start', daemon: 'pmxcfs' },
  program: 'pmxcfs',
  text: 'The process ID has changed.',
};

/** Where one kind of line floods a log, its older half goes, and early incidents stay. Null when no kind does. */
function withLessNoise(entries: readonly Entry[]): Entry[] | null {
  const isSpare = ({ sign, flood }: Entry): boolean =>
    sign.kind !== 'ring' && sign.kind !== 'members' && flood?.isStuck !== true;
  const counts = new Map<SignKind, number>();
  for (const entry of entries) if (isSpare(entry)) counts.set(entry.sign.kind, (counts.get(entry.sign.kind) ?? 0) + 1);
  const [kind, count] = [...counts].find(([, own]) => own > entries.length / 2) ?? [];
  if (count === undefined) return null;
  let seen = 0;
  return entries.filter((entry) => entry.sign.kind !== kind || !isSpare(entry) || (seen += 1) > count / 2);
}

/** `corosync -t` checks a file, and logs only this line. A daemon that stops has logged others under its process id before. */
const isFileCheck = ({ message }: LogLine): boolean => message.includes('Cluster Engine exiting normally');

const OF_COROSYNC_UNIT = /^(Starting|Started|Stopped) (?:corosync\.service|Corosync Cluster Engine)/;
/** systemd gives up the start of a unit after this time by default (TimeoutStartSec). */
const UNIT_START_MS = 90_000;

function noteUnitStart(track: OpenTrack, { message, timeMs }: LogLine): void {
  const verb = OF_COROSYNC_UNIT.exec(message)?.[1];
  if (verb !== undefined) track.unitStartMs = verb === 'Stopped' ? -Infinity : timeMs;
}

/**
 * `corosync -t` and a failed start of Corosync log the same configuration error. Returns true if the log shows that systemd was not
 * starting Corosync at that time, which means that the error came from `corosync -t`.
 */
const isFailedFileCheck = ({ direction, unitStartMs }: OpenTrack, { timeMs }: LogLine, sign?: Sign): boolean =>
  sign?.kind === 'bad-config' && direction > 0 && timeMs - unitStartMs > UNIT_START_MS;

export class LogFile {
  /** Its stem names the node where the lines name no host. */
  name: string;
  readonly parser: LineParser;
  /** How many of its entries were dropped, because it had more than it may keep. */
  #dropped = 0;
  /** The node has logged more than this file has. */
  isStale = false;
  /** It was read from the node just now, and has all lines of the cluster's programs and the system. */
  isRead = false;
  readonly #most: number;
  readonly #splitter: LineSplitter;
  readonly #meaningOf = signReader();
  readonly #ownLogins = new OwnLogins();
  readonly #tracks = new Map<string, OpenTrack>();
  readonly #keys = new WeakMap<Sign, string>();
  #isNewBoot = false;
  #isAfterGap = false;
  #lastTrack: Track | null = null;
  #part = '';
  #entries = 0;

  /** `writtenMs` gives the year to lines without one. `among`: the number of files that share the memory. */
  constructor(name: string, writtenMs: number, among = 1) {
    this.name = name;
    this.#most = MAX_ENTRIES / Math.min(Math.max(among, 3), 8);
    this.parser = new LineParser(writtenMs, {
      line: (line) => this.add(line),
      boot: () => (this.#isNewBoot = true),
      gap: () => (this.#isAfterGap = true),
      part: (part) => (this.#part = part),
      login: (user, address) => this.#ownLogins.add(user, address),
    });
    this.#splitter = new LineSplitter((line) => this.parser.read(line));
  }

  write(chunk: Uint8Array | string): void {
    this.#splitter.write(chunk);
  }

  /** Call this after the last chunk. */
  end(): this {
    this.#splitter.end();
    this.parser.end();
    for (const track of this.#tracks.values())
      track.samples.noteGap(null, track.lines + 1, this.#isNewBoot && track === this.#lastTrack ? 'boot' : 'silence');
    return this;
  }

  /** Why the file has text and no line that can be used. */
  get refusal(): 'monotonic' | 'no-log' | null {
    if (this.#tracks.size > 0) return null;
    return this.parser.monotonicLines > 0 ? 'monotonic' : this.parser.otherLines > 0 ? 'no-log' : null;
  }

  /** Says what was left out. Each text completes a sentence that begins with the file's name. */
  get losses(): string[] {
    const percent = Math.round((100 * this.#dropped) / (this.#dropped + this.#entries));
    const { longLines } = this.#splitter;
    return [
      ...(this.#dropped > 0
        ? [`has too many events: the first ${percent} % were skipped. Save a shorter time range.`]
        : []),
      ...(longLines > 0 ? [`has ${counted(longLines, 'line')} longer than 64 KiB. Such lines are truncated.`] : []),
    ];
  }

  /** The rules change the entries, so a file is explained once. */
  tracks(): Track[] {
    for (const track of this.#tracks.values()) {
      if (track.direction >= 0) continue;
      // `journalctl -r` prints the newest line first.
      for (const [entry, timeMs] of track.between) entry.timeMs = timeMs;
      for (const line of [...track.entries, ...track.samples.all()]) line.place *= -1;
      for (const gap of track.samples.gaps) Object.assign(gap, { last: gap.first, first: gap.last });
      for (const entry of track.entries) {
        if (entry.flood !== null) [entry.timeMs, entry.flood.lastMs] = [entry.flood.lastMs, entry.timeMs];
      }
      track.entries.reverse();
      track.activity.reverse();
      track.direction = 0;
    }
    return [...this.#tracks.values()];
  }

  add(line: LogLine): void {
    const track = this.#trackOf(line);
    if (track === null) return;
    const { timeMs, program, pid } = line;
    const meaning = this.#meaningOf(line);
    const isNewPmxcfs = program === 'pmxcfs' && pid !== track.pmxcfsPid && line.message[0] === '[';
    track.lines += 1;
    track.samples.noteGap(line, track.lines, this.#isNewBoot ? 'boot' : this.#isAfterGap ? 'omission' : 'silence');
    if (!this.#ownLogins.has(line)) track.samples.add(line, track.lines, meaning?.sign);
    this.#lastTrack = track;
    // The start of Corosync may be among the omitted lines.
    if (this.#isAfterGap || this.#isNewBoot) track.unitStartMs = NaN;
    if (this.#isAfterGap && track.lines > 1) this.#keep(track, (track.lastMs + timeMs) / 2, GAP);
    this.#isAfterGap = false;
    if (this.#isNewBoot && track.lines > 1) track.between.set(this.#keep(track, timeMs, BOOT), track.lastMs);
    else if (isNewPmxcfs && track.pmxcfsPid !== '' && !this.#hasJustStarted(track, timeMs, meaning?.sign))
      track.between.set(this.#keep(track, timeMs, NEW_PMXCFS), track.lastMs);
    if (isNewPmxcfs) track.pmxcfsPid = copyOf(pid);
    if (this.#isNewBoot || meaning?.sign.kind === 'boot') track.starving = '';
    this.#isNewBoot = false;
    if (track.lines > 1) track.direction += Math.sign(timeMs - track.lastMs);
    track.lastMs = timeMs;
    if (!(Math.abs(timeMs - track.lastActivityMs) < 500)) track.activity.push((track.lastActivityMs = timeMs));
    const name = meaning?.program ?? program;
    if (name !== track.lastProgram && !track.programs.has(name) && track.programs.size < MAX_PROGRAMS)
      track.programs.add(name);
    track.lastProgram = name;
    if (program === 'systemd') noteUnitStart(track, line);
    if (program === 'corosync' && pid !== track.corosyncPid) {
      if (isFileCheck(line) || isFailedFileCheck(track, line, meaning?.sign)) return;
      track.corosyncPid = pid;
    }
    if (meaning !== null) this.#take(track, line, meaning);
  }

  /** Older versions of pmxcfs log no start, so a new process id stands for it. It changes once more when pmxcfs forks. */
  #hasJustStarted({ entries }: OpenTrack, timeMs: number, sign: Sign | undefined): boolean {
    const isStart = (one: Sign): boolean => one.kind === 'start' && one.daemon === 'pmxcfs';
    const recent = entries.slice(-10).filter((entry) => Math.abs(entry.timeMs - timeMs) < 5_000);
    return (sign !== undefined && isStart(sign)) || recent.some((entry) => isStart(entry.sign));
  }

  #take(track: OpenTrack, { timeMs, program, pid, message }: LogLine, meaning: Meaning): void {
    const { sign } = meaning;
    const { entries } = track;
    switch (sign.kind) {
      case 'watchdog':
        track.starving = `${program} ${pid}`;
        break;
      case 'fed':
        // A new process logs the same after a reset.
        if (track.starving !== `${program} ${pid}` || pid === '') return;
        break;
      case 'link': {
        const path = `${sign.peer} ${sign.link}`;
        if (!sign.isUp) track.linksDown.add(path);
        else if (!track.linksDown.delete(path) && sign.isEcho === true) return;
        break;
      }
      case 'mark':
        return void track.marks.add(sign.mark);
      case 'ring': {
        track.hasRings = true;
        // The ring repeats who has left.
        const last = entries.at(-1)?.sign;
        if (last?.kind === 'left' && last.how === 'untold') entries.pop();
        break;
      }
      case 'sync':
        if (sign.isOver && this.#forgetSync(track, timeMs)) return;
        break;
      case 'second-copy': {
        const at = entries.findLastIndex((one) => one.sign.kind === 'start' && one.sign.daemon === sign.daemon);
        if (at >= 0 && timeMs - (entries[at]?.timeMs ?? 0) < 15_000) entries.splice(at, 1);
        track.pmxcfsPid = '';
        return;
      }
      case 'members': {
        if (sign.of !== 'files') break;
        if (track.hasRings && track.knowsSelf) return;
        // pmxcfs lists each member with its process id, and so gives its own node id away.
        const own = [...message.matchAll(/(\d+)\/(\d+)/g)].filter((member) => member[2] === pid);
        const self = own.length === 1 ? { self: Number(own[0]?.[1]) } : {};
        track.knowsSelf ||= own.length === 1;
        return void this.#keep(track, timeMs, { ...meaning, sign: { ...sign, ...self } });
      }
      case 'retransmit':
        return this.#retransmit(track, timeMs, meaning, sign.head);
      default:
        if (FLOODING.has(sign.kind) || (sign.kind === 'writes' && !sign.work))
          return void this.#flood(track, timeMs, meaning, this.#keyOf(sign));
    }
    this.#keep(track, timeMs, meaning);
  }

  /** pmxcfs compares its data after each new ring. That is of interest only when it takes long. */
  #forgetSync({ entries }: OpenTrack, timeMs: number): boolean {
    const recent = entries.slice(-12).filter((entry) => Math.abs(timeMs - entry.timeMs) < 5_000);
    const begin = recent.findLast(({ sign }) => sign.kind === 'sync' && !sign.isOver);
    if (begin === undefined || !recent.some(({ sign }) => sign.kind === 'ring')) return false;
    entries.splice(entries.lastIndexOf(begin), 1);
    return true;
  }

  /** Lines with equal signs are one flood, also where their texts differ. */
  #keyOf(sign: Sign): string {
    let key = this.#keys.get(sign);
    if (key === undefined) this.#keys.set(sign, (key = JSON.stringify(sign)));
    return key;
  }

  #flood(track: OpenTrack, timeMs: number, meaning: Meaning, key: string): Flood {
    let entry = track.floods.get(key);
    if (entry === undefined || Math.abs(timeMs - entry.timeMs) > FLOOD_MS) {
      if (track.floods.size > 1_000) track.floods.clear();
      track.floods.set(key, (entry = this.#keep(track, timeMs, meaning)));
    }
    const flood = (entry.flood ??= { count: 0, lastMs: timeMs, heads: 0, isStuck: false });
    flood.count += 1;
    flood.lastMs = timeMs;
    return flood;
  }

  #retransmit(track: OpenTrack, timeMs: number, meaning: Meaning, head: string): void {
    const flood = this.#flood(track, timeMs, meaning, 'retransmit');
    if (head !== track.head.id) {
      track.head = { id: head, sinceMs: timeMs, count: 0 };
      flood.heads += 1;
    }
    track.head.count += 1;
    flood.isStuck ||= track.head.count >= STUCK.count && Math.abs(timeMs - track.head.sinceMs) >= STUCK.ms;
  }

  #keep(track: OpenTrack, timeMs: number, { sign, program, text }: Meaning): Entry {
    if ((this.#entries += 1) > this.#most) this.#dropOldest();
    const entry: Entry = {
      timeMs,
      place: track.lines,
      node: '',
      sign,
      program,
      text: sign.kind === 'retransmit' ? copyOf(text.slice(0, MAX_TEXT).trimEnd()) : text,
      flood: null,
    };
    track.entries.push(entry);
    for (const peer of peersIn(sign)) track.peers.add(peer);
    if (sign.kind === 'identity' && sign.address !== undefined) track.addresses.add(sign.address);
    return entry;
  }

  #dropOldest(): void {
    this.#dropped += this.#entries;
    this.#entries = 0;
    for (const track of this.#tracks.values()) {
      const quieter = withLessNoise(track.entries);
      track.entries = quieter ?? track.entries.slice(track.entries.length >> 2);
      if (quieter === null) {
        const firstMs = track.entries[0]?.timeMs ?? 0;
        track.activity = track.activity.filter((ms) => (track.direction < 0 ? ms <= firstMs : ms >= firstMs));
        track.lastActivityMs = track.activity.at(-1) ?? NaN;
      }
      this.#entries += track.entries.length;
    }
    this.#dropped -= this.#entries;
  }

  #trackOf({ host, program }: LogLine): OpenTrack | null {
    const key = program === EVENT_LOG ? ` ${this.#part}` : this.#part === '' ? host : `${this.#part} ${host}`;
    let track = this.#tracks.get(key);
    if (track !== undefined) return track;
    if (this.#tracks.size >= MAX_HOSTS) return null;
    track = new OpenTrack(this.name, copyOf(host), this.parser.stamps);
    this.#tracks.set(copyOf(key), track);
    return track;
  }
}

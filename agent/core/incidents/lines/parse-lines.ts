/** Reads lines as journalctl, syslog, Corosync, Pacemaker and the agent's event log write them. A file may mix the formats. */
import {
  fromCsv,
  isOmission,
  isProgram,
  LineJoiner,
  looseLine,
  unescaped,
  unquoted,
  withoutMarks,
} from './pasted-text.ts';
import { BYTES, loadBytes } from './split-lines.ts';
import { Stamps } from './stamps.ts';
import { natureOf } from '../unusual/natures.ts';

export interface LogLine {
  /** Milliseconds since 1970, by the clock of the node. */
  readonly timeMs: number;
  /** Empty where the format has none. */
  readonly host: string;
  readonly program: string;
  readonly pid: string;
  readonly message: string;
  /** Where the message begins in the shared buffer `BYTES` of split-lines.ts, or -1. The next line overwrites that buffer. */
  readonly byteAt: number;
}

export interface LineHandlers {
  line(line: LogLine): void;
  /** The next line is of another boot. */
  boot?(): void;
  /** The text says that lines were left out here. */
  gap?(): void;
  /** The next lines are of another file: see nodes/log-scripts.ts. */
  part?(name: string): void;
  /** Logins of this user from this address are those of the reader or of a node: see nodes/log-scripts.ts. */
  login?(user: string, address: string): void;
}

/** The program of the lines of the agent's own event log. */
export const EVENT_LOG = 'ringmaster';

const SYSLOG =
  /^(?:([^\s:[]+) +)?(?:[a-z0-9]+\.(?:debug|info|notice|warn|warning|err|crit|alert|emerg) )?([^\s:[]+) ?(?:\[(\d+)\])?: */;
const RFC_5424 = /^(\S+) (\S+) (\S+) \S+ (?:-|(?:\[(?:[^\]\\]|\\.)*\])+) */;
/** `[154] pve1 corosync notice  [TOTEM ] ...`, and Pacemaker 1.1 in the same file: `[154] pve1   crmd:   notice: ...`. */
const COROSYNC_FILE = /^\[(\d+)\] (\S+) +(?:corosync *(?:[a-z]+ *)?(?=\[)|([\w-]+): *)/;
const PACEMAKER_FILE = /^(\S+) (\S+) *\[(\d+)\] \([^)]*\)\s*/;
/** People replace host names by words with blanks, and leave out the colon. */
const EDITED = /^(?:\[[^\]]*\] +|<[^>]*> +|([^\s:[]+(?: +[^\s:[]+)??) +)??([a-z][\w.-]*) *(?:\[(\d+)\]:?|:) +/;
/** The messages of these programs are recognised when the name in front of them was cut off. */
const UNNAMED = [
  ['corosync', /^(?:corosync +)?(?:[a-z]+ *)?(?=\[(?:TOTEM|KNET|QUORUM|VOTEQ|MAIN|CFG|CMAP|CPG|SERV|QB|SYNC|WD) *\])/],
  ['pmxcfs', /^(?=\[(?:dcdb|status|quorum|confdb|database|main)\] (?:notice|crit): )/],
  ['pve-ha-crm', /^(?=(?:node|service) '[^']+': state changed from |recover service '|fencing: acknowledged )/],
  ['pve-ha-lrm', /^(?=lost lock 'ha_|status change \w+ => |loop t\w+ too long|unable to (?:start|stop) service \w+:)/],
  ['watchdog-mux', /^(?=(?:client (?:\(PID \d+\) )?)?watchdog (?:expired - |is about))/],
  ['sbd', /^(?=(?:\w+: +){0,2}(?:inquisitor_child|servant_md|set_servant_health|do_exit): )/],
  ['systemd', /^(?=(?:corosync|pacemaker|pve-cluster)\.service: )/],
  [
    'corosync',
    /^(?=\S*corosync: \w+\.c:\d+: \w+: Assertion |A processor failed, forming|Retransmit List: |Token has not been received in |Corosync main process was not)/,
  ],
  [
    'pacemaker-controld',
    /^(?:\* )?(?=(?:\(?\w+\)?:? +){0,3}(?:Result of \w+ operation for |Peer \S+ was (?:not )?terminated |(?:Cluster n|N)ode \S+ (?:will be fenced|state is now )|We were allegedly |Requesting (?:peer )?fencing \(|Operation '?(?:reboot|off)'? (?:of|targeting) |Processing failed |Unexpected result \(|High CPU load detected: )|\S+_[a-z]+_\d+ on \S+ '[^']+' \(\d+\): call=)/,
  ],
  [
    'kernel',
    /^(?=(?:\S+ ){0,3}(?:Detected (?:Hardware|Tx) Unit Hang|NETDEV WATCHDOG: |NIC Link is |link status definitely |now running without any active|Out of memory: Kill|Kernel panic - not|BUG: soft lockup|INFO: task \S+ blocked))/,
  ],
] as const;
/** Corosync's options `fileline` and `function_name` put the place in its source between the tag and the message. */
const SOURCE_PLACE = /^(\[[A-Z]+ *\] )(?:\w+\.c:(?:\w+:)?\d+ |[a-z]+(?:_[a-z0-9]+){2,} (?=[A-Z]))+/;
/** dpkg.log has neither host nor program (dpkg(1), --log). */
const DPKG =
  /^(?:(?:install|upgrade|remove|purge|configure|trigproc|status [a-z-]+) \S+:\w+ \S|startup (?:archives|packages) )/;
const DMESG = /^\[\w{3} (\w{3} +\d\d?) (\d\d:\d\d:\d\d) (\d{4})\] /;
const TIME_OF_DAY = /^\[?(\d\d):(\d\d):(\d\d(?:\.\d+)?)\]? +/;
const SINCE_BOOT = /^\[ *(\d+\.\d+)[ \]]/;
const MOST_UNDATED = 5_000;
const MOST_PROGRAMS = 500;
const DAY_MS = 86_400_000;
const REPEATED = /^message repeated \d+ times: \[ *(.*)\]$/;
const FIELD = /^ *(__REALTIME_TIMESTAMP|_BOOT_ID|_HOSTNAME|SYSLOG_IDENTIFIER|_COMM|_PID|MESSAGE)=/;
const PRETTY_FIELD = /^\s+("\w+" ?: ".*"),?$/;

/** `journalctl -o with-unit` names the unit in place of the program. */
const UNITS = new Map([
  ['init.scope', 'systemd'],
  ['pve-cluster.service', 'pmxcfs'],
]);

type Fields = Record<string, unknown>;

type Writer = Pick<LogLine, 'host' | 'program'>;

/**
 * A cached header, which is the text of a line between its time and its first colon. `check` is a second hash, which detects
 * collisions. `back` counts the last characters of that text that already belong to the message.
 */
interface Header {
  readonly writer: Writer | null;
  readonly check: number;
  readonly back: number;
}

/** A line without a date. `ms` counts from midnight or from the boot. */
interface Undated {
  readonly rest: string;
  readonly clock: 'day' | 'boot' | null;
  readonly ms: number;
}

const COLON = 58;
const BRACKET = 91;

export class LineParser {
  readonly stamps: Stamps;
  /** Lines that count their time from the boot. They cannot be compared with those of other nodes. */
  monotonicLines = 0;
  /** Lines of a cluster's programs or the kernel that were passed over, because they have no date and other lines have one. */
  undatedLines = 0;
  /** Lines with text that no format fits. */
  otherLines = 0;
  /** Lines that were passed on. */
  logLines = 0;
  emptyLines = 0;
  readonly programs = new Set<string>();
  /** Set when no line has a date. Without a time of day too, the lines keep only their order. */
  lacks: 'date' | 'time' | null = null;
  /** Gets each line that is no line of a log. */
  onOther: (line: string) => void = () => undefined;
  readonly #to: LineHandlers;
  readonly #joiner = new LineJoiner((line) => this.#read(line));
  /** They count only in a text that has no line with a date. */
  #undated: Undated[] = [];
  /** The key is a hash of the header without its process id, because programs such as sshd have a new one every few lines. */
  readonly #headers = new Map<number, Header>();
  readonly #names = new Map<string, string>();
  /** A record of several lines: the formats export, verbose and json-pretty. */
  #record: Fields | null = null;
  #bootId: unknown;

  /** `latestMs`: when the file was written. */
  constructor(latestMs: number, handlers: LineHandlers) {
    this.stamps = new Stamps(latestMs);
    this.#to = handlers;
  }

  /** Some lines are passed on only by `end()`. */
  read(line: string): void {
    this.#joiner.add(line);
  }

  end(): void {
    this.#joiner.end();
    this.#endRecord();
    if (this.logLines === 0) this.#readUndated();
    else this.undatedLines = this.#undated.length;
    this.#undated = [];
  }

  #read(whole: string): void {
    if (whole === '' && this.#record === null) return void (this.emptyLines += 1);
    if (this.#record !== null && this.#addField(this.#record, whole)) return;
    if (whole[0] === '{') return this.#json(whole);
    const usual = this.stamps.read(whole);
    if (usual > 0 && this.#withKnownHeader(whole, usual)) return;
    const priority = whole[0] === '<' ? /^<\d{1,3}>(1 )?/.exec(whole) : null;
    const line = priority === null ? whole : whole.slice(priority[0].length);
    if (line[0] === '{' || line.startsWith('data: {')) return this.#json(line.slice(line.indexOf('{')));
    if (line.startsWith('-- ') && !isOmission(line)) return this.#remark(line);
    if (line.startsWith('__CURSOR=') || line.startsWith('__REALTIME_TIMESTAMP=')) {
      this.#endRecord();
      return void this.#addField((this.#record = {}), line);
    }
    const length = priority === null ? usual : this.stamps.read(line);
    if (length === 0) return this.#withoutStamp(line);
    const rest = line.slice(length);
    if (rest.startsWith('[s=')) this.#record = { __REALTIME_TIMESTAMP: this.stamps.timeMs * 1000 };
    else if (priority?.[1] === undefined) this.#text(rest);
    else {
      const [all = '', host = '', program = '', pid = ''] = RFC_5424.exec(rest) ?? [];
      this.#emit(host, program, pid, rest.slice(all.length));
    }
  }

  #withKnownHeader(line: string, at: number): boolean {
    // `at` counts characters. After a non-ASCII month such as "дек" it is no byte offset, so blanks replace the time in `BYTES`.
    if (BYTES[at - 1] !== 32 || BYTES[at] === 32) loadBytes(' '.repeat(at) + line.slice(at));
    let hash = 0;
    let check = 0;
    let end = at;
    let from = 0;
    let to = 0;
    for (let code = BYTES[at] ?? 0; code !== COLON; code = BYTES[(end += 1)] ?? 0) {
      if (((code - 1) & ~127) !== 0) return false;
      hash = (Math.imul(hash, 31) + code) | 0;
      check = Math.imul(check ^ code, 16_777_619);
      if (code !== BRACKET || from > 0) continue;
      for (from = to = end + 1; ((BYTES[to] ?? 0) ^ 48) < 10;) end = to++;
    }
    if (from === at + 1 || (from > 0 && from === to)) return false;
    const pid = line.slice(from, to);
    let header = this.#headers.get(hash);
    if (header?.check !== check) {
      if (this.#headers.size >= 4 * MOST_PROGRAMS) this.#headers.clear();
      this.#headers.set(hash, (header = this.#headerOf(line.slice(at, end + 1), pid, check)));
    }
    if (header.writer === null) return false;
    for (end += 1 - header.back; BYTES[end] === 32;) end += 1;
    this.#pass(header.writer, pid, line.slice(end), end < 200 ? end : -1);
    return true;
  }

  /** Parses a header for the cache. Its writer is null when the header alone is ambiguous, and such lines are parsed in full. */
  #headerOf(text: string, pid: string, check: number): Header {
    const [all = '', host = '', program = '', own = ''] = SYSLOG.exec(text) ?? PACEMAKER_FILE.exec(text) ?? [];
    // The line of dpkg about the package systemd begins like a host and a program.
    const isDpkg = DPKG.test(`${text.replace(/:.*/, '')}:all 1`);
    const isSure = !isDpkg && all !== '' && own === pid && (pid !== '' || isProgram(program));
    return { writer: isSure ? this.#writerOf(host, program) : null, check, back: text.length - all.length };
  }

  #withoutStamp(whole: string): void {
    const line = fromCsv(whole) ?? whole;
    const length = line === whole ? 0 : this.stamps.read(line);
    if (length > 0) return this.#text(line.slice(length));
    if (line.includes('\\[')) return this.#read(unescaped(line).replaceAll('\\[', '['));
    const unmarked = withoutMarks(line, (rest) => this.stamps.read(rest) > 0);
    if (unmarked !== null) return this.#read(unmarked.replace(/(?:`+|\[\/code\])$/i, ''));
    const plain = unquoted(line);
    if (plain.startsWith('{"')) return this.#json(plain);
    const dmesg = DMESG.exec(plain);
    if (plain === '') this.emptyLines += 1;
    else if (isOmission(line)) this.#to.gap?.();
    else if (/^-- (?:Boot|Reboot) /.test(plain)) this.#remark(plain);
    else if (dmesg !== null && this.stamps.read(`${dmesg[1]} ${dmesg[3]} ${dmesg[2]} `) > 0)
      this.#emit('', 'kernel', '', plain.slice(dmesg[0].length));
    else this.#withoutFormat(line, plain);
  }

  #withoutFormat(line: string, plain: string): void {
    const keep = (rest: string, clock: Undated['clock'], ms: number): void => {
      if (this.#undated.length < MOST_UNDATED) this.#undated.push({ rest: rest.slice(0, 600), clock, ms });
    };
    const [uptime, seconds] = SINCE_BOOT.exec(plain) ?? [];
    if (uptime !== undefined) {
      this.monotonicLines += 1;
      const message = plain.slice(uptime.length).trim();
      // journalctl's short-monotonic has a host and a program here, and dmesg has only the message.
      const isError = !/^\S+ \S+\[\d+\]: /.test(message) && natureOf('kernel', message) === 'severe';
      if ((isError || unnamed(message)?.program === 'kernel') && looseLine(message) === null)
        keep(`kernel: ${message}`, 'boot', Number(seconds) * 1000);
      return;
    }
    const loose = looseLine(plain);
    if (loose !== null && this.stamps.read(`${loose.time} `) > 0) return this.#text(loose.rest);
    this.otherLines += 1;
    this.onOther(line);
    const [clock = '', hours, minutes, rest] = TIME_OF_DAY.exec(loose === null ? plain : `${loose.time} `) ?? [];
    const text = loose?.rest ?? plain.slice(clock.length).replace(/^(?:[-*] +)?`([^`]+)`.*/, '$1');
    // Prose with a colon looks like "program: message". So the line of an unknown program counts only with a process id.
    if (loose !== null || /^(?:\S+ )?[\w-]+ *\[\d+\]:? /.test(text) || unnamed(text) !== null)
      keep(text, clock === '' ? null : 'day', ((Number(hours) * 60 + Number(minutes)) * 60 + Number(rest)) * 1000);
  }

  /** The lines are put on the day of the file. Those without a time of day begin at its time, and keep their order. */
  #readUndated(): void {
    const { latestMs } = this.stamps;
    const hasClock = this.#undated.some(({ clock }) => clock === 'day');
    const lines = this.#undated.filter(({ clock }) => !hasClock || clock === 'day');
    const firstMs = Math.floor(latestMs / 1000) * 1000;
    const bootMs = firstMs - (lines.find(({ clock }) => clock === 'boot')?.ms ?? 0);
    let dayMs = new Date(latestMs).setHours(0, 0, 0, 0);
    let timeMs = hasClock ? dayMs : firstMs;
    const others = this.otherLines;
    for (const { rest, clock, ms } of lines) {
      if (hasClock && dayMs + ms < timeMs - DAY_MS / 2) dayMs += DAY_MS;
      timeMs = hasClock ? dayMs + ms : Math.max(timeMs + 1, clock === 'boot' ? bootMs + ms : 0);
      this.stamps.set(timeMs);
      this.stamps.isExact = this.stamps.isPrecise = false;
      this.#text(rest);
    }
    this.otherLines = others;
    if (this.logLines === 0) return;
    this.lacks = hasClock ? 'date' : 'time';
    this.undatedLines = this.#undated.length - lines.length;
  }

  #endRecord(): void {
    const record = this.#record;
    this.#record = null;
    if (record !== null) this.#fields((name) => record[name]);
  }

  /** False when the line begins something new. */
  #addField(record: Fields, line: string): boolean {
    const field = FIELD.exec(line);
    if (field !== null) record[field[1] ?? ''] = line.slice(field[0].length);
    else if (line === '' || line === '}') this.#endRecord();
    else if (PRETTY_FIELD.test(line)) Object.assign(record, parsed(`{${PRETTY_FIELD.exec(line)?.[1] ?? ''}}`));
    else if (line.startsWith('-- ') || line.includes(' [s=')) {
      this.#endRecord();
      return false;
    }
    return true;
  }

  #text(rest: string): void {
    const own = rest[0] === '[' ? COROSYNC_FILE.exec(rest) : null;
    if (own !== null) return this.#emit(own[2] ?? '', own[3] ?? 'corosync', own[1] ?? '', rest.slice(own[0].length));
    if (DPKG.test(rest)) return this.#emit('', 'dpkg', '', rest);
    const usual = SYSLOG.exec(rest) ?? PACEMAKER_FILE.exec(rest);
    // A message of the kernel or of Pacemaker may begin like a program, with a word and a colon.
    const bare = usual?.[3] === undefined && !isProgram(usual?.[2] ?? '') ? unnamed(rest) : null;
    if (bare !== null) return this.#emit('', bare.program, '', bare.message);
    if (usual === null && rest.includes('\\[')) return this.#text(unescaped(rest).replaceAll('\\[', '['));
    const match = usual ?? EDITED.exec(rest);
    if (match === null) {
      const loose = looseLine(rest)?.rest;
      if (loose === undefined || loose === rest) this.otherLines += 1;
      else this.#text(loose);
      return;
    }
    const host = usual === null ? match[1]?.replaceAll(' ', '') : match[1];
    this.#emit(host ?? '', match[2] ?? '', match[3] ?? '', rest.slice(match[0].length));
  }

  #remark(line: string): void {
    if (/^-- (?:Reboot|Boot [0-9a-f-]+) --/.test(line)) return this.#to.boot?.();
    const [, what, value = ''] = /^-- (File|Zone) (\S+) --/.exec(line) ?? [];
    if (what === 'Zone') this.stamps.zone = value;
    if (what === 'File') {
      this.stamps.set(NaN);
      this.#to.part?.(value);
    }
    const [, user, address = ''] = /^-- Login (\S+) (\S+) --/.exec(line) ?? [];
    if (user !== undefined) this.#to.login?.(user, address);
    const lastDay = /^-- (?:Logs|Journal) begins? at .* ends? at \S+ (\d{4}-\d\d-\d\d)/.exec(line)?.[1];
    if (lastDay !== undefined) this.stamps.latestMs = Date.parse(lastDay);
  }

  #json(line: string): void {
    if (line === '{') return void (this.#record = {});
    const isOfJournal = line.length > 400 && line.endsWith('}') && line.includes('REALTIME_TIMESTAMP":"');
    if (isOfJournal) return this.#fields((name) => fieldIn(line, name));
    const record = parsed(line);
    if (typeof record['startedMs'] === 'number') return this.#task(record);
    const { timeMs, source, severity, message } = record;
    if (typeof timeMs !== 'number' || typeof message !== 'string') return this.#fields((name) => record[name]);
    if (!isTime(timeMs)) return;
    this.stamps.set(timeMs);
    this.#emit('', EVENT_LOG, '', `${String(source)}: ${String(severity)}: ${message}`);
  }

  /** A line of the agent's task log. Each task has one when it begins, and one when it has ended. */
  #task({ title, startedMs, endedMs }: Fields): void {
    const timeMs = Number(endedMs ?? startedMs);
    if (!isTime(timeMs)) return;
    this.stamps.set(timeMs);
    this.#emit('', EVENT_LOG, '', `cluster: info: task ${endedMs === null ? 'begins' : 'has ended'}: ${String(title)}`);
  }

  #fields(valueOf: (name: string) => unknown): void {
    const text = (name: string): string => {
      const value = valueOf(name);
      // journalctl writes a value with control characters as a list of bytes.
      if (Array.isArray(value)) return new TextDecoder().decode(Uint8Array.from(value, Number));
      return typeof value === 'string' ? value : '';
    };
    const timeMs = Number(valueOf('__REALTIME_TIMESTAMP')) / 1000;
    if (!isTime(timeMs)) return void (this.otherLines += 1);
    const bootId = valueOf('_BOOT_ID') ?? this.#bootId;
    if (this.#bootId !== undefined && bootId !== this.#bootId) this.#to.boot?.();
    this.#bootId = bootId;
    this.stamps.set(timeMs);
    this.#emit(
      text('_HOSTNAME'),
      text('SYSLOG_IDENTIFIER') || text('_COMM'),
      text('_PID'),
      text('MESSAGE').trimStart(),
    );
  }

  #writerOf(host: string, path: string): Writer {
    const name = path.slice(path.lastIndexOf('/') + 1);
    const program = this.#shared(name.includes('.') ? (UNITS.get(name) ?? name.replace(/\.service$/, '')) : name);
    if (this.programs.size < MOST_PROGRAMS) this.programs.add(program);
    return { host: this.#shared(host), program };
  }

  /** V8 compares the keys of objects by their address, and other strings by their characters. These are compared for each line. */
  #shared(name: string): string {
    let shared = this.#names.get(name);
    if (shared === undefined) {
      [shared = name] = Object.keys({ [name]: true });
      if (this.#names.size < MOST_PROGRAMS) this.#names.set(shared, shared);
    }
    return shared;
  }

  #emit(host: string, name: string, pid: string, text: string): void {
    this.#pass(this.#writerOf(host, name), pid, text);
  }

  #pass({ host, program }: Writer, pid: string, text: string, at = -1): void {
    let message = text[0] === 'm' ? (REPEATED.exec(text)?.[1] ?? text) : text;
    // The tag has nine characters with its blank, and few messages begin in lower case.
    if (program === 'corosync' && message.charCodeAt(9) > 96 && (message.includes('_') || message.includes('.c:')))
      message = message.replace(SOURCE_PLACE, '$1');
    this.logLines += 1;
    this.#to.line({ timeMs: this.stamps.timeMs, host, program, pid, message, byteAt: message === text ? at : -1 });
  }
}

function unnamed(text: string): { program: string; message: string } | null {
  for (const [program, pattern] of UNNAMED) {
    const front = pattern.exec(text)?.[0];
    if (front !== undefined) return { program, message: text.slice(front.length) };
  }
  return null;
}

const isTime = (ms: number): boolean => ms >= 0 && ms < 1e14;

/** No fields for a line that is cut. */
function parsed(line: string): Fields {
  try {
    return JSON.parse(line) as Fields;
  } catch {
    return {};
  }
}

/**
 * Caches each JSON key in two parts, such as `"_` and `PID":`. `fieldIn` searches for the second part. A search for the whole key is
 * several times slower, because `indexOf` would stop at every quote of the line.
 */
const JSON_KEYS = new Map<string, readonly [front: string, rest: string]>();

/** A record of the journal has some thirty fields, and parsing all of them would take most of the time. */
function fieldIn(line: string, name: string): unknown {
  let key = JSON_KEYS.get(name);
  if (key === undefined) JSON_KEYS.set(name, (key = [`"${/^_*/.exec(name)?.[0]}`, `${name.replace(/^_+/, '')}":`]));
  const [front, rest] = key;
  let at = line.indexOf(rest);
  while (at >= 0 && line.slice(at - front.length, at) !== front) at = line.indexOf(rest, at + 1);
  if (at < 0) return undefined;
  const from = at + rest.length + 1;
  const value = line.slice(from, line.indexOf('"', from));
  return line[from - 1] === '"' && !value.includes('\\') ? value : parsed(line)[name];
}

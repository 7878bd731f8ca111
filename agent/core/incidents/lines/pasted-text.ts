/** Undoes what mails, forums, editors and grep do to the lines of a log: marks in front of them, and line breaks inside them. */

const CLOCK = /\d\d:\d\d:\d\d|\d{9}\.\d/;
const MARK = new RegExp(
  [
    // Indentation, quotes, bullets, comments, and the marks of a diff.
    /^(?:[\s>|#*+`"•│-]|&gt;|\[code\])+/i,
    // `grep -n`, `cat -n` and numbered lists.
    /^\d{1,9}(?:[.):]?\s+|[:-](?=\d{4}-\d\d-\d\d|\p{L}))/u,
    // The file of a line of context in `grep -C`.
    /^[^\s:]+?-(?=[A-Z][a-z]{2} +\d|\d{4}-\d\d-\d\d[T ])/,
    // The file of grep, the host of pdsh, and the service of `docker compose logs`.
    /^(?!\d\d:)[^\s:[]+(?::| +\|)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'iu',
);
const MOST_MARKS = 6;

/** Takes one mark after the other from the front of a line until `isLog` accepts the rest. Null when it never does. */
export function withoutMarks(line: string, isLog: (rest: string) => boolean): string | null {
  if (!CLOCK.test(line)) return null;
  let rest = line;
  for (let count = 0; count < MOST_MARKS; count += 1) {
    const mark = MARK.exec(rest)?.[0];
    if (mark === undefined) return null;
    rest = rest.slice(mark.length);
    if (isLog(rest)) return rest;
  }
  return null;
}

/** Markdown escapes brackets. Its converters also put brackets of their own around coloured text, and those are not escaped. */
export const unescaped = (line: string): string => line.replace(/(\[[A-Za-z]+ *\])|\\+([^\w\s\\])|[[\]]/g, '$1$2');

const PROGRAM = new RegExp(
  '(?<![\\w.-])(corosync(?:-q\\w+)?|pmxcfs|pve-ha-(?:lrm|crm)|watchdog-mux|pacemaker(?:d|-[a-z]+)|crmd|pengine|lrmd|attrd|cib|stonith-ng|stonithd|sbd|kernel|systemd)' +
    '(?: *\\[(\\d+|[^\\]A-Z]{0,8}|<?PID>?)\\]:? +|: +| *(?:[a-z]+ *)?(?=\\[[A-Z]+ *\\]))',
);
export const isProgram = (name: string): boolean => PROGRAM.exec(`${name}: `)?.[1] === name;

const DATE_AND_TIME =
  /(?:\d{4}[-/]\d\d[-/]\d\d[T ]|\p{L}{3} +\d\d? (?:\d{4} )?)?(?<!\d)\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?/gu;

interface LooseLine {
  /** The time with or without a date, or empty. */
  readonly time: string;
  /** The rest in the form of syslog. */
  readonly rest: string;
}

/** Reads a log line that has other text in front, as in a table. It finds the program's name, and the time and host before it. */
export function looseLine(line: string): LooseLine | null {
  const match = PROGRAM.exec(line.slice(0, 200));
  if (match === null) return null;
  const [all, program = '', pid = ''] = match;
  const front = line.slice(0, match.index);
  const time = [...front.matchAll(DATE_AND_TIME)].at(-1);
  const words = front
    .slice(time === undefined ? 0 : time.index + time[0].length)
    .replace(/<[^>]*>|\[[^\]]*\]|\S+>/g, '')
    .match(/[A-Za-z\d][\w.-]*/g);
  const host = words?.length === 1 ? `${words[0]} ` : '';
  const message = line.slice(match.index + all.length).replace(front.includes('`') ? /`.*/ : /[\s*|]+$/, '');
  return {
    time: time?.[0].replaceAll('/', '-') ?? '',
    rest: `${host}${program}${/^\d+$/.test(pid) ? `[${pid}]` : ''}: ${message}`,
  };
}

const FIELD = /[,;](?:"[^"]*(?:""[^"]*)*"|[^,;]*)/g;
const LEVEL = /^(?:daemon|kern|user|auth\w*|local\d|debug|info\w*|notice|warn\w*|err\w*|crit\w*|alert|emerg)$/i;

/** `field` begins with its separator. */
function valueOf(field: string): string {
  if (field[1] !== '"' || !field.endsWith('"')) return field.slice(1);
  const text = field.slice(2, -1);
  return text.includes('"') ? text.replaceAll('""', '"').replace(/^"(.*)"$/, '$1') : text;
}

/** Rewrites a row of a CSV in the form of syslog. Log servers order the columns in many ways, and most put the host before the program. */
export function fromCsv(line: string): string | null {
  if (!/^(?:"[^"]{1,40}"|[\w .:+/-]{1,40})[,;]\S/.test(line)) return null;
  const fields = (`,${line.slice(0, 2_000)}`.match(FIELD) ?? []).map(valueOf);
  const time = fields.find((field) => field.length < 40 && /\d:\d\d:\d\d/.test(field));
  const at = fields.findIndex((field) => field !== time && field.includes(' '));
  const names = fields.filter((field) => /^[a-z][\w.[\]-]*$/i.test(field) && !LEVEL.test(field));
  const program = names.find((name) => isProgram(name) || name.endsWith(']')) ?? names[1];
  const host = names.find((name) => name !== program);
  if (time === undefined || host === undefined || at < 0) return null;
  const text = line.includes('"') ? (fields[at] ?? '') : fields.slice(at).join(',');
  const message = text.startsWith(`${host} `) ? text.slice(host.length + 1) : text;
  const stamp = / [AP]M$/.test(time) ? new Date(`${time} UTC`).toJSON()?.slice(0, -1) : time;
  return `${stamp} ${host} ${program === undefined || message.startsWith(program) ? '' : `${program}: `}${message}`;
}

export const unquoted = (line: string): string => line.replace(/^(?:\s*>)*\s*/, '');

/** The poster has left lines out here. grep writes `--`. */
export const isOmission = (line: string): boolean =>
  /^[\s>#]*(?:--|[[(<]?(?:(?:\. ?){3,}|…|-* ?(?:snip(?:ped)?|cut|truncated|omitted) ?-*)[\])>]?)\s*$/i.test(line);

/** Mail programs wrap at 72 to 78 columns, and few terminals have more than 250. */
const WIDTHS = { least: 50, most: 250 };
const SAMPLE_LINES = 300;
const BEGINS = /\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:[Z+\s\]-]|$)|^\W*\d{9,10}\.\d{3}/;
/** The time of a line stands near its front. A message may name another one. */
const begins = (line: string): boolean => BEGINS.test(line.slice(0, 64));
const mayContinue = (line: string): boolean =>
  !begins(line) && !isOmission(line) && !/^[\s>]*(?:$|-- |\{"|```|\S*@\S*(?: \S+)?[#$] |[#$] )|^\s{12}/.test(line);

interface Wrapping {
  readonly width: number;
  /** A terminal breaks a line at its last column, also inside a word. */
  readonly isHard: boolean;
}

const wouldNotFit = (line: string, next: string, width: number): boolean =>
  line.trimEnd().length + 1 + (/^\S*/.exec(unquoted(next))?.[0].length ?? 0) > width;

/** A text is wrapped when many of its log lines are followed by a word for which they had no room. */
function wrappingOf(lines: readonly string[]): Wrapping | null {
  const firsts = lines.flatMap((line, at) => (begins(line) ? { line, next: lines[at + 1] ?? '' } : []));
  const followed = firsts.filter(({ next }) => mayContinue(next));
  const width = Math.max(...firsts.map(({ line }) => line.trimEnd().length));
  if (followed.length === 0 || width < WIDTHS.least || width > WIDTHS.most) return null;
  const broken = followed.filter(({ line, next }) => next.length <= width + 8 && wouldNotFit(line, next, width));
  // One sentence under the longest line proves nothing, unless the text is as narrow as a mail.
  if (broken.length < followed.length * 0.7 || (width > 80 && broken.length < 2)) return null;
  const full = broken.filter(({ line }) => line.length === width);
  return {
    width,
    isHard: broken.length > 2 && full.length >= broken.length * 0.6 && (width >= 79 || width % 10 === 0),
  };
}

/** Joins wrapped lines. It holds the first lines back, because only several of them show whether the text is wrapped. */
export class LineJoiner {
  wrapping: Wrapping | null = null;
  readonly #onLine: (line: string) => void;
  #sample: string[] | null = [];
  #open: { text: string; last: string } | null = null;

  constructor(onLine: (line: string) => void) {
    this.#onLine = onLine;
  }

  add(line: string): void {
    if (this.#sample !== null) {
      if (this.#sample.length === 0 && (line.startsWith('{"') || !begins(line))) this.#onLine(line);
      else if (this.#sample.push(line) >= SAMPLE_LINES) this.#decide();
    } else if (this.wrapping === null) this.#onLine(line);
    else this.#join(line, this.wrapping);
  }

  end(): void {
    this.#decide();
    this.#close();
  }

  #decide(): void {
    const sample = this.#sample;
    if (sample === null) return;
    this.#sample = null;
    this.wrapping = wrappingOf(sample);
    for (const line of sample) this.add(line);
  }

  #join(line: string, { isHard, width }: Wrapping): void {
    const open = this.#open;
    if (open !== null && open.text.length < 4_000 && mayContinue(line)) {
      // A terminal drops the blanks at the end of a row that is copied.
      if (isHard ? open.last.length >= width - 3 : wouldNotFit(open.last, line, width)) {
        open.text = isHard
          ? open.text + ' '.repeat(Math.max(0, width - open.last.length)) + line
          : `${open.text.trimEnd()} ${unquoted(line)}`;
        open.last = line;
        return;
      }
    }
    this.#close();
    if (begins(line)) this.#open = { text: line, last: line };
    else this.#onLine(line);
  }

  #close(): void {
    if (this.#open !== null) this.#onLine(this.#open.text);
    this.#open = null;
  }
}

/** Reads the time at the start of a line, in the forms of journalctl(1), RFC 3164 and RFC 5424. */
import { BYTES, loadBytes } from './split-lines.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** journalctl's `short` writes the month in the user's language. These are the beginnings of glibc's `abmon`, without accents. */
const MONTHS = [
  'jan ene gen sty led tam oca ian янв січ',
  'feb fev lut uno hel sub фев лют',
  'mar mrz mrt maa bre мар бер',
  'apr avr abr kwi dub huh nis апр кві',
  'may mai mag mei maj kve tou мая май тра',
  'jun juin giu cze cen kes haz iun июн чер',
  'jul juil lug lip cec hei tem iul июл лип',
  'aug aou ago sie srp elo agu авг сер',
  'sep set wrz zar syy eyl sze сен вер',
  'oct okt ott out paz rij lok eki окт жов',
  'nov lis kas noi ноя лис',
  'dec dez dic des gru pro jou ara дек гру',
].map((names) => names.normalize('NFD').replace(/\p{M}/gu, '').split(' '));

/** Hours east of UTC. An abbreviation that is missing here, or has several meanings, counts as the reader's own zone. */
const ZONES = new Map(
  (
    'UTC 0,GMT 0,Z 0,WET 0,WEST 1,BST 1,CET 1,CEST 2,EET 2,SAST 2,EEST 3,MSK 3,HKT 8,AWST 8,JST 9,KST 9,AEST 10,AEDT 11,' +
    'NZST 12,NZDT 13,EST -5,EDT -4,CDT -5,MST -7,MDT -6,PST -8,PDT -7'
  )
    .split(',')
    .map((zone) => [zone.split(' ')[0], Number(zone.split(' ')[1])]),
);

const ISO = /^(\d{4}-\d\d-\d\d[T ]\d\d:\d\d):(\d\d(?:[.,]\d+)?)(Z| ?[+-]\d\d(?::?\d\d)?)? +/;
const FULL = /^[^\s\d]{1,8} (\d{4}-\d\d-\d\d \d\d:\d\d):(\d\d(?:[.,]\d+)?) ([A-Z]{1,5}|[+-]\d\d(?:\d\d)?) +/;
const SHORT = /^( ?[^\s[]{2,10} {1,2}\d\d?(?: \d{4})? \d\d:\d\d):(\d\d(?:[.,]\d+)?) +/;
const UNIX = /^ *(\d{9,10}\.\d{3,9}) +/;

const VIEW = new DataView(BYTES.buffer);

/**
 * The layout of the last timestamp. With the blanks after it, it has `length` characters or `size` bytes. Its minutes and seconds lie
 * between the byte offsets `from` and `end`.
 */
interface Layout {
  readonly length: number;
  readonly from: number;
  readonly end: number;
  readonly size: number;
  /** Seconds are read without their point, so "07.250" becomes 7250. Dividing by this number, here 1000, gives seconds again. */
  readonly scale: number;
  minutes: number;
}

export class Stamps {
  /** The time of the last line that was read, in milliseconds since 1970. */
  timeMs = NaN;
  /** That line has named its year and zone. */
  isExact = true;
  /** That line has fractions of a second. */
  isPrecise = true;
  /** No line is later than this. It gives the year to lines that have none. */
  latestMs: number;
  /** The zone of lines that name none, such as +0100. The reader's own unless it is set. */
  zone = '';
  #minute = '';
  #zone: string | undefined;
  #minuteMs = NaN;
  #last: Layout | null = null;
  readonly #lastBytes = new DataView(new ArrayBuffer(BYTES.length));

  constructor(latestMs: number) {
    this.latestMs = latestMs;
  }

  /** Returns the length of the time and the blanks after it, or 0 when the line begins with no time. */
  read(line: string): number {
    loadBytes(line);
    const last = this.#last;
    return last !== null && this.#readInHour(last) ? last.length : this.#readWhole(line);
  }

  /** Most lines are of the same hour as the one before. A step back may be the end of summer time, so it is not read here. */
  #readInHour(last: Layout): boolean {
    const { from, end, size, scale } = last;
    const known = this.#lastBytes;
    let differs = VIEW.getInt32(from - 4) ^ known.getInt32(from - 4);
    for (let at = 0; at < from - 4; at += 4) differs |= VIEW.getInt32(at) ^ known.getInt32(at);
    for (let at = end; at < size; at += 1) differs |= VIEW.getUint8(at) ^ known.getUint8(at);
    const minutes = numberIn(from, from + 2, 0);
    const seconds = numberIn(from + 6, end, numberIn(from + 3, from + 5, 0));
    differs |= (VIEW.getUint8(from + 2) ^ 58) | (VIEW.getUint8(from + 5) ^ known.getUint8(from + 5));
    if (differs !== 0 || !(minutes >= last.minutes && seconds >= 0) || VIEW.getUint8(size) <= 32) return false;
    if (minutes > last.minutes) {
      this.#minuteMs += (minutes - last.minutes) * 60_000;
      this.#minute = '';
      last.minutes = minutes;
    }
    this.timeMs = this.#minuteMs + (seconds / scale) * 1000;
    return true;
  }

  #readWhole(line: string): number {
    const dated = ISO.exec(line) ?? FULL.exec(line);
    const match = dated ?? SHORT.exec(line);
    if (match === null) {
      const unix = UNIX.exec(line);
      if (unix !== null) this.set(Number(unix[1]) * 1000);
      return unix?.[0].length ?? 0;
    }
    const [all, minute = '', seconds = '', zone] = match;
    if (minute !== this.#minute || zone !== this.#zone) {
      const minuteMs = dated === null ? this.#short(minute) : this.#dated(minute, zone);
      if (Number.isNaN(minuteMs)) return 0;
      [this.#minute, this.#zone, this.#minuteMs] = [minute, zone, minuteMs];
    }
    this.isPrecise = seconds.length > 2;
    this.timeMs = this.#minuteMs + Number(seconds[2] === ',' ? seconds.replace(',', '.') : seconds) * 1000;
    const { length } = all;
    const size = /[^\0-~]/.test(all) ? new TextEncoder().encode(all).length : length;
    const from = all.indexOf(minute) + minute.length - 2 + size - length;
    const end = from + 3 + seconds.length;
    const scale = 10 ** Math.max(0, seconds.length - 3);
    // Without a zone, the next word could be one.
    const isPlain = dated === null || zone !== undefined;
    new Uint8Array(this.#lastBytes.buffer).set(BYTES);
    this.#last = isPlain && size < 99 ? { size, length, from, end, scale, minutes: Number(minute.slice(-2)) } : null;
    return length;
  }

  set(timeMs: number): void {
    this.timeMs = timeMs;
    this.isExact = this.isPrecise = true;
    this.#minute = '';
    this.#last = null;
  }

  #dated(minute: string, zone: string | undefined): number {
    const [year = 0, month = 0, day = 0, hour = 0, minutes = 0] = minute.split(/\D/).map(Number);
    const east = zone === undefined ? undefined : hoursEast(zone.trim());
    this.isExact = east !== undefined;
    if (month < 1 || month > 12) return NaN;
    if (east === undefined) return this.#local(year, month - 1, day, hour, minutes);
    return Date.UTC(year, month - 1, day, hour, minutes) - east * HOUR_MS;
  }

  #short(minute: string): number {
    const [name = '', ...numbers] = minute.trim().split(/[ :]+/);
    const month = monthOf(name);
    if (month < 0) return NaN;
    this.isExact = false;
    const [day = 0, hour = 0, minutes = 0] = [numbers[0], ...numbers.slice(-2)].map(Number);
    const inYear = (year: number): number => this.#local(year, month, day, hour, minutes);
    if (numbers.length === 4) return inYear(Number(numbers[1]));
    const before = this.timeMs;
    if (!Number.isNaN(before)) {
      const year = new Date(before).getFullYear();
      const [near = NaN] = [year - 1, year, year + 1]
        .map(inYear)
        .sort((a, b) => Math.abs(a - before) - Math.abs(b - before));
      // A log that was silent for more than half a year has gone on, not back.
      const later = inYear(new Date(near).getFullYear() + 1);
      return near < before - 60 * DAY_MS && later < this.latestMs + 2 * DAY_MS ? later : near;
    }
    let year = new Date(this.latestMs).getFullYear() + 1;
    const fits = (): boolean =>
      inYear(year) <= this.latestMs + 2 * DAY_MS && new Date(year, month, day).getDate() === day;
    for (let tries = 0; tries < 9 && !fits(); tries += 1) year -= 1;
    return fits() ? inYear(year) : NaN;
  }

  #local(year: number, month: number, day: number, hour: number, minutes: number): number {
    const east = hoursEast(this.zone);
    if (east !== undefined) return Date.UTC(year, month, day, hour, minutes) - east * HOUR_MS;
    const first = new Date(year, month, day, hour, minutes).getTime();
    // When summer time ends, one hour comes twice.
    const isTwice = new Date(first + HOUR_MS).getHours() === hour;
    return isTwice && this.timeMs > first + 60_000 ? first + HOUR_MS : first;
  }
}

/** Appends the digits in this range of `BYTES` to the number `front`. Returns -1 if a byte is not a digit. */
function numberIn(from: number, to: number, front: number): number {
  let number = front;
  for (let at = from; at < to; at += 1) {
    const digit = VIEW.getUint8(at) ^ 48;
    if (digit > 9) return -1;
    number = number * 10 + digit;
  }
  return number;
}

function hoursEast(zone: string): number | undefined {
  const offset = /^([+-])(\d\d):?(\d\d)?$/.exec(zone);
  if (offset === null) return ZONES.get(zone);
  return (offset[1] === '-' ? -1 : 1) * (Number(offset[2]) + Number(offset[3] ?? 0) / 60);
}

/** From 0, or -1. */
function monthOf(name: string): number {
  const number = /^(\d\d?)[月월]$/.exec(name);
  if (number !== null) return Number(number[1]) - 1;
  const plain = name.toLowerCase().normalize('NFD').replace(/\p{M}/gu, '');
  return MONTHS.findIndex((names) => names.some((one) => plain.startsWith(one)));
}

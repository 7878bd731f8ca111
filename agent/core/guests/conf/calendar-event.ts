/**
 * The times of Proxmox VE's schedules, which are close to those of systemd.time(7): `sat 18:15`, `mon..fri 02:00`, `0/15`,
 * `*-*-1 03:00`, `daily`. They are in the node's own time zone, unless they end in `UTC`. Pure.
 */
import { err, ok, type Result } from '../../result.ts';

/** Each list is sorted, and none is empty. */
export interface CalendarEvent {
  /** 0 is Sunday. */
  readonly weekdays: readonly number[];
  /** Null for every year. */
  readonly years: readonly number[] | null;
  readonly months: readonly number[];
  readonly days: readonly number[];
  readonly hours: readonly number[];
  readonly minutes: readonly number[];
  readonly seconds: readonly number[];
  readonly isUtc: boolean;
}

const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];

const SHORT: ReadonlyMap<string, string> = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:00'],
  ['daily', '00:00'],
  ['weekly', 'mon 00:00'],
  ['monthly', '*-*-1 00:00'],
  ['yearly', '*-1-1 00:00'],
  ['annually', '*-1-1 00:00'],
  ['quarterly', '*-1,4,7,10-1 00:00'],
  ['semiannually', '*-1,7-1 00:00'],
  ['semi-annually', '*-1,7-1 00:00'],
]);

export function readCalendarEvent(text: string): Result<CalendarEvent, string> {
  const words = text.trim().toLowerCase().split(/\s+/);
  const isUtc = words.length > 1 && words.at(-1) === 'utc';
  if (isUtc) words.pop();
  const parts = SHORT.get(words.join(' '))?.split(' ') ?? words;
  const weekdays = weekdaysIn(/^[a-z]/.test(parts[0] ?? '') ? (parts.shift() ?? '') : 'sun..sat');
  const date = parts[0]?.includes('-') === true ? (parts.shift() ?? '').split('-') : [];
  const time = (parts.shift() ?? '00:00').split(':');
  const [day = '*', month = '*', year = '*'] = date.toReversed();
  // A single number means minutes.
  const [hour = '', minute = '', second = '0'] = time.length === 1 ? ['*', ...time] : time;
  const lists = {
    weekdays,
    years: year === '*' ? null : numbersIn(year, 1900, 2200),
    months: numbersIn(month, 1, 12),
    days: numbersIn(day, 1, 31),
    hours: numbersIn(hour, 0, 23),
    minutes: numbersIn(minute, 0, 59),
    seconds: numbersIn(second, 0, 59),
  };
  if (parts.length > 0 || date.length > 3 || time.length > 3 || Object.values(lists).some((one) => one?.length === 0))
    return err(`"${text}" is not a valid schedule. Examples: "sat 18:15", "mon..fri 02:00", "0/15", "daily"`);
  return ok({ ...lists, isUtc });
}

const sorted = (numbers: ReadonlySet<number>): number[] => [...numbers].sort((a, b) => a - b);

/** `mon`, `monday`, `fri..mon`, and lists of them. Empty when a part cannot be read. */
function weekdaysIn(text: string): number[] {
  const found = new Set<number>();
  for (const part of text.split(',')) {
    const ends = part.split('..').map((name) => WEEKDAYS.findIndex((day) => name.length >= 3 && day.startsWith(name)));
    const [first = -1, last = first] = ends;
    if (ends.length > 2 || ends.includes(-1)) return [];
    for (let index = 0; index <= (last - first + 7) % 7; index++) found.add((first + index) % 7);
  }
  return sorted(found);
}

/** `*`, `5`, `1..7`, `0/15`, and lists of them. Empty when a part cannot be read. */
function numbersIn(text: string, least: number, most: number): number[] {
  const found = new Set<number>();
  for (const part of text.split(',')) {
    const [, from = '', to, every] = /^(\*|[0-9]+)(?:\.\.([0-9]+))?(?:\/([1-9][0-9]*))?$/.exec(part) ?? [];
    const first = from === '*' ? least : Number(from);
    const last = to !== undefined ? Number(to) : from === '*' || every !== undefined ? most : first;
    const step = Number(every ?? 1);
    if (from === '' || first < least || last > most || last < first) return [];
    // The count begins anew in each hour, so "0/90" would run every 60 minutes and not every 90.
    if (step > most - least + 1) return [];
    for (let value = first; value <= last; value += step) found.add(value);
  }
  return sorted(found);
}

/** A leap day falls on the same weekday again after 40 years at the latest. */
const MAX_YEARS = 40;

/**
 * The first time of the event after `sinceMs`; null when there is none. A time that daylight saving time skips happens an hour
 * later.
 */
export function nextEvent(event: CalendarEvent, sinceMs: number): number | null {
  const since = new Date(sinceMs);
  const [thisYear, thisMonth, today] = event.isUtc
    ? [since.getUTCFullYear(), since.getUTCMonth() + 1, since.getUTCDate()]
    : [since.getFullYear(), since.getMonth() + 1, since.getDate()];
  const years = event.years ?? Array.from({ length: MAX_YEARS + 1 }, (_, index) => thisYear + index);
  for (const year of years) {
    if (year < thisYear) continue;
    for (const month of event.months) {
      if (year === thisYear && month < thisMonth) continue;
      const firstDay = year === thisYear && month === thisMonth ? today : 1;
      const lastDay = daysOf(year, month);
      for (const day of event.days) {
        if (day < firstDay || day > lastDay) continue;
        if (!event.weekdays.includes(new Date(Date.UTC(year, month - 1, day)).getUTCDay())) continue;
        const at = nextOnDay(event, [year, month, day], sinceMs);
        if (at !== null) return at;
      }
    }
  }
  return null;
}

function daysOf(year: number, month: number): number {
  if (month !== 2) return [4, 6, 9, 11].includes(month) ? 30 : 31;
  return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28;
}

function nextOnDay(
  { hours, isUtc, minutes, seconds }: CalendarEvent,
  [year, month, day]: readonly [number, number, number],
  sinceMs: number,
): number | null {
  const at = (hour: number, minute = minutes.at(-1), second = seconds.at(-1)): number =>
    isUtc
      ? Date.UTC(year, month - 1, day, hour, minute, second)
      : new Date(year, month - 1, day, hour, minute, second).getTime();
  // The last time of an hour or a minute tells whether any of its times is still to come.
  const hour = hours.find((one) => at(one) > sinceMs);
  if (hour === undefined) return null;
  const minute = minutes.find((one) => at(hour, one) > sinceMs);
  const second = seconds.find((one) => at(hour, minute, one) > sinceMs);
  return at(hour, minute, second);
}

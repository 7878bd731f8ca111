/** Formats times, durations and amounts. Pure. */

const clock = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
});
const minute = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
const day = new Intl.DateTimeFormat(undefined, { day: 'numeric', month: 'short' });
const whole = new Intl.DateTimeFormat(undefined, { dateStyle: 'full', timeStyle: 'long', hourCycle: 'h23' });
const dateAndTime = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' });

export const clockTime = (timeMs: number): string => clock.format(timeMs);
export const minuteTime = (timeMs: number): string => minute.format(timeMs);
export const dayOf = (timeMs: number): string => day.format(timeMs);
export const wholeTime = (timeMs: number): string => whole.format(timeMs);
/** `18 Dec, 17:26:05`. */
export const moment = (timeMs: number): string => `${dayOf(timeMs)}, ${clockTime(timeMs)}`;
export const isSameDay = (oneMs: number, otherMs: number): boolean =>
  new Date(oneMs).toDateString() === new Date(otherMs).toDateString();
export const shortDate = (timeMs: number): string => dateAndTime.format(timeMs);

/** `at 13:02`, or `on 17 Dec at 13:02` when it was another day. */
export function momentWords(timeMs: number, nowMs = Date.now()): string {
  const time = minute.format(timeMs);
  return isSameDay(timeMs, nowMs) ? `at ${time}` : `on ${day.format(timeMs)} at ${time}`;
}

/** `less than a second`, `12 s`, `4 min`, `3 h`, `2 days`. */
export function duration(ms: number): string {
  if (ms < 1000) return 'less than a second';
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours < 48) return `${hours} h`;
  return `${Math.floor(hours / 24)} days`;
}

/** `512 B`, `1.5 KiB`, `3.2 MiB`, `15.4 GiB`. */
export function bytes(count: number): string {
  if (count < 1024) return `${count} B`;
  if (count < 1024 * 1024) return `${(count / 1024).toFixed(1)} KiB`;
  if (count < 1024 ** 3) return `${(count / 1024 / 1024).toFixed(1)} MiB`;
  return `${(count / 1024 ** 3).toFixed(1)} GiB`;
}

/** Microseconds: `240 µs`, `1.32 ms`. */
export function latency(us: number): string {
  return us < 1000 ? `${Math.round(us)} µs` : `${(us / 1000).toFixed(us < 10_000 ? 2 : 1)} ms`;
}

/** `10,000`, with the separator of the system. */
export const amount = (number: number): string => number.toLocaleString();

export { counted as count } from '../../../agent/core/counted.ts';

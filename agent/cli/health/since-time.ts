/** Reads the time of an option `--since`. */
import { InvalidArgumentError } from 'commander';

const UNITS_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const SPAN = /^-?(\d+(?:\.\d+)?) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)(?: ago)?$/;

/** Date.parse guesses: it reads 1.2.2026 as January 2, February 30 as March 2, and a date without a year as one of 2001. */
function isPlainDate(text: string): boolean {
  const [year, month = 0, day] = /^(\d{4})[-/](\d\d?)[-/](\d\d?)(?!\d)/.exec(text)?.slice(1).map(Number) ?? [];
  if (year !== undefined) return new Date(year, month - 1, day).getDate() === day;
  return /\d{4}/.test(text) && /\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i.test(text);
}

/** Milliseconds since 1970. The forms are those of journalctl (systemd.time(7)), and a span without a sign counts back too. */
export function timeAt(given: string, nowMs: number): number {
  const text = given.trim();
  const span = SPAN.exec(text);
  if (span !== null) return nowMs - Number(span[1]) * (UNITS_MS[span[2]?.charAt(0) ?? ''] ?? 0);
  if (/^@\d+(?:\.\d+)?$/.test(text)) return Number(text.slice(1)) * 1000;
  const day = new Date(nowMs);
  if (text === 'yesterday') day.setDate(day.getDate() - 1);
  if (text === 'today' || text === 'yesterday') return day.setHours(0, 0, 0, 0);
  const clock = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text);
  if (clock !== null) return day.setHours(Number(clock[1]), Number(clock[2]), Number(clock[3] ?? 0), 0);
  // A date alone means midnight here; Date.parse would take it for UTC.
  const at = isPlainDate(text) ? Date.parse(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00` : text) : NaN;
  if (Number.isNaN(at)) throw new InvalidArgumentError('It must be a time such as 2026-12-24 or 2026-12-24T18:30.');
  return at;
}

export const readTime = (text: string): number => timeAt(text, Date.now());

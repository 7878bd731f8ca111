/** Finds the whole number that a person meant by a value such as `5s` or `1,000`. */
import type { KeyFact } from '../key-facts.ts';

const MILLISECONDS: readonly (readonly [RegExp, number])[] = [
  [/^(us|µs|usecs?)$/, 0.001],
  [/^(ms|msecs?|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
];

/** The unit of a key's value in milliseconds; null when the value is no time. */
const unitOf = ({ about, name }: KeyFact): number | null =>
  /milliseconds/i.test(about) || name === 'sync_timeout' ? 1 : /\bseconds/i.test(about) ? 1000 : null;

export const unitName = (fact: KeyFact): string | null => {
  const unit = unitOf(fact);
  return unit === null ? null : unit === 1 ? 'milliseconds' : 'seconds';
};

const GROUPED = /^[0-9]{1,3}([.,'’ _\u00a0\u202f])[0-9]{3}(?:\1[0-9]{3})*(?![0-9])/;

/** Null where that would be a guess, as for `5.5` or `9k`. */
export function numberMeant(value: string, fact: KeyFact): string | null {
  const text = value.replace(/[ \t]*(#|\/\/|;).*$|,$/, '').replace(/^(["'])(.*)\1$/, '$2');
  const [, figures = '', word = ''] =
    /^([0-9](?:[0-9.,'’ _\u00a0\u202f]*[0-9])?)\s*([a-zµ%]*)$/.exec(text.toLowerCase()) ?? [];
  const unit = unitOf(fact);
  const given = MILLISECONDS.find(([names]) => names.test(word))?.[1] ?? null;
  const scale = unit !== null && given !== null ? given / unit : /^(|%|b|bytes?|votes?)$/.test(word) ? 1 : null;
  if (figures === '' || scale === null) return null;
  // In a larger unit, `1.500 s` is a fraction and not a thousand.
  const isGrouped = scale <= 1 && GROUPED.exec(figures)?.[0] === figures;
  const number = Number(isGrouped ? figures.replaceAll(/[^0-9]/g, '') : figures.replace(',', '.')) * scale;
  const whole = Math.round(number);
  return Math.abs(number - whole) < 1e-6 && Number.isSafeInteger(whole) ? String(whole) : null;
}

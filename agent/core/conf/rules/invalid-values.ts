/** Describes an invalid number or choice, and guesses the intended value. */
import { isFlag, type KeyFact } from '../key-facts.ts';
import { wholeNumber } from '../model.ts';
import { nearest } from './report.ts';
import { numberMeant, unitName } from './units.ts';

export function describeInvalidValue(fact: KeyFact, value: string): string {
  const { name, type } = fact;
  if (type.kind === 'number') {
    const unit = unitName(fact);
    return `${name} must be a whole number${unit === null ? '' : ` of ${unit}`} from ${type.min} to ${type.max}, not "${value}".`;
  }
  const values = type.kind === 'choice' ? type.values : [];
  const list = values.map((choice) => `"${choice}"`).join(', ');
  return `${name} must be ${values.length === 1 ? '' : 'one of '}${list}, not "${value}".`;
}

const YES = /^(yes|true|1|on|enabled?)$/i;
const NO = /^(no|false|0|off|disabled?)$/i;

/** Returns a valid value, or null where that would be a wild guess. */
export function suggestValue(fact: KeyFact, value: string): string | null {
  const { type } = fact;
  if (type.kind === 'number') {
    const isSwitch = isFlag(fact) && YES.test(value);
    const meant = isSwitch ? '1' : NO.test(value) ? '0' : numberMeant(value, fact);
    const number = wholeNumber(meant);
    return number !== null && number >= type.min && number <= type.max ? meant : null;
  }
  if (type.kind !== 'choice') return null;
  const bare = value.replace(/(?<![ \t])[ \t]*(#|\/\/|;).*$/, '').replace(/^(["'])(.*)\1$/, '$2');
  // Some keys use on and off, others yes and no.
  const synonyms = YES.test(bare) ? ['on', 'yes'] : NO.test(bare) ? ['off', 'no'] : [];
  return (
    type.values.find((choice) => choice === bare.toLowerCase()) ??
    synonyms.find((word) => type.values.includes(word)) ??
    // One digit is always close to another.
    (bare.length < 2 ? null : nearest(bare, type.values))
  );
}

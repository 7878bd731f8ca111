/** Puts numbered comments into a corosync.conf, and finds them again without the code under test. */
import type { Chance } from '../../../electron/simulator/chance.ts';

export const TRAILING_MARKERS = [' # ', '\t#', '#', ' // '] as const;

/** `shares`: of the lines that get a comment above them, and of the keys that get one after their value. */
export function addComments(
  text: string,
  chance: Chance,
  shares: { readonly above: number; readonly trailing: number },
  first = 0,
): string {
  let next = first;
  const note = (): string => `note${(next += 1)}`;
  return text.replaceAll(/^([ \t]*)([^\r\n]+)(\r?\n)/gm, (_, indent: string, rest: string, ending: string) => {
    const above = chance.happens(shares.above) ? `${indent}# ${note()}${ending}` : '';
    const isKey = /^\w+: [^#]+$/.test(rest);
    const marker = TRAILING_MARKERS[chance.below(TRAILING_MARKERS.length)];
    return `${above}${indent}${rest}${isKey && chance.happens(shares.trailing) ? marker + note() : ''}${ending}`;
  });
}

export const listNotes = (text: string): string[] => (text.match(/note\d+/g) ?? []).sort();

export const dropNotes = (text: string): string =>
  text.replaceAll(/^[ \t]*# ?note\d+\r?\n|[ \t]*(?:#|\/\/) ?note\d+/gm, '');

/** A commit decides which tests, seeds and cases have their turn, so that a run can be repeated. Pure. */
import { createHash } from 'node:crypto';

/** A landing runs one of so many shares of a simulation. */
export const SHARES = 8;

/** A number that is the same for the same commit and name, and else as good as random. */
export const lotOf = (commit: string, name: string): number =>
  createHash('sha256').update(`${commit} ${name}`).digest().readUInt32BE();

/** The `first` items, and every `shares`th of the others. */
export function shareOf<T>(items: readonly T[], first: number, lot: number, shares = SHARES): T[] {
  const turn = lot % Math.min(shares, Math.max(1, items.length - first));
  return items.filter((_, index) => index < first || (index - first) % shares === turn);
}

/** Seeds and cases that go by turns in a landing. Every other run has all of them. */
import { test } from 'node:test';
import { BY_TURNS, COMMIT, LEFT_OUT } from '../build/test-run/environment.ts';
import { lotOf, shareOf } from '../build/test-run/turns.ts';

const FIRST_SEEDS = 2;
const isLanding = process.env[BY_TURNS] !== undefined;

/** The items of this run. The caller names the others with nameOthers(). */
export const shareInTurn = <T>(name: string, items: readonly T[], first: number, shares?: number): readonly T[] =>
  isLanding ? shareOf(items, first, lotOf(process.env[COMMIT] ?? '', name), shares) : items;

/** Names what a landing leaves out, in its last lines. */
export function nameOthers(others: string): void {
  if (isLanding) void test(others, { skip: `${LEFT_OUT}seeds and cases go by turns` }, () => undefined);
}

/** The items of this run: the `first` ones, and a share of the others. */
export function inTurn<T>(name: string, items: readonly T[], first: number, shares?: number): readonly T[] {
  const share = shareInTurn(name, items, first, shares);
  if (share.length < items.length) nameOthers(`${items.length - share.length} of ${items.length} ${name}`);
  return share;
}

export const seedsInTurn = (subject: string, seeds: number): readonly number[] =>
  inTurn(
    `seeds of ${subject}`,
    Array.from({ length: seeds }, (_, index) => index + 1),
    FIRST_SEEDS,
  );

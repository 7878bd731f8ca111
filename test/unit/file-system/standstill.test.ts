import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StandstillCheck } from '../../../agent/pmxcfs/standstill.ts';

test('the main thread hangs when five checks in a row find that it does not count up, and this is reported once', () => {
  let count = 0;
  const standstill = new StandstillCheck(() => count);
  const check = (times: number): boolean[] => Array.from({ length: times }, () => standstill.check());
  assert.deepEqual(check(5), [false, false, false, false, false]);
  count += 1;
  assert.deepEqual(check(7), [false, false, false, false, false, true, false]);
});

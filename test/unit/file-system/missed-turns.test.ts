import assert from 'node:assert/strict';
import { test } from 'node:test';
import { betweenTurns } from '../../../agent/pmxcfs/missed-turns.ts';

test('the log tells a pause of the process from a jump of the clock', () => {
  const told = (passedMs: number, wallMs: number): string[] =>
    betweenTurns({ monotonicMs: 5_000, wallMs: 1e12 }, { monotonicMs: 5_000 + passedMs, wallMs: 1e12 + wallMs });
  assert.deepEqual(told(1_000, 1_000), []);
  assert.deepEqual(told(3_500, 3_500), [], 'the machine was busy');
  assert.match(told(40_000, 40_000).join(), /^pmxcfs stalled for 40 s: /);
  assert.deepEqual(told(1_000, 3_601_000), ['the system clock was set forward by 3600 s']);
  assert.deepEqual(told(1_000, -59_000), ['the system clock was set back by 60 s']);
  assert.equal(told(40_000, -20_000).length, 2);
});

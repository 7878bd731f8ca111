/** An option is read as it was typed, or refused. It never becomes another number or time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timeAt } from '../../../agent/cli/health/since-time.ts';
import { wholeNumberFrom } from '../../../agent/cli/pvecm-context.ts';
import { secondsFrom } from '../../../electron/command/options.ts';
import { numberProblem } from '../../../renderer/features/guests/typed.ts';

test('a whole number has only digits', () => {
  for (const typed of ['10.000', '1,5', '10 000', '12abc', '0x10', '1e3', '0b11', '22 80', '']) {
    for (const read of [wholeNumberFrom(0), secondsFrom(0, 99_999)]) assert.throws(() => read(typed), /whole/, typed);
    assert.notEqual(numberProblem(typed, 0, 99_999), null, typed);
  }
  assert.equal(wholeNumberFrom(0)('010'), 10);
});

test('a date is not guessed', () => {
  for (const typed of ['1.2.2026', '01/02/2026', '2026-02-30', '1,5 2026', 'foo 2026', '1500'])
    assert.throws(() => timeAt(typed, 0), /It must be a time/, typed);
  for (const typed of ['2026-12-24T18:30', '2026-12-24 18:30', '2026/12/24 18:30', 'Dec 24 2026 18:30'])
    assert.equal(timeAt(typed, 0), new Date(2026, 11, 24, 18, 30).getTime(), typed);
});

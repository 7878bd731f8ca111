/** Tests how the page writes times. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clockTime, moment, momentWords, shortDate, wholeTime } from '../../../renderer/shared/words/time.ts';

const evening = new Date(2026, 11, 24, 19, 43, 5).getTime();

test('all times have 24 hours', () => {
  for (const format of [clockTime, moment, momentWords, shortDate, wholeTime]) {
    assert.match(format(evening), /19:43/, format.name);
    assert.doesNotMatch(format(evening), /PM/i, format.name);
  }
});

test('a time of the same day a year ago has its date', () => {
  assert.match(momentWords(evening, evening + 60_000), /^at /);
  assert.match(momentWords(evening, new Date(2027, 11, 24, 20).getTime()), /^on /);
});

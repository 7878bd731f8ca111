import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { nextEvent, readCalendarEvent } from '../../../agent/core/guests/conf/calendar-event.ts';

process.env['TZ'] = 'America/New_York';

function next(schedule: string, since: string): string {
  const event = readCalendarEvent(schedule);
  const at = event.ok ? nextEvent(event.value, Date.parse(since)) : assert.fail(event.error);
  return at === null ? 'never' : new Date(at).toISOString().replace('.000', '');
}

describe('the next time of a schedule', () => {
  // 6 January 2027 is a Wednesday. New York is five hours behind UTC in winter.
  for (const [schedule, since, expected] of [
    ['03:15', '2027-01-06T01:00Z', '2027-01-06T08:15:00Z'],
    ['03:15 UTC', '2027-01-06T01:00Z', '2027-01-06T03:15:00Z'],
    ['tue 23:00 utc', '2027-01-06T01:00Z', '2027-01-12T23:00:00Z'],
    ['daily UTC', '2027-01-06T01:00Z', '2027-01-07T00:00:00Z'],
    ['Thursday UTC', '2027-01-06T01:00Z', '2027-01-07T00:00:00Z'],
    ['4:10:20,40 UTC', '2027-01-06T04:10:20Z', '2027-01-06T04:10:40Z'],
    ['*/60', '2027-01-06T01:00Z', '2027-01-06T02:00:00Z'],
    ['2150-03-09 UTC', '2027-01-06T01:00Z', '2150-03-09T00:00:00Z'],
    ['1950/25-06-01 UTC', '2027-01-06T01:00Z', '2050-06-01T00:00:00Z'],
    ['mon 02-29 UTC', '2072-03-01T00:00Z', '2112-02-29T00:00:00Z'],
    ['2011-11-11', '2027-01-06T01:00Z', 'never'],
    ['04-31', '2027-01-06T01:00Z', 'never'],
  ] as const)
    test(`${schedule} after ${since}`, () => assert.equal(next(schedule, since), expected));

  test('is the one that a walk through the hours finds', async () => {
    const some = (min: number, max: number) => fc.uniqueArray(fc.integer({ min, max }), { minLength: 1, maxLength: 4 });
    const start = fc.integer({ min: 480_000, max: 520_000 });
    await fc.assert(
      fc.property(some(1, 12), some(1, 28), some(0, 23), start, (months, days, hours, since) => {
        const at = new Date(since * 3_600_000);
        do at.setUTCHours(at.getUTCHours() + 1);
        while (!(
          months.includes(at.getUTCMonth() + 1) &&
          days.includes(at.getUTCDate()) &&
          hours.includes(at.getUTCHours())
        ));
        const found = next(
          `${months.join()}-${days.join()} ${hours.join()}:0 UTC`,
          new Date(since * 3_600_000).toISOString(),
        );
        assert.equal(Date.parse(found), at.getTime());
      }),
    );
  });
});

describe('a schedule that cannot be read', () => {
  for (const text of [
    'monthly 04:30',
    'constructor',
    '__proto__',
    'monkey',
    'mon..tue..wed',
    '0/90',
    '1:2:3:4',
    '1:2:60',
    '1-2027-1-1',
    'UTC',
    '04:30 CET',
  ])
    test(text, () =>
      assert.deepEqual(readCalendarEvent(text), {
        ok: false,
        error: `"${text}" is not a valid schedule. Examples: "sat 18:15", "mon..fri 02:00", "0/15", "daily"`,
      }),
    );
});

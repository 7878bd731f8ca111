/** Data from another machine can neither hang nor fool the page. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LimitExceeded, sanitized, parseEvent } from '../../../electron/host/agent/received.ts';
import { EventLimiter } from '../../../electron/host/event-log.ts';
import { voteBars } from '../../../renderer/features/diagram/vote-bars.ts';

describe('data from another machine', () => {
  test('is refused where a number, a text, a list, the depth or the whole is beyond all that is real', () => {
    let deep: unknown = 1;
    for (let level = 0; level < 30; level += 1) deep = [deep];
    const many = Array.from({ length: 200 }, () => 'x'.repeat(10_000));
    for (const value of [1e300, 'x'.repeat(200_000), Array(20_000).fill(0), deep, many]) {
      assert.throws(() => sanitized({ of: value }), LimitExceeded);
    }
  });
  test('is shown with its marks: none of them turns the words around it', () => {
    assert.deepEqual(sanitized({ name: 'pve1\u202e', list: ['a\u001b[2J', 'two\nlines'] }), {
      name: 'pve1\\u202e',
      list: ['a\\u001b[2J', 'two\nlines'],
    });
  });
  test('an event whose time is no date is none: the page could not write it down', () => {
    const event = { timeMs: 1e15, severity: 'info', source: 'engine', message: 'm' };
    assert.deepEqual(parseEvent(event), event);
    assert.throws(() => parseEvent({ ...event, timeMs: 9e15 }));
  });
});

test('a hundred events pass at once and ten a second after that; the others are counted', () => {
  const flow = new EventLimiter();
  const passed = (nowMs: number): number =>
    Array.from({ length: 500 }, () => flow.allows(nowMs)).filter(Boolean).length;
  assert.deepEqual([passed(20_000), passed(21_000), passed(60_000)], [100, 10, 100]);
  assert.match(flow.describeDropped() ?? '', /^1290 events are not shown here/);
  assert.equal(flow.describeDropped(), null);
});

test('more votes than a person can count at a glance are no bars, present or expected', () => {
  const quorum = { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 2, quorum: 2, flags: [] };
  assert.deepEqual(
    voteBars(quorum).map(({ present }) => present),
    [true, true, false],
  );
  assert.deepEqual(voteBars({ ...quorum, totalVotes: 3e7 }), []);
});

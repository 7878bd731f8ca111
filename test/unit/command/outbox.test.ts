/** When `ringmaster watch` tries a delivery again, and in which order. Time is simulated. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EMPTY_OUTBOX,
  enqueue,
  findDue,
  noteDelivery,
  noteFailure,
  type Failure,
  type Outbox,
} from '../../../electron/command/watch/outbox.ts';

const HOUR = 3600;
const FAILED: Failure = { kind: 'failed' };

/** `news`: the notifications by their second. Their first letter is their cluster. */
function play(
  seconds: number,
  news: Readonly<Record<number, string>>,
  answer: (name: string, second: number) => Failure | null,
) {
  let outbox: Outbox<string> = EMPTY_OUTBOX;
  const attempts: number[] = [];
  const delivered = new Map<string, number>();
  for (let second = 0; second < seconds; second += 1) {
    const added = news[second];
    if (added !== undefined) outbox = enqueue(outbox, added);
    const due = findDue(outbox, second * 1000);
    if (due === undefined) continue;
    attempts.push(second);
    const failure = answer(due, second);
    if (failure === null) delivered.set(due, second);
    outbox = failure
      ? noteFailure(outbox, due, failure, second * 1000)
      : noteDelivery(outbox, due, (earlier) => earlier[0] === due[0]);
  }
  return { attempts, delivered, order: [...delivered.keys()], left: outbox.waiting.map(({ message }) => message) };
}

test('a receiver that is down for a day is tried every few minutes, and then gets the first and the newest in order', () => {
  const news = Object.fromEntries(Array.from({ length: 144 }, (_, index) => [index * 600, `a${index}`]));
  const { attempts, order } = play(25 * HOUR, news, (_, second) => (second < 24 * HOUR - 100 ? FAILED : null));
  assert.ok(attempts.length > 288 && attempts.length < 700, `${attempts.length}`);
  assert.deepEqual(order, ['a0', ...Array.from({ length: 49 }, (_, index) => `a${95 + index}`)]);
});

for (const kind of ['failed', 'rejected'] as const)
  test(`notifications that have always ${kind} delay no later one`, () => {
    const news = { 0: 'a-bad', 1: 'a1', 600: 'a-bad2', 601: 'a-bad3', 2000: 'a2', 3000: 'b-bad', 5000: 'a3' };
    const { delivered, left } = play(2 * HOUR, news, (name) => (name.includes('bad') ? { kind } : null));
    assert.deepEqual([...delivered.keys()], ['a1', 'a2', 'a3']);
    for (const [name, second] of delivered)
      assert.ok(Object.entries(news).some(([at, own]) => own === name && second - Number(at) < 5));
    assert.deepEqual(left, kind === 'failed' ? ['b-bad'] : []);
  });

test('a single failure loses nothing, and keeps the order', () => {
  for (const kind of ['failed', 'rejected', 'throttled'] as const)
    assert.deepEqual(play(60, { 0: 'a0', 1: 'a1' }, (_, second) => (second === 0 ? { kind } : null)).order, [
      'a0',
      'a1',
    ]);
});

test('a pause that the receiver asks for is kept, up to an hour, and loses nothing', () => {
  const throttle = (retryAfterMs: number, untilS: number) => (_: string, second: number) =>
    second < untilS ? ({ kind: 'throttled', retryAfterMs } as const) : null;
  const { attempts, order } = play(HOUR, { 0: 'a0', 10: 'a1' }, throttle(100_000, 350));
  assert.deepEqual(
    [attempts, order],
    [
      [0, 100, 200, 300, 400, 401],
      ['a0', 'a1'],
    ],
  );
  assert.deepEqual(play(2 * HOUR, { 0: 'a0' }, throttle(1e12, 1)).attempts, [0, HOUR]);
});

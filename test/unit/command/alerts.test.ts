/** When `ringmaster watch` notifies. Time is simulated. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideAlert, NO_ALERTS, type Condition, type Sample } from '../../../electron/command/watch/alerts.ts';

const TIMING = { alertAfterMs: 15_000, recoverAfterMs: 60_000 };
const HOUR = 3600;
const OK: Sample = { condition: 'ok', faults: [] };
const sample = (condition: Condition, ...faults: string[]): Sample => ({ condition, faults });

/** One sample for each second. Returns `SECOND EVENT CONDITION` for each notification. */
function play(seconds: number, sampleAt: (second: number) => Sample): { told: string[]; kept: number } {
  let state = NO_ALERTS;
  const told: string[] = [];
  for (let second = 0; second < seconds; second += 1) {
    const decided = decideAlert(state, sampleAt(second), second * 1000, TIMING);
    ({ state } = decided);
    if (decided.alert !== null) told.push(`${second} ${decided.alert.event} ${state.told}`);
  }
  return { told, kept: state.troubles.size };
}

const during =
  (...spans: readonly (readonly [from: number, to: number, Sample])[]) =>
  (second: number): Sample =>
    spans.find(([from, to]) => second >= from && second < to)?.[2] ?? OK;

test('a healthy cluster and a short fault are no news', () => {
  assert.deepEqual(play(600, during([100, 110, sample('critical', 'a')], [300, 305, sample('lost')])).told, []);
});

test('a lasting fault is told once, and so is its end', () => {
  const { told } = play(2 * HOUR, during([0, HOUR, sample('critical', 'a')]));
  assert.deepEqual(told, ['15 problem critical', '3660 recovered ok']);
});

test('a second fault is news although the state stays', () => {
  const { told } = play(300, during([0, 100, sample('critical', 'a')], [100, 300, sample('critical', 'a', 'b')]));
  assert.deepEqual(told, ['15 problem critical', '115 changed critical']);
});

test('a lost cluster is told also while it is critical, and is not called recovered while it is still broken', () => {
  const { told } = play(900, during([100, 400, sample('lost')], [0, 900, sample('critical', 'a')]));
  assert.deepEqual(told, ['15 problem critical', '115 lost lost', '460 changed critical']);
});

test('a fault that never lasts but keeps coming is told once', () => {
  const { told } = play(HOUR, (second) => (second % 20 < 5 ? sample('warning', 'link') : OK));
  assert.deepEqual(told, ['60 problem warning']);
});

test('a cluster that alternates between two bad states settles on the worse one', () => {
  const { told } = play(HOUR, (second) => sample(second % 20 < 10 ? 'critical' : 'warning', 'a'));
  assert.deepEqual(told, ['15 problem warning', '25 changed critical']);
});

test('slow flapping dies down, and its real end is told', () => {
  const { told } = play(8 * HOUR, (second) => (second < 6 * HOUR && second % 300 < 30 ? sample('warning', 'a') : OK));
  assert.equal(told.length, 8, told.join('\n'));
  assert.match(told.at(-1) ?? '', /^21\d\d\d recovered ok$/);
});

test('a pause of the process is no evidence that a fault has lasted', () => {
  const { state } = decideAlert(NO_ALERTS, sample('lost'), 0, TIMING);
  assert.equal(decideAlert(state, sample('lost'), HOUR * 1000, TIMING).alert, null);
});

test('a day with ever new faults tells each incident, and keeps none of them', () => {
  const { kept, told } = play(24 * HOUR, (second) =>
    second < 21 * HOUR && second % (3 * HOUR) < 600 ? sample('critical', `fault ${Math.floor(second / HOUR)}`) : OK,
  );
  assert.deepEqual(
    told.map((line) => line.replace(/^\d+ /, '')),
    Array.from({ length: 7 }, () => ['problem critical', 'recovered ok']).flat(),
  );
  assert.equal(kept, 0);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { RegularJobs, regularly } from '../../../agent/os/regularly.ts';

test('jobs that began at different times run at the same ticks, until they end', () => {
  const jobs = new RegularJobs();
  const ranIn = (ticks: number): string[] => {
    for (let tick = 0; tick < ticks; tick += 1) jobs.tick();
    return ran.splice(0);
  };
  const ran: string[] = [];
  const endFirst = jobs.add(1_000, () => ran.push('first'));
  assert.deepEqual(ranIn(1), ['first']);
  const endSecond = jobs.add(2_000, () => ran.push('second'));
  assert.deepEqual(ranIn(2), ['first', 'second', 'first']);
  endFirst();
  assert.deepEqual(ranIn(2), ['second']);
  endSecond();
  assert.deepEqual([ranIn(5), jobs.isEmpty], [[], true]);
});

test('a job runs once after a pause of the process, and then a second later', async () => {
  const ranAt: number[] = [];
  const end = regularly(1_000, () => ranAt.push(performance.now()));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100);
  while (ranAt.length < 2) await sleep(50);
  end();
  const [first = 0, second = 0] = ranAt;
  assert.ok(second - first >= 700, `the job ran again after ${second - first} ms`);
});

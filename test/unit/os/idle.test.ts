/** A node on which nothing happens looks less often, and as often as before once something does. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Idle, IDLE_AFTER_S } from '../../../agent/os/idle.ts';
import { RegularJobs } from '../../../agent/os/regularly.ts';

function openNode(t: TestContext, { isSettled = true, hasFolder = true } = {}) {
  const jobs = new RegularJobs();
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-idle-'));
  const woken = Promise.withResolvers<void>();
  const machine = { addresses: '192.0.2.1' };
  const idle = new Idle({
    regularly: jobs.add,
    folders: () => [hasFolder ? folder : join(folder, 'missing')],
    addresses: () => machine.addresses,
    isSettled: () => isSettled,
    woken: woken.resolve,
  });
  let looks = 0;
  const endLooks = idle.regularly(1_000, () => (looks += 1));
  t.after(() => {
    endLooks();
    idle.close();
    rmSync(folder, { recursive: true });
  });
  const looksIn = (seconds: number): number => {
    looks = 0;
    for (let second = 0; second < seconds; second += 1) jobs.tick();
    return looks;
  };
  assert.equal(looksIn(IDLE_AFTER_S + 2), IDLE_AFTER_S + 2);
  return { idle, folder, looksIn, machine, woken: woken.promise };
}

test('an idle node looks every ten seconds, and every second again when it is woken', (t) => {
  const { idle, looksIn } = openNode(t);
  assert.equal(looksIn(60), 6);
  idle.wake();
  assert.equal(looksIn(IDLE_AFTER_S), IDLE_AFTER_S);
});

test('a file that another program writes wakes it', async (t) => {
  const { folder, looksIn, woken } = openNode(t);
  assert.equal(looksIn(10), 1);
  writeFileSync(join(folder, 'join.json'), '{}');
  await woken;
  assert.equal(looksIn(5), 5);
});

test('a new address wakes it within two seconds', (t) => {
  const { idle, looksIn, machine } = openNode(t);
  looksIn(10);
  assert.equal(idle.isIdle, true);
  machine.addresses = '192.0.2.2';
  looksIn(2);
  assert.equal(idle.isIdle, false);
});

test('a node without quorum, or with a change under way, never becomes idle', (t) => {
  assert.equal(openNode(t, { isSettled: false }).looksIn(100), 100);
});

test('a node that cannot watch its files never becomes idle', (t) => {
  assert.equal(openNode(t, { hasFolder: false }).looksIn(100), 100);
});

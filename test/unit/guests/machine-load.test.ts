/** The numbers on the cards of the ring: measured rarely, and changed only when it matters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoadMeter } from '../../../agent/os/load.ts';
import { countGuests } from '../../../agent/guests/guests.ts';

test('load is measured every 5 s, and small changes are not reported', () => {
  let machine = { busyMs: 0, wholeMs: 0, memoryUsed: 400, memoryTotal: 1000 };
  const meter = new LoadMeter(0, () => machine);
  const after = (nowMs: number, busyMs: number, memoryUsed: number) => {
    machine = { busyMs: machine.busyMs + busyMs, wholeMs: machine.wholeMs + 1000, memoryUsed, memoryTotal: 1000 };
    return meter.load(nowMs);
  };
  assert.equal(after(1_000, 0, 400), null);
  const first = after(5_000, 500, 400);
  assert.deepEqual(first, { cpu: 0.25, memoryUsed: 400, memoryTotal: 1000 });
  assert.equal(after(10_000, 260, 410), first);
  assert.deepEqual(after(15_000, 900, 410), { cpu: 0.9, memoryUsed: 410, memoryTotal: 1000 });
});

test('guests are counted by node from .vmlist', () => {
  const guest = (node: string) => ({ node, type: 'qemu', version: 1 });
  const text = JSON.stringify({ version: 4, ids: { 100: guest('pve1'), 101: guest('pve2'), 102: guest('pve1') } });
  assert.deepEqual(countGuests(text), [
    { node: 'pve1', guests: 2 },
    { node: 'pve2', guests: 1 },
  ]);
  assert.deepEqual(countGuests('{\n"version": 1\n\n}\n'), []);
});

/** The wait for descriptors outside of the event loop, with doorbells as the descriptors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn, setTimeout as pause } from 'node:timers/promises';
import { openDoorbell, ringDoorbell, type Doorbell } from '../../agent/node/doorbell.ts';
import { expectMore } from '../../agent/node/watch-descriptor.ts';

function doorbell(rung: (self: Doorbell) => void): Doorbell {
  const opened: Doorbell | null = openDoorbell(() => opened && rung(opened));
  assert.ok(opened !== null);
  return opened;
}

/** Rings a doorbell again from its own handler, and counts the rings and the turns of the event loop meanwhile. */
async function ringInRow(isExpected: boolean, rings: number): Promise<number> {
  let left = rings;
  const bell = doorbell(({ fd }) => {
    left -= 1;
    if (isExpected) expectMore();
    if (left > 0) ringDoorbell(fd);
  });
  ringDoorbell(bell.fd);
  let turns = 0;
  for (; left > 0; turns += 1) await turn();
  bell.close();
  return turns;
}

test('without a write under way, each ring goes through the event loop', async () => {
  assert.ok((await ringInRow(false, 200)) >= 200);
});

test('while more is expected, many rings share a turn of the event loop, and it still gets turns', async () => {
  const turns = await ringInRow(true, 20_000);
  assert.ok(turns > 3 && turns < 5_000, `${turns} turns`);
});

test('a descriptor that another handler has closed is not served any more', async () => {
  const served: string[] = [];
  const first = doorbell(() => {
    served.push('first');
    second.close();
    expectMore();
  });
  const second = doorbell(() => served.push('second'));
  ringDoorbell(second.fd);
  ringDoorbell(first.fd);
  while (served.length === 0) await turn();
  await pause(20);
  first.close();
  assert.deepEqual(served, ['first']);
});

/** A firewall that blocks the direct acks beside Corosync stops no writer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mutatedCopy, removeCopy } from '../defects/mutant.ts';
import type * as BlockedModule from './blocked-acks.ts';
import { writeThroughFirewall } from './blocked-acks.ts';

const goesOn = ({ blocked, open }: ReturnType<typeof writeThroughFirewall>): boolean => blocked > open / 3;

test('writes go on through the total order within a second, and directly again when the way opens', () => {
  const run = writeThroughFirewall();
  assert.ok(run.open > 100 && goesOn(run) && run.slowest < 1_000 && run.reopened > 0.8 * run.open, JSON.stringify(run));
});

test('a planted defect is caught: a path counts although its pings get no answer', async () => {
  const find = 'if (path.pings >= PINGS_UNTIL_LOST) path.link = null;';
  const { directory, load } = mutatedCopy({ file: 'agent/core/replica/ack-paths.ts', find, replace: '' });
  try {
    const run = ((await load('replica/blocked-acks.ts')) as typeof BlockedModule).writeThroughFirewall();
    assert.ok(!goesOn(run), JSON.stringify(run));
  } finally {
    removeCopy(directory);
  }
});

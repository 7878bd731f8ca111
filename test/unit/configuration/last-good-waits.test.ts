/** A node that is alone with a new corosync.conf returns to the old one, unless the others are about to follow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf, setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { LastGood } from '../../../agent/rollout/last-good/keep-last-good.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { instantAt } from './instants.ts';

const OLD = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'off',
  nodes: [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `n${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${id}` }],
  })),
});
const MOVED = setConfigVersion(OLD.replaceAll('10.0.0.', '10.9.0.'), 2);
const ALONE: EngineStatus = {
  engine: 'corosync',
  state: { kind: 'operational' },
  clusterName: 'c',
  configVersion: 2,
  transport: 'knet',
  localNode: nodeId(1),
  ringId: null,
  members: [],
  links: [],
  quorum: { quorate: false, expectedVotes: 3, highestExpected: 3, totalVotes: 1, quorum: 2, flags: [] },
};

/** How often the engine restarted in two minutes alone with the new file. */
async function restarts(isAwaited: boolean): Promise<number> {
  let record: ConfRecord = {
    proven: [{ text: OLD, engine: 'corosync', started: true }],
    refused: null,
    starts: { text: MOVED, count: 1 },
  };
  let now = 0;
  let count = 0;
  const lastGood = new LastGood({
    status: () => ALONE,
    engine: () => 'corosync',
    conf: () => MOVED,
    onTrial: () => false,
    record: { read: () => record, change: async (next) => void (record = next(record)) },
    restartEngine: async () => void (count += 1),
    isAwaited: async () => isAwaited,
    ask: async () => [],
    monotonic: () => now,
    instant: () => instantAt(now),
    log: () => undefined,
  });
  for (; now < 120_000; now += 1_000) await lastGood.look();
  return count;
}

test('a node that moved to another network first waits for those that have the same file', async () => {
  assert.equal(await restarts(true), 0);
  assert.ok((await restarts(false)) > 0);
});

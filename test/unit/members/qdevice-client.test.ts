/** A rollback of QDevice settings must not restart the client while quorum depends on its vote, and must restart it afterwards. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openQDeviceClient, type QDeviceClient } from '../../../agent/changes/qdevice/client.ts';
import { newConf, withDevice } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { memoryNode } from './memory-node.ts';

const nodes = [1, 2].map((id) => ({
  nodeId: id,
  name: `pve${id}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${id}` }],
}));
const BASE = newConf({ clusterName: 'lab', transport: 'knet', secauth: 'on', nodes });
const OLD = withDevice(BASE, 'old.example');
const NEW = withDevice(BASE, 'new.example');

/** Simulates node 1 of a two-node cluster. Node 2 is offline, and corosync-qdevice runs with the settings of NEW. */
async function startNode({ isDiskFull = false } = {}) {
  const state = { isPeerOnline: false, isConnected: true, now: 0, starts: 0, pending: null as string | null };
  const status = (): EngineStatus => ({
    engine: 'corosync',
    state: state.isConnected ? { kind: 'operational' } : { kind: 'down', reason: 'not connected yet' },
    clusterName: 'lab',
    configVersion: 1,
    transport: 'knet',
    localNode: nodeId(1),
    ringId: null,
    links: [],
    members: nodes.map((node) => ({
      ...node,
      nodeId: nodeId(node.nodeId),
      local: node.nodeId === 1,
      state: node.nodeId === 1 || state.isPeerOnline ? 'member' : 'absent',
    })),
    quorum: {
      quorate: state.isConnected,
      expectedVotes: 3,
      highestExpected: 3,
      totalVotes: state.isPeerOnline ? 3 : 2,
      quorum: 2,
      flags: ['Qdevice'],
      witness: { host: 'new.example', votes: 1, members: [{ nodeId: nodeId(1), client: 'answers', votes: true }] },
    },
  });
  const open = (): QDeviceClient =>
    openQDeviceClient({
      engine: { kind: () => 'corosync', status },
      services: { restart: () => assert.fail('no credentials'), stop: () => assert.fail('the QDevice stays') },
      packages: memoryNode('pve1').ports.packages,
      // Starting corosync-qdevice begins with this read, so it counts the starts. It fails, so that no real certificate is installed.
      tree: { read: () => Promise.reject(new Error(`start ${(state.starts += 1)}`)) },
      putKey: () => undefined,
      pendingSettings: {
        read: () => state.pending,
        write: (settings) => {
          if (isDiskFull) throw new Error('ENOSPC');
          state.pending = settings;
        },
      },
      monotonic: () => state.now,
      log: () => undefined,
    });
  const client = open();
  await client.keep(NEW);
  return { client, open, state };
}

describe('the QDevice client after a rollback', () => {
  test('restarts once the other node is back, also if /run is full', async () => {
    const { client, state } = await startNode({ isDiskFull: true });
    client.protectQuorum(OLD);
    await client.keep(OLD);
    assert.equal(state.starts, 0);
    Object.assign(state, { isPeerOnline: true, now: 60_000 });
    await client.keep(OLD);
    assert.equal(state.starts, 1);
  });

  for (const restartsAgent of [false, true]) {
    test(`restarts once the other node is back${restartsAgent ? ', also if the agent has restarted' : ''}`, async () => {
      const { client: first, open, state } = await startNode();
      first.protectQuorum(OLD);
      await first.keep(OLD);
      const client = restartsAgent ? open() : first;
      for (const isConnected of [false, true]) {
        state.isConnected = isConnected;
        await client.keep(OLD);
      }
      state.isPeerOnline = true;
      await client.keep(OLD);
      assert.equal(state.starts, 0);

      state.now += 60_000;
      await client.keep(OLD);
      assert.deepEqual([state.starts, state.pending], [1, null]);
      await open().keep(OLD);
      assert.equal(state.starts, 1);
    });
  }
});

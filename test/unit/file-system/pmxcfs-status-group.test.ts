/** Checks that the nodes of a cluster send their load and memory figures at the same moments. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Delivery, Group } from '../../../agent/core/engine/engine.ts';
import { StatusGroup } from '../../../agent/pmxcfs/status-group.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

test('nodes that were started at different times soon send together, every ten seconds', async (t) => {
  let seconds = 0;
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(performance, 'now', () => seconds * 1_000);
  const receivers: ((message: Delivery) => void)[] = [];
  const sentAt = new Map<number, number[]>();
  const start = async (self: number): Promise<StatusGroup> => {
    const group: Group = {
      name: 'status',
      direct: () => undefined,
      multicast: async (payload: Uint8Array) => {
        sentAt.set(self, [...(sentAt.get(self) ?? []), seconds]);
        await Promise.resolve();
        for (const receive of receivers) receive({ sender: nodeId(self), payload, place: 'ordered' });
      },
      onDeliver: (receive) => {
        receivers.push(receive);
        return () => undefined;
      },
      onView: () => () => undefined,
      onConnection: () => () => undefined,
      leave: () => Promise.resolve(),
    };
    const engine = { group: () => Promise.resolve(group) };
    const node = new StatusGroup({ hostname: `pve${self}`, self, engine, changed: () => undefined });
    await node.start();
    return node;
  };
  const runUntil = async (end: number): Promise<void> => {
    while (seconds < end) {
      seconds += 1;
      t.mock.timers.tick(1_000);
      await new Promise(setImmediate);
    }
  };
  const nodes: StatusGroup[] = [];
  for (const self of [1, 2, 3]) {
    nodes.push(await start(self));
    await runUntil(self * 3);
  }
  await runUntil(45);
  for (const node of nodes) await node.close();
  await runUntil(70);
  const lastThree = [...sentAt.values()].map((times) => times.slice(-3));
  assert.deepEqual(lastThree, Array(3).fill([16, 26, 36]));
});

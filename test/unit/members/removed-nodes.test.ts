import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { removalAmong } from '../../../agent/rollout/news/removed-nodes.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';

const conf = (...ids: number[]): string =>
  newConf({
    clusterName: 'c',
    transport: 'udpu',
    secauth: 'off',
    nodes: ids.map((id) => ({
      nodeId: id,
      name: `n${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    })),
  });

test('a node that was deleted from corosync.conf while it was off learns by whom, from the last change that was kept', () => {
  const change = (kind: 'confirmed' | 'reverted', author: string, before: string, after: string): Rollout =>
    ({
      id: author,
      author,
      change: { kind: 'conf', before, after },
      outcome: { kind, by: author, atMs: 7, reason: '' },
    }) as unknown as Rollout;
  const ended = [
    change('reverted', 'eve', conf(1, 2, 3), conf(1, 2)),
    change('confirmed', 'ann', conf(1, 2, 3), conf(1, 2)),
  ];
  assert.deepEqual(removalAmong(ended, 3), { by: 'ann', atMs: 7 });
  assert.equal(removalAmong(ended, 2), null);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RingHistory } from '../../../agent/engine/bundled/ring-history.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { PathStatus } from '../../../agent/core/totem/links/link-types.ts';

const one = nodeId(1);
const two = nodeId(2);
const three = nodeId(3);
const path = (link: number, heardAt: number | null): PathStatus => ({
  link,
  peer: three,
  address: '10.0.0.3',
  state: 'up',
  since: 0,
  heardAt,
  latencyUs: 100,
  mtu: 1500,
  failures: 0,
});

function history(links: readonly PathStatus[]) {
  const logged: string[] = [];
  const ports = { nameOf: (node: number) => `pve${node}`, tokenTimeout: () => 1000, links: () => links };
  return { logged, history: new RingHistory({ ...ports, log: (_, message) => logged.push(message) }) };
}

test('for a silent node the link on which it was heard last is reported, until it is back', () => {
  const { logged, history: ring } = history([path(0, 7000), path(1, 8760)]);
  const cause = { kind: 'token-lost', by: one } as const;
  ring.changed([one, two], cause, [{ node: three, absence: { kind: 'silent' } }], 10_000, 5);
  const reason = 'token lost after 1000 ms; last heard 1240 ms earlier, on link 1';
  assert.deepEqual(logged, [`pve3 (node 3) left the membership: ${reason}`]);
  assert.deepEqual(ring.departure(three), { atMs: 5, reason });
  assert.equal(ring.changed([one, two, three], { kind: 'joined', node: three }, [], 11_000, 6), 'pve3 asked to join');
  assert.equal(ring.departure(three), undefined);
});

test('a node that was stopped is not reported as silent', () => {
  const { history: ring } = history([]);
  ring.changed([one, two], { kind: 'stopped', node: three }, [{ node: three, absence: { kind: 'stopped' } }], 1, 5);
  assert.equal(ring.departure(three)?.reason, 'its engine was stopped');
});

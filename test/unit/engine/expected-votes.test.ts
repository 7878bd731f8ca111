/** Tests that the votes of "pvecm expected" stay after a reload, although both engines then forget them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withExpectedVotes } from '../../../agent/rollout/expected-votes.ts';

/** Makes a node that has quorum alone among `nodes`, and that counts the votes anew some time after a reload. */
function lonelyNode(nodes: number, expected: number) {
  let now = 0;
  let countsAt = Infinity;
  const set: number[] = [];
  const status = () => {
    const expectedVotes = now < countsAt ? expected : (set.at(-1) ?? nodes);
    const members = Array.from({ length: nodes }, (_, index) => {
      return { votes: 1, state: index === 0 ? 'member' : 'absent' } as const;
    });
    return { members, quorum: { expectedVotes, quorate: expectedVotes < 2 } };
  };
  const ports = {
    clock: { now: () => now, monotonic: () => now, sleep: (ms: number) => Promise.resolve(void (now += ms)) },
    status,
    setExpectedVotes: (votes: number) => Promise.resolve(void set.push(votes)),
  };
  const reload = (): Promise<string> => {
    countsAt = now + 100;
    return Promise.resolve('reloaded');
  };
  return { ports, reload, set, status };
}

test('the votes that were expected before a reload are expected after it', async () => {
  const node = lonelyNode(3, 1);
  assert.equal(await withExpectedVotes(node.ports, node.reload), 'reloaded');
  assert.deepEqual(node.set, [1]);
  assert.equal(node.status().quorum.quorate, true);
});

test('votes that nobody has lowered are left alone', async () => {
  const node = lonelyNode(1, 1);
  await withExpectedVotes(node.ports, node.reload);
  assert.deepEqual(node.set, []);
});

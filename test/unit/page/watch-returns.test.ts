import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextTick, reactive } from 'vue';
import { watchReturns } from '../../../renderer/features/apply/watch-returns.ts';

/** Starts with nodes 2 and 3 off. The returned function applies a change, and resolves to the number of `onReturn` calls so far. */
function watchTwoAbsentNodes() {
  const state = reactive({ absent: [2, 3], connected: ['h1'] });
  let plans = 0;
  watchReturns(
    () => state.absent.map((nodeId) => ({ nodeId, hostId: `h${nodeId}` })),
    (hostId) => state.connected.includes(hostId),
    () => (plans += 1),
  );
  return async (change: Partial<typeof state>): Promise<number> => {
    Object.assign(state, change);
    await nextTick();
    return plans;
  };
}

test('a node that returns after the login causes one new plan', async () => {
  const change = watchTwoAbsentNodes();
  assert.equal(await change({ connected: ['h1', 'h3'] }), 0);
  assert.equal(await change({ absent: [2] }), 1);
  assert.equal(await change({ absent: [2], connected: ['h1', 'h3'] }), 1);
});

test('a node that returns before the login causes another plan after the login', async () => {
  const change = watchTwoAbsentNodes();
  assert.equal(await change({ absent: [] }), 1);
  assert.equal(await change({ connected: ['h1', 'h3'] }), 2);
  assert.equal(await change({ connected: ['h1', 'h2', 'h3'] }), 3);
  assert.equal(await change({ connected: ['h1'] }), 3);
  assert.equal(await change({ connected: ['h1', 'h2', 'h3'] }), 3);
});

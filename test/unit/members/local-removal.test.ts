/** Cancels the removal of the node on which the command runs. The result must say what happens to the node. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { followLocalRemoval } from '../../../agent/changes/remove/local-removal.ts';
import { DEPART } from '../../../agent/changes/remove/remove-node.ts';
import { Cancelled } from '../../../agent/core/procedure.ts';
import { RECORD_FILE, type Rollout } from '../../../agent/core/rollout/record.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import { memoryNode } from './memory-node.ts';

/** Cancels a removal that is in this stage. If that is too late, the removal ends as `afterwards` says. */
function cancelIn(stage: number, afterwards: 'standalone' | 'rolled back') {
  const node = memoryNode('pve1');
  const rollout: Rollout = {
    id: 'removal',
    author: 'root@pve1',
    startedOn: 'pve1',
    startedMs: 0,
    change: { kind: 'dissolution', leaving: [{ nodeId: 1, name: 'pve1' }] },
    nodes: [2, 3],
    stages: [{ name: 'check', withinMs: 15_000 }, DEPART],
    stage,
    turn: null,
    undo: null,
    outcome: null,
  };
  node.running.pmxcfs = true;
  node.conf = 'totem {\n  version: 2\n}\n';
  node.tree = new Map([[RECORD_FILE, JSON.stringify(rollout)]]);
  const result = followLocalRemoval(node.ports, rollout, AbortSignal.abort(), () => {
    if (afterwards === 'standalone') node.conf = null;
    else node.tree?.set(RECORD_FILE, JSON.stringify({ ...rollout, undo: { by: 'pve2', reason: 'pve3 is offline' } }));
  });
  return { result, readUndo: async () => (await lastRollout(node.ports.tree))?.undo };
}

describe('a canceled removal of the local node', () => {
  test('is rolled back while the other nodes check it', async () => {
    const { readUndo, result } = cancelIn(0, 'standalone');
    await assert.rejects(result, Cancelled);
    assert.deepEqual(await readUndo(), { by: 'root@pve1', reason: 'it was canceled', cause: { code: 'person' } });
  });

  test('succeeds when the node is already leaving', async () => {
    const { readUndo, result } = cancelIn(1, 'standalone');
    await result;
    assert.equal(await readUndo(), null);
  });

  test('reports the reason when it was too late and the other nodes roll back', async () => {
    await assert.rejects(cancelIn(1, 'rolled back').result, /pve3 is offline/);
  });
});

/** Tests a return to an older agent: it refuses or ignores the records of the newer one, and names them. */
import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { beginRollout, endedRollouts, unreadRecords } from '../../../agent/rollout/store.ts';
import { countNewer, readTasks } from '../../../agent/os/task-files.ts';
import { memoryNode } from '../members/memory-node.ts';

const RECORD = 'ringmaster/rollout.json';
const rollout: Rollout = {
  id: 'r1',
  author: 'ann@desk',
  startedOn: 'pve1',
  startedMs: 1,
  change: { kind: 'dissolution', leaving: [] },
  nodes: [1],
  stages: [],
  stage: 0,
  turn: null,
  undo: null,
  outcome: null,
};

function nodeWith(record: string) {
  const node = memoryNode('pve1');
  node.tree = new Map([[RECORD, record]]);
  node.running.pmxcfs = true;
  return node;
}

test('no change begins over the record of a newer agent', async () => {
  const newer = JSON.stringify({ ...rollout, format: 2 });
  const node = nodeWith(newer);
  await assert.rejects(
    beginRollout(node.ports.tree, { ...rollout, id: 'r2' }),
    /has format 2, but this node's agent supports format 1: install the newer agent/,
  );
  assert.equal(node.tree?.get(RECORD), newer);
  assert.deepEqual(await unreadRecords(node.ports.tree), [RECORD]);
});

test('a damaged record is kept beside the ended ones', async () => {
  const node = nodeWith('{');
  await beginRollout(node.ports.tree, rollout);
  assert.equal(node.tree?.get('ringmaster/history/damaged.json'), '{');
  assert.deepEqual(await unreadRecords(node.ports.tree), ['ringmaster/history/damaged.json']);
  assert.deepEqual(await endedRollouts(node.ports.tree), []);
});

test('tasks of a newer format stay in the log and are counted', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-newer-'));
  try {
    cpSync(join(import.meta.dirname, '../../fixtures/formats/task-log-1'), folder, { recursive: true });
    const file = join(folder, '2026.jsonl');
    appendFileSync(file, '{"format":2,"id":"new"}\n{"cut sh');
    const text = readFileSync(file, 'utf8');
    assert.deepEqual([readTasks(folder).length, countNewer(folder)], [7, 1]);
    assert.equal(readFileSync(file, 'utf8'), text);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

/** What pmxcfs does with a corosync.conf that "pvecm conf install" has put on its node. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  DISCARD_AFTER_MS,
  PUBLISH_AFTER_MS,
  RepairedFollower,
  type RepairedPorts,
} from '../../../agent/changes/edit-conf/repaired-follower.ts';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { REPAIRED_CONF_FILE, repairedConfStore, type RepairedConf } from '../../../agent/node/repaired-conf.ts';
import { endedRollouts } from '../../../agent/rollout/store.ts';
import { memoryNode } from '../members/memory-node.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const OLD = new SimulatedCluster('agent', 3).conf;
const INSTALLED = OLD.replace('192.0.2.3', '192.0.2.13');
const REPAIRED = setConfigVersion(INSTALLED, 6);

/** Node 1 has the repaired file. `disks` has the files of the other online nodes. */
function repairedNode(state: RepairedConf['state'] = 'installed') {
  const memory = memoryNode('n1');
  memory.tree = new Map([['corosync.conf', OLD]]);
  memory.running.pmxcfs = true;
  const { clock, tree } = memory.ports;
  const node = {
    local: INSTALLED,
    running: INSTALLED,
    confirmed: [] as string[],
    record: { text: REPAIRED, before: OLD, author: 'ann', startedMs: 0, state } as RepairedConf | null,
    disks: [INSTALLED],
    hasQuorum: true,
    fault: null as string | null,
    shared: () => memory.tree?.get('corosync.conf') ?? null,
  };
  let now = 0;
  const ports: RepairedPorts = {
    self: { nodeId: 1, name: 'n1' },
    tree,
    clock,
    monotonic: () => now,
    digest: (text) => text,
    log: () => undefined,
    disk: { writeConf: (text) => void (node.local = text) },
    startFault: async () => (node.fault === null ? null : { kind: 'cannot-start', reason: node.fault, line: null }),
    confirmed: { add: async (text) => void node.confirmed.push(text) },
    engine: {
      kind: () => 'corosync',
      readBack: async (text) => (text === node.running ? [] : ['differs']),
      reload: async () => ((node.running = node.local), { needsRestart: [] }),
    },
  };
  const follower = new RepairedFollower(ports, {
    read: () => node.record,
    write: (record) => void (node.record = record),
    remove: () => void (node.record = null),
  });
  /** Looks now and after this time, and then once more. */
  const pass = async (ms: number): Promise<void> => {
    for (const step of [0, ms, 0]) {
      now += step;
      const facts = [node.local, ...node.disks].map((text, index) => {
        const disk = { digest: text, version: versionOf(text) };
        return [index + 1, { nodeId: index + 1, name: `n${index + 1}`, disk, running: disk.version }] as const;
      });
      const ring = new Set(facts.map(([nodeId]) => nodeId));
      const seen = { treeConf: node.shared(), treeWritable: node.hasQuorum };
      await follower.follow(node.local, { ...seen, ring, facts: new Map(facts) });
    }
  };
  return { node, pass, memory, history: () => endedRollouts(tree) };
}

test('without quorum the node keeps the file for any time, under the old version', async () => {
  const { node, pass } = repairedNode('publish');
  node.hasQuorum = false;
  await pass(1000 * DISCARD_AFTER_MS);
  assert.deepEqual([node.local, node.shared(), node.confirmed, node.record?.text], [INSTALLED, OLD, [], REPAIRED]);
});

test('the file is published on request, when all nodes are online, or when no further node comes', async () => {
  for (const [state, others, waitMs] of [
    ['publish', 1, 0],
    ['installed', 2, 0],
    ['installed', 1, PUBLISH_AFTER_MS],
  ] as const) {
    const { history, node, pass } = repairedNode(state);
    node.disks = Array.from({ length: others }, () => INSTALLED);
    if (waitMs > 0) {
      await pass(waitMs - 1);
      assert.equal(node.shared(), OLD);
    }
    await pass(1);
    assert.deepEqual([node.shared(), node.local, node.running, ...node.confirmed], Array(4).fill(REPAIRED));
    assert.equal(node.record, null);
    assert.deepEqual(
      (await history()).map(({ author }) => author),
      ['ann'],
    );
  }
});

test('a file whose version was not raised gets the next one', async () => {
  const { node, pass } = repairedNode();
  node.record = { text: INSTALLED, before: OLD, author: 'ann', startedMs: 0, state: 'publish' };
  await pass(0);
  assert.equal(node.shared(), REPAIRED);
});

test('a temporary file, and one that an online node lacks, give way to the file of the cluster', async () => {
  for (const [state, other] of [
    ['temporary', INSTALLED],
    ['publish', OLD],
  ] as const) {
    const { node, pass } = repairedNode(state);
    node.disks = [other];
    await pass(DISCARD_AFTER_MS - 1);
    assert.deepEqual([node.local, node.shared()], [INSTALLED, OLD]);
    await pass(1);
    // A reload of Corosync would also load the file that the other node still has.
    assert.deepEqual([node.local, node.running], [OLD, other === OLD ? OLD : INSTALLED]);
    node.disks = [OLD];
    await pass(0);
    assert.deepEqual([node.running, node.shared(), node.record, node.confirmed], [OLD, OLD, null, []]);
  }
});

test('a newer file of the cluster wins, unless the node cannot start with it', async () => {
  const newer = setConfigVersion(OLD.replace('3000', '4000'), 6);
  for (const fault of [null, 'the address is not local']) {
    const { memory, node, pass } = repairedNode('publish');
    memory.tree?.set('corosync.conf', newer);
    node.fault = fault;
    await pass(0);
    assert.deepEqual([node.local, node.shared()], [fault === null ? newer : INSTALLED, newer]);
  }
});

test('the record outlasts the moment before its file is written, and ends when a third file arrives', async () => {
  const { node, pass } = repairedNode();
  node.local = OLD;
  await pass(0);
  assert.notEqual(node.record, null);
  node.local = setConfigVersion(OLD, 7);
  await pass(0);
  assert.equal(node.record, null);
});

test('a damaged record and one of a newer agent are put aside', (t) => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-repaired-'));
  t.after(() => rmSync(home, { recursive: true }));
  t.mock.method(process.stderr, 'write', () => true);
  for (const text of ['{"format":1,"text"', '{"format":2}']) {
    writeFileSync(join(home, REPAIRED_CONF_FILE), text);
    assert.equal(repairedConfStore({ home }).read(), null);
  }
  assert.match(readdirSync(home).join(), /^repaired-conf\.json\.damaged-[^,]+,repaired-conf\.json\.newer-[^,]+$/);
});

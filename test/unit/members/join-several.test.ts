/**
 * Tests how several nodes join with one new version of corosync.conf: their places, and the votes that they get afterwards.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { addNodeToCluster } from '../../../agent/changes/join/add-node.ts';
import { createCluster } from '../../../agent/changes/create/create.ts';
import type { AddNodeRequest } from '../../../agent/core/changes/join/new-node.ts';
import { preflightAdd } from '../../../agent/changes/join/preflight.ts';
import { owedVotes, withNextVote } from '../../../agent/changes/join/first-votes.ts';
import { FACTS, type Outcome, type Rollout } from '../../../agent/core/rollout/record.ts';
import type { ConfChange } from '../../../agent/core/rollout/kinds/conf-change.ts';
import { type MemoryNode, memoryNode, stepWatcher } from './memory-node.ts';

const request = (number: number): AddNodeRequest => ({
  name: `pve${number}`,
  addresses: [],
  offered: [{ address: `10.0.0.${number}`, prefix: 24 }],
  nodeId: null,
  votes: 1,
});
const pve2 = request(2);
const pve3 = request(3);
const pve4 = request(4);

async function member(): Promise<MemoryNode> {
  const node = memoryNode('pve1');
  const links = { links: [], linkMode: null, nodeId: null, votes: 1 };
  await createCluster(node.ports, { clusterName: 'lab', engine: 'totem', ...links }, stepWatcher());
  const facts = { nodeId: 1, name: 'pve1', disk: null, running: 1 };
  node.tree?.set(`${FACTS}/1.json`, JSON.stringify(facts));
  return node;
}

const votesIn = (text: string): (readonly [number | null, number])[] =>
  modelOf(text).nodelist.map(({ nodeId, votes }) => [nodeId, votes]);

describe('adding several nodes, on a member', () => {
  test('writes one version with all of them, which costs the cluster no quorum', async () => {
    const node = await member();
    const ticket = await addNodeToCluster(node.ports, pve2, stepWatcher(), [pve3, pve4]);
    assert.equal(ticket.nodeId, 2);
    assert.deepEqual(ticket.more, [
      { name: 'pve3', nodeId: 3 },
      { name: 'pve4', nodeId: 4 },
    ]);
    const shared = node.tree?.get('corosync.conf') ?? '';
    assert.equal(modelOf(shared).totem.configVersion, 2);
    assert.deepEqual(votesIn(shared), [
      [1, 1],
      [2, 0],
      [3, 0],
      [4, 0],
    ]);
    assert.equal(node.ports.engine.status()?.quorum.quorate, true);
  });

  test('refuses two with the same address, and changes nothing', async () => {
    const node = await member();
    const before = node.tree?.get('corosync.conf');
    const same = { ...pve3, addresses: [{ link: 0, address: '10.0.0.2' }] };
    await assert.rejects(
      addNodeToCluster(node.ports, pve2, stepWatcher(), [same]),
      /the address 10\.0\.0\.2 already belongs to pve2/,
    );
    assert.equal(node.tree?.get('corosync.conf'), before);
  });

  test('with several votes is refused, and the checks say so before', async () => {
    const node = await member();
    const { apart, place, places } = await preflightAdd(node.ports, pve2, [{ ...pve3, votes: 2 }]);
    assert.equal(apart, 'pve3 will have 2 votes');
    assert.deepEqual([place?.nodeId, places], [2, undefined]);
    await assert.rejects(
      addNodeToCluster(node.ports, pve2, stepWatcher(), [{ ...pve3, votes: 2 }]),
      /can only join one at a time: pve3 will have 2 votes/,
    );
  });

  test('is checked with a place for each', async () => {
    const { places } = await preflightAdd((await member()).ports, pve2, [pve3, pve4]);
    assert.deepEqual(
      places?.map(({ nodeId }) => nodeId),
      [2, 3, 4],
    );
  });
});

describe('the votes of nodes that joined together', async () => {
  const node = await member();
  await addNodeToCluster(node.ports, pve2, stepWatcher(), [pve3, pve4]);
  const conf = node.tree?.get('corosync.conf') ?? '';
  const ended = (change: Partial<ConfChange>, kind: Outcome['kind']): Rollout => ({
    id: kind,
    author: 'root@pve1',
    startedOn: 'pve1',
    startedMs: 0,
    nodes: [1],
    stages: [],
    stage: 0,
    turn: null,
    change: {
      kind: 'conf',
      fromVersion: 1,
      version: 2,
      before: '',
      after: '',
      method: 'reload',
      sentences: [],
      ...change,
    },
    undo: null,
    outcome: { kind, reason: '', by: '', atMs: 0 },
  });
  const join = ended({ voteless: [2, 3, 4] }, 'confirmed');

  test('are given one after the other, to those that are in the ring', () => {
    const first = withNextVote(conf, [2, 3, 4], new Set([1, 3, 4]));
    assert.deepEqual(first?.voteless, [2, 4]);
    assert.deepEqual(votesIn(first.after), [
      [1, 1],
      [2, 0],
      [3, 1],
      [4, 0],
    ]);
    assert.equal(withNextVote(first.after, [2], new Set([1, 3, 4])), null);
  });

  test('go to two at a time in a large cluster, but only from an even number of votes', () => {
    const ids = Array.from({ length: 12 }, (_, index) => index + 1);
    const node = (id: number, votes: number): string =>
      `node {\nname: pve${id}\nnodeid: ${id}\nquorum_votes: ${votes}\nring0_addr: 10.0.0.${id}\n}\n`;
    const votelessAfter = (voters: number): readonly number[] | undefined => {
      const text = `nodelist {\n${ids.map((id) => node(id, id <= voters ? 1 : 0)).join('')}}\ntotem {\nconfig_version: 1\n}\n`;
      return withNextVote(text, ids.slice(voters), new Set(ids))?.voteless;
    };
    assert.deepEqual(votelessAfter(8), [11, 12]);
    // With 9 and 11 votes, five old nodes could have quorum, and the other six too.
    assert.deepEqual(votelessAfter(9), [11, 12]);
  });

  test('stay owed after other changes, and after one that was rolled back', () => {
    const other = ended({}, 'confirmed');
    const rolledBack = ended({ voteless: [3, 4] }, 'reverted');
    assert.deepEqual(owedVotes([rolledBack, other, join], conf)?.nodeIds, [2, 3, 4]);
    assert.deepEqual(owedVotes([ended({ voteless: [3, 4] }, 'confirmed'), join], conf)?.nodeIds, [3, 4]);
  });

  test('are not given to a node that a person has left without one', () => {
    assert.equal(owedVotes([ended({ voteless: [] }, 'confirmed'), join], conf), null);
    assert.equal(owedVotes([], conf), null);
  });
});

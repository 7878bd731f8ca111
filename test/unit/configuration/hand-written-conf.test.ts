/**
 * Tests what a node does with a corosync.conf that somebody writes into the tree by hand. test/sim/rollout tests whole
 * clusters.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { addNode, newConf, raiseConfigVersion, removeNode, setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { whyNotInTree, whyNotNewer } from '../../../agent/changes/edit-conf/conf-refusal.ts';
import { rollbackCauseIn } from '../../../agent/core/health/older-findings.ts';
import { faultWords } from '../../../agent/rollout/last-good/choose-conf.ts';
import { rolloutByHand } from '../../../agent/changes/edit-conf/hand-written.ts';
import { isByHand, readRollout, type Rollout } from '../../../agent/core/rollout/record.ts';
import { noteRefusedEdit } from '../../../agent/rollout/task-log/hand-edit.ts';
import type { Task } from '../../../agent/core/task-log/task.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { memoryNode } from '../members/memory-node.ts';

const confOf = (...ids: readonly number[]): string =>
  newConf({
    clusterName: 'prod',
    transport: 'udpu',
    secauth: 'off',
    nodes: ids.map((id) => ({
      nodeId: id,
      name: `pve${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    })),
  });
const CONF = confOf(1);
const raised = (text: string): string => raiseConfigVersion(text, 1).text;
const changed = (edited: { ok: true; value: string } | { ok: false; error: string }): string =>
  edited.ok ? raised(edited.value) : assert.fail(edited.error);
const adding = (before: string, id: number): string =>
  changed(
    addNode(before, {
      nodeId: id,
      name: `pve${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    }),
  );

/** `ids`: the nodes in the file. `away`: those of them that are not in the ring. */
function statusOf(ids: readonly number[], away: readonly number[] = []): EngineStatus {
  const present = ids.length - away.length;
  return {
    engine: 'totem',
    state: { kind: 'operational' },
    clusterName: 'prod',
    transport: 'udpu',
    configVersion: 1,
    localNode: nodeId(1),
    ringId: null,
    links: [],
    members: ids.map((id) => ({
      nodeId: nodeId(id),
      name: `pve${id}`,
      votes: 1,
      addresses: [],
      local: id === 1,
      state: away.includes(id) ? 'absent' : 'member',
    })),
    quorum: {
      quorate: true,
      expectedVotes: ids.length,
      highestExpected: ids.length,
      totalVotes: present,
      quorum: Math.floor(ids.length / 2) + 1,
      flags: [],
    },
  };
}
const begun = (before: string, after: string, status: EngineStatus): Rollout =>
  rolloutByHand(
    { node: { hostname: 'pve1', clock: { now: () => 7, monotonic: () => 7, sleep: async () => undefined } }, status },
    { before, after },
    { author: 'ann@pve1', from: '192.0.2.9', asked: 'Write corosync.conf version 2 with mv' },
  );

describe('a corosync.conf that is written into the tree', () => {
  test('must be newer than the present one', () => {
    assert.equal(whyNotNewer(setConfigVersion(CONF, 2), CONF), null);
    assert.match(whyNotNewer(CONF.replace('debug: off', 'debug: on'), CONF) ?? '', /raise config_version to 2/);
    assert.match(whyNotNewer(CONF, setConfigVersion(CONF, 7)) ?? '', /1 is lower than the current one \(7\)/);
  });

  test('is refused at once where its own text shows a mistake', () => {
    const broken = setConfigVersion(CONF, 9).replace(/^\}$/m, '');
    assert.match(whyNotInTree(broken, CONF, 'totem') ?? '', /^line \d+: /);
  });

  test('brings no name that no command would give, unless it returns with an earlier file', () => {
    const odd = setConfigVersion(CONF, 9).replace('name: pve1', () => 'name: x$(touch /tmp/y)');
    assert.match(whyNotInTree(odd, CONF, 'totem') ?? '', /is not a valid node name/);
    assert.equal(
      whyNotInTree(odd, CONF, 'totem', () => [odd]),
      null,
    );
    assert.equal(whyNotInTree(setConfigVersion(odd, 10), odd, 'totem'), null);
  });
});

describe('its rollout', () => {
  const three = confOf(1, 2, 3);

  test('has the person and the request, and waits for nobody’s confirmation', () => {
    const { author, change, from, nodes, stages, undo } = begun(three, raised(three), statusOf([1, 2, 3]));
    assert.deepEqual([author, from, nodes, undo], ['ann@pve1', '192.0.2.9', [1, 2, 3], null]);
    assert.equal(change.kind === 'conf' && change.asked, 'Write corosync.conf version 2 with mv');
    assert.deepEqual(
      stages.map(({ name }) => name),
      ['check', 'install', 'load'],
    );
  });

  test('is known as one after an agent of the first release has written its record', () => {
    const { change, ...rollout } = begun(three, raised(three), statusOf([1, 2, 3]));
    assert.equal(change.kind, 'conf');
    const { asked: _, ...known } = change.kind === 'conf' ? change : assert.fail();
    assert.equal(isByHand(readRollout(JSON.stringify({ ...rollout, change: known })) ?? assert.fail()), true);
  });

  test('begins with its end when it would cut off a running node or cost the quorum', () => {
    const without3 = changed(removeNode(three, 3));
    assert.match(begun(three, without3, statusOf([1, 2, 3])).undo?.reason ?? '', /pve3 is online/);
    assert.equal(begun(three, without3, statusOf([1, 2, 3], [3])).undo, null);
    const weighty = raised(
      three.replaceAll('quorum_votes: 1', 'quorum_votes: 1').replace(/(nodeid: 3\n.*quorum_votes: )1/, '$15'),
    );
    assert.notEqual(weighty, raised(three));
    assert.match(begun(three, weighty, statusOf([1, 2, 3], [3])).undo?.reason ?? '', /quorum/);
  });

  test('does not change the address of a node that is away', () => {
    const moved = raised(three.replace('10.0.0.3', '10.0.0.9'));
    assert.match(begun(three, moved, statusOf([1, 2, 3], [3])).undo?.reason ?? '', /address of pve3 would change/);
    assert.equal(begun(three, moved, statusOf([1, 2, 3])).undo, null);
  });

  test('gives a person time to start a node whose vote is needed, and no longer than usual for another', () => {
    const loadMs = ({ stages }: Rollout): number => stages.at(-1)?.withinMs ?? 0;
    const usual = loadMs(begun(three, raised(three), statusOf([1, 2, 3])));
    assert.equal(loadMs(begun(CONF, adding(CONF, 2), statusOf([1]))), 150_000);
    const two = confOf(1, 2);
    assert.equal(loadMs(begun(two, adding(two, 3), statusOf([1, 2]))), usual);
  });
});

test('a refused write is in the log of tasks, without quorum on this node first', async () => {
  const { ports, tree } = memoryNode('pve1');
  const kept: Task[] = [];
  const writer = { login: { user: 'ann', from: '192.0.2.9' }, program: 'mv' };
  const attempt = { before: CONF, text: CONF.replace('debug: off', 'debug: on'), refusal: 'raise it', writer };
  const note = (access: TreeAccess): Promise<void> =>
    noteRefusedEdit(
      {
        hostname: 'pve1',
        tree: access,
        clock: ports.clock,
        process: null,
        engine: () => 'totem',
        append: (task) => void kept.push(task),
      },
      attempt,
    );
  await note(ports.tree);
  assert.equal(kept.length, 0);
  const [record] = [...(tree ?? [])].flatMap(([path, text]) => (path.includes('history/') ? readRollout(text) : []));
  assert.deepEqual(
    [record?.author, record?.outcome?.kind, record?.outcome?.reason],
    ['ann@pve1', 'refused', 'raise it'],
  );
  await note({ ...ports.tree, write: () => Promise.reject(new Error('EACCES: no quorum')) });
  assert.deepEqual(
    kept.map(({ by, detail, outcome, title }) => [by, detail, outcome, title]),
    [['ann@pve1', 'raise it', 'failed', 'Write corosync.conf version 1 with mv']],
  );
});

test('the line of a fault is found in the record of an older agent', () => {
  const fault = { kind: 'cannot-start', reason: 'pve2: nosuchhost cannot be resolved', line: 14 } as const;
  assert.deepEqual(rollbackCauseIn({ reason: faultWords(fault) }).rejected, { line: 14, reason: fault.reason });
  assert.equal(rollbackCauseIn({ reason: 'it is full' }).rejected, undefined);
});

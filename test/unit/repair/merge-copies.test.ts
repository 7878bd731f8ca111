/** The repair's forecast of a merge of our agent's /etc/pve, checked against what the replicas then do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RepairPlan, RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { readCopy } from '../../../electron/host/drivers/repair/read-stores.ts';
import { formed, has, type Group } from '../file-system/replica-group.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

/** n3 runs alone under a forced quorum. Each side writes these files. */
function split(majority: readonly string[], alone: readonly string[]): Group {
  const group = formed(3);
  group.strict = false;
  group.special.set(group.node(3), { quorate: true, needed: 1, expected: 1, byHand: true });
  group.partition([group.nodes.slice(0, 2), [group.node(3)]], 0);
  group.settle();
  for (const [id, names] of [
    [1, majority],
    [3, alone],
  ] as const)
    for (const target of names)
      group.submitOperation(group.node(id), { kind: 'write', target, data: Uint8Array.of(id), create: true }, target);
  group.settle();
  return group;
}

/** `fault` is what keeps n3 apart: the repair can replace a key, and cannot fix the network. */
function plan(group: Group, fault: 'key' | 'network', request: RepairRequest = {}): RepairPlan {
  const cluster = new SimulatedCluster('agent', 3);
  const node = cluster.node(2);
  const key = fault === 'key' ? 'another key' : 'first key';
  Object.assign(node, { key, network: Number(fault === 'network'), loaded: { text: cluster.conf, key, expected: 1 } });
  const evidence = cluster.evidence(({ hostname }) => {
    const { replica } = group.node(Number(hostname.slice(1)));
    const text = JSON.stringify(replica?.report());
    const copy = readCopy({ kind: 'said', code: 0, text });
    return { copy: copy ?? assert.fail() };
  });
  return cluster.plan(request, evidence);
}

for (const [majority, alone, keepDataOf, kept, discarded] of [
  [['a'], ['b'], undefined, 'n1', ['discard:n3']],
  [['a'], ['b'], 'n3', 'n3', ['discard:n1']],
  [[], ['b'], undefined, 'n3', []],
  [[], ['b'], 'n2', 'n1', ['discard:n3']],
] as const)
  test(`the majority wrote [${majority.join()}], the forced node [${alone.join()}], and ${keepDataOf ?? 'nobody'} is chosen: ${kept} wins`, () => {
    const group = split(majority, alone);
    const { confirmations, keepData, steps } = plan(group, 'key', { keepDataOf });
    assert.deepEqual(keepData, {
      selected: kept,
      options: [
        { node: 'n1', label: 'n1 and n2 (majority)' },
        { node: 'n3', label: 'n3 (forced quorum)' },
      ],
    });
    assert.deepEqual(
      confirmations.map(({ id }) => id),
      discarded,
    );
    const at = steps.findIndex(({ action }) => action.kind === 'prefer-data');
    if (keepDataOf === undefined) assert.equal(at, -1);
    else {
      assert.ok(at < steps.findIndex(({ action }) => action.kind === 'start'), 'before the nodes meet');
      assert.deepEqual([steps[at]?.where, steps[at]?.command], [kept, '/opt/agent pmxcfs prefer --choice 1']);
      group.prefer(group.node(Number(kept.slice(1))), 1);
    }
    group.settle();
    group.special.clear();
    group.heal();
    assert.equal(has(group.node(2), 'b'), kept === 'n3');
    assert.equal(
      group.nodes.some(({ asides }) => asides.length > 0),
      discarded.length > 0,
    );
  });

test('a forced node without changes offers no choice', () => {
  const { confirmations, keepData, steps } = plan(split(['a'], []), 'key');
  assert.deepEqual([confirmations, keepData], [[], null]);
  assert.ok(steps.length > 0 && steps.every(({ action }) => action.kind !== 'prefer-data'));
});

test('while the network is down, the cards name the files, and the first step records the choice', () => {
  const group = split(['a', 'same name'], ['b', 'same name']);
  assert.deepEqual(
    plan(group, 'network').keepData?.options.map(({ label, side }) => [label, side?.changes]),
    [
      ['n1 and n2', ['a', 'its version of same name']],
      ['n3', ['b', 'its version of same name']],
    ],
  );
  const preferOn = (request: RepairRequest): string[] =>
    plan(group, 'network', request).steps.flatMap(({ command, where }) =>
      command.includes('pmxcfs prefer --choice 1') ? where : [],
    );
  assert.deepEqual([preferOn({}), preferOn({ keepDataOf: 'n3' })], [['n1'], ['n3']]);
});

test('lowering the votes says who wins later', () => {
  const cluster = new SimulatedCluster('agent', 3);
  for (const index of [1, 2]) Object.assign(cluster.node(index), { isOn: false, loaded: null });
  assert.match(
    cluster.plan({ missingNodes: 'temporary' }).warnings.join(),
    /unless those nodes have changed files as a majority/,
  );
});

test('a damaged or missing answer leaves the copy unknown', () => {
  assert.equal(readCopy({ kind: 'said', code: 0, text: '{"version":' }), null);
  assert.equal(readCopy({ kind: 'said', code: 1, text: 'pmxcfs: timeout' }), null);
  assert.equal(readCopy({ kind: 'cut' }), null);
});

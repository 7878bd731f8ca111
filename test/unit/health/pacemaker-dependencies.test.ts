/** The search for the resource that keeps others from running, in long chains and in circles of constraints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foldGraph } from '../../../agent/core/health/pacemaker/fold-graph.ts';
import { NAMES } from '../adopted/recorded-cluster.ts';
import { inventAnswers, inventChains, type InventedResource } from './many-resources.ts';
import { answerOf, assessAnswers, listFaults } from './pacemaker-answers.ts';

const assess = (resources: readonly InventedResource[]) => assessAnswers(inventAnswers(resources));

test('a chain of any length has one cause, which lists all its resources', () => {
  const { findings } = assess(inventChains(3000, 3000, { bannedFrom: NAMES }).toReversed());
  assert.deepEqual(
    findings.filter(({ check }) => check === 'workloads').map(({ cause, workloads }) => [cause, workloads?.length]),
    [['No node can run r0: r0 is banned from db1, db2 and db3.', 3000]],
  );
});

test('resources that wait for each other share their cause, whichever comes first', () => {
  const circle = [
    { id: 'ip', beside: ['web'] },
    { id: 'web', after: ['ip', 'disk'] },
  ];
  for (const both of [circle, circle.toReversed()]) {
    const cluster = assess([...both, { id: 'disk', isDisabled: true }]);
    assert.match(listFaults(cluster).join(), /^info dependency-off: (ip and web|web and ip) are stopped, [^:]*$/);
    assert.equal(answerOf(cluster, 'workloads', 'ip'), 'off: Depends on disk, which is disabled.');
    const failed = both.map((resource) => (resource.id === 'web' ? { ...resource, failedOn: NAMES } : resource));
    const [only = '', ...others] = listFaults(assess([...failed, { id: 'disk', node: 'db1' }]));
    assert.match(only, /^error fail-count: (ip and web|web and ip) are not running: web has reached its failure limit/);
    assert.deepEqual(others, []);
  }
});

test('an unmanaged resource counts as stopped on purpose only while no node is fenced', () => {
  const answers = inventAnswers([
    { id: 'web', isUnmanaged: true },
    { id: 'ip', after: ['web'] },
  ]);
  assert.equal(
    answerOf(assessAnswers(answers), 'workloads', 'ip'),
    'off: Depends on web, which is unmanaged and stopped.',
  );
  const event = '<fence_event action="reboot" target="db3" status="success" completed="2023-11-14 22:12:00Z"/>';
  const monitor = (answers['monitor'] ?? '')
    .replace('id="3" online="true"', 'id="3" online="false"')
    .replace('</pacemaker-result>', `<fence_history>${event}</fence_history>$&`);
  assert.equal(
    answerOf(assessAnswers({ ...answers, monitor }), 'workloads', 'web'),
    'unknown: Unmanaged and stopped. web may have stopped when db3 failed.',
  );
});

test('a resource shares the bans of all that it must run with', () => {
  const cluster = assess([
    { id: 'disk', node: 'db1', bannedFrom: ['db2'] },
    { id: 'ip', node: 'db1', beside: ['disk'] },
    { id: 'web', beside: ['ip'], bannedFrom: ['db1', 'db3'] },
  ]);
  assert.deepEqual(listFaults(cluster), [
    'error resource-banned: web is not running: web is banned from db1 and db3, and disk is banned from db2.',
  ]);
});

test('each node of a graph is read once, and gets all that it reaches', () => {
  let seed = 1;
  const roll = (sides: number): number => (seed = (seed * 48_271) % 0x7f_ff_ff_ff) % sides;
  for (let round = 0; round < 200; round += 1) {
    const edges = Array.from({ length: 12 }, () => Array.from({ length: roll(3) }, () => roll(12)));
    const read: number[] = [];
    const reach = foldGraph<number, Set<number>>(
      (node) => {
        read.push(node);
        return edges[node] ?? [];
      },
      (circle, reached) => new Set([...circle, ...reached.flatMap((nodes) => [...nodes])]),
    );
    for (const start of edges.keys()) {
      const expected = new Set([start]);
      for (const node of expected) for (const other of edges[node] ?? []) expected.add(other);
      assert.deepEqual(reach(start), expected, JSON.stringify(edges));
    }
    assert.equal(read.length, edges.length);
  }
});

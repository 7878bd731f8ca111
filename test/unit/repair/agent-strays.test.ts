/** The repair of listed nodes with our agent that have lost their cluster files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RepairPlan } from '../../../agent/core/repair/plan-types.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

function wipe(cluster: SimulatedCluster, index: number): void {
  cluster.stop(cluster.node(index));
  Object.assign(cluster.node(index), { disk: null, shared: null, key: null });
}

const shorten = (command: string): string => command.replace(/^\S+ /, '');

const commandsOf = ({ steps }: RepairPlan): string[] =>
  steps.map(({ command, input, where }) =>
    [...(input === null ? [] : [`${input.where}: ${shorten(input.command)}`]), `${where}: ${shorten(command)}`].join(
      ' | ',
    ),
  );

test('a wiped node rejoins with the information of a member, or is removed', () => {
  const cluster = new SimulatedCluster('agent', 3);
  wipe(cluster, 0);
  const plan = cluster.plan();
  assert.deepEqual(commandsOf(plan), ['n2: pvecm readmit n1 --json | n1: pvecm rejoin']);
  assert.deepEqual(
    [plan.causes.map(({ advice, kind }) => [kind, advice]), plan.confirmations.map(({ id }) => id)],
    [[['not-a-member', null]], ['rejoin:n1']],
  );
  assert.doesNotMatch(cluster.plan({ strayNodes: 'remove' }).script, /rejoin/);
});

test('two wiped nodes of three restore quorum, and the first then registers its SSH keys', () => {
  const cluster = new SimulatedCluster('agent', 3);
  for (const index of [1, 2]) wipe(cluster, index);
  const plan = cluster.plan();
  assert.deepEqual(commandsOf(plan), [
    'n1: pvecm readmit n2 --json | n2: pvecm rejoin',
    'n1: pvecm readmit n3 --json | n3: pvecm rejoin',
    'n2: pvecm updatecerts',
  ]);
  assert.deepEqual([plan.warnings, plan.blockers], [[], []]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removeNode, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

/** "pvecm delnode" stops Corosync on the node before it writes the file. */
function deleteLastNode(): SimulatedCluster {
  const cluster = new SimulatedCluster('proxmox', 3);
  const removed = removeNode(cluster.conf, 3);
  cluster.stop(cluster.node(2));
  cluster.write(cluster.node(0), setConfigVersion(removed.ok ? removed.value : assert.fail(), 6));
  cluster.reload(cluster.node(0));
  return cluster;
}

test('a node that was deleted while running is added again after a confirmation, and the others keep running', () => {
  const cluster = deleteLastNode();
  const plan = cluster.plan({ fixes: { 'node-deleted n3': true } });
  assert.deepEqual([plan.causes.map(({ kind }) => kind), plan.confirmations[0]?.id], [['not-a-member'], 'rejoin:n3']);
  assert.ok(!plan.steps.some(({ action, where }) => action.kind === 'stop' && where !== 'n3'));
  for (const step of plan.steps) assert.ok(cluster.apply(step, plan), step.title);
  assert.equal(cluster.membersOf(cluster.node(0)).length, 3);
});

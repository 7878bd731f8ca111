/** Proves that the warning about a past fencing ends with its button. Nothing on the cluster can end it, so only the app is asked. */
import assert from 'node:assert/strict';
import { listAcknowledgements } from '../../../agent/core/health/past-events.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { run, type PcsRig } from '../pcs-rig.ts';
import type { Proof } from '../proof.ts';

const viewOf = ({ app }: PcsRig): ClusterView => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');

export async function fenceLastNode(rig: PcsRig): Promise<void> {
  await run(rig, 'stonith_admin --reboot hp3');
  await rig.cluster.power.waitForBoots();
  await rig.cluster.nodes[2].run('systemctl start pacemaker');
  await rig.cluster.waitForResources();
}

export const NODE_FENCED: Proof<PcsRig> = {
  faults: ['node-fenced'],
  provoke: fenceLastNode,
  proves: 'fix',
  byHand: (rig, finding) => rig.app.api.acknowledge(viewOf(rig).id, listAcknowledgements(finding)),
  verify: async (rig) => assert.equal(viewOf(rig).health.label, 'Healthy', viewOf(rig).health.headline),
};

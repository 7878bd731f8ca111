/** Proves the findings about past fencings. */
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

/** Nothing on the cluster can end this warning, so only the app is asked. */
export const NODE_FENCED: Proof<PcsRig> = {
  faults: ['node-fenced'],
  provoke: fenceLastNode,
  proves: 'fix',
  byHand: (rig, finding) => rig.app.api.acknowledge(viewOf(rig).id, listAcknowledgements(finding)),
  verify: async (rig) => assert.equal(viewOf(rig).health.label, 'Healthy', viewOf(rig).health.headline),
};

const BEFORE_BOOT = '/run/before-fencing';

export const FENCING_INEFFECTIVE: Proof<PcsRig> = {
  faults: ['fencing-ineffective'],
  async provoke(rig) {
    // A slow device may have caused a boot within the fencing timeout.
    await rig.cluster.nodes[2].run(`touch ${BEFORE_BOOT}; until [ $(ps -o etimes= -p 1) -gt 65 ]; do sleep 1; done`);
    rig.cluster.power.isIneffective = true;
    await run(rig, 'stonith_admin --reboot hp3');
  },
  proves: 'detection',
  async byHand(rig, { remedy }) {
    assert.doesNotMatch(JSON.stringify(viewOf(rig).findings), /was fenced/);
    rig.cluster.power.isIneffective = false;
    await run(rig, remedy?.commands?.[0] ?? assert.fail(remedy?.text));
    await rig.cluster.power.waitForBoots();
  },
  verify: async (rig) => void (await rig.cluster.nodes[2].run(`test ! -e ${BEFORE_BOOT}`)),
  async restore(rig) {
    rig.cluster.power.isIneffective = false;
    await rig.cluster.nodes[2].run('systemctl start pacemaker');
    await rig.cluster.waitForResources();
  },
};

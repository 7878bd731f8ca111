/** Tests a rolling reboot with HA on. The second node stays off after its reboot, and the test then aborts the run. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { FENCE, whyNoFencedLab } from '../fenced-nodes.ts';
import { until } from '../lab-nodes.ts';
import { NODES, PATIENCE, RollingNodes } from './rolling-nodes.ts';

/** The first guest only sticks to its node, and the second prefers it. */
const WRITER = 7510;
const RULED = 7511;
const SERVICE = '<primitive id="plain" class="ocf" provider="pacemaker" type="Dummy"/>';

void describe('a rolling reboot with HA', { skip: whyNoFencedLab }, () => {
  const lab = new RollingNodes();
  const state = (): HaState => JSON.parse(lab.run('pve3', 'pvecm ha status --json')) as HaState;
  let longestPause = (): number => Infinity;

  before(async () => {
    await lab.formed({ engine: 'corosync' });
    await lab.connect(NODES, [WRITER, RULED]);
    for (const vmid of [WRITER, RULED]) lab.makeSharedVm('pve1', vmid);
    lab.run('pve1', `qm start ${WRITER} && qm start ${RULED} && pvecm ha add ${WRITER} ${FENCE}`);
    lab.run('pve1', `pvecm ha add ${RULED} && pvecm ha prefer ${RULED} pve1`);
    lab.run('pve1', `cibadmin --create --scope resources --xml-text '${SERVICE}' && crm_resource --wait --timeout 60s`);
    await until('the boot', 60_000, () => lab.sharedPulse(WRITER)?.boots === 1);
    longestPause = lab.watchWrites(WRITER);
  });
  after(() => lab.remove());

  void test('brings home a guest that sticks and one that has a rule', async () => {
    lab.breakReboot('pve2');
    const out = lab.run('pve3', `pvecm rolling reboot pve1 pve2 ${PATIENCE} --detach`);
    assert.match(out, /VM 7510 .* migrates live to pve\d.*\n +HA moves VM 7511 .* live to pve\d/);
    await lab.untilRun('the second turn', ({ turn }) => turn?.node === 'pve2');
    assert.equal(lab.run('pve1', `qm status ${WRITER} && qm status ${RULED}`), 'status: running\n'.repeat(2));
  });

  void test('is aborted without the node that does not come back, and takes its standby back', async () => {
    const { pause } = await lab.untilRun('the pause', (run) => run.pause !== null);
    assert.equal(pause?.reason, 'pve2 is offline.');
    assert.match(
      lab.run('pve3', 'pvecm rolling abort'),
      /pve1 +done\n[^]*did not wait for pve2[^]*has aborted the maintenance/,
    );
    assert.doesNotMatch(lab.run('pve3', 'cibadmin --query'), /name="standby" value="on"|cli-prefer/);
    assert.equal(lab.run('pve3', 'ls /etc/pve/ringmaster/standby'), '');
  });

  void test('has fenced no node, and restarted no guest', () => {
    assert.deepEqual(lab.switched(), ['reboot pve1', 'off pve2']);
    assert.deepEqual(
      state().resources.map((one) => one.state),
      ['running', 'running', 'running'],
    );
    for (const vmid of [WRITER, RULED]) assert.deepEqual([lab.sharedPulse(vmid)?.boots, lab.mostCopies(vmid)], [1, 1]);
    console.log(`The longest time between two writes of the guest was ${longestPause()} ms.`);
    assert.ok(longestPause() < 15_000);
  });
});

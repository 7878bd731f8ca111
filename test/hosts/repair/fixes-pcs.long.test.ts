/** Proves the fixes of the catalogue on one cluster that the real pcs created. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { waitFor } from '../../broken-states/fault.ts';
import { waitForMembers } from '../../fixes/corosync-rig.ts';
import { INSTALL_AGENT, run, runOnAll, type PcsRig } from '../../fixes/pcs-rig.ts';
import { PROOFS as NODE_PROOFS } from '../../fixes/proofs/pacemaker-nodes.ts';
import { PROOFS as RESOURCE_PROOFS } from '../../fixes/proofs/pacemaker-resources.ts';
import { testProofs } from '../../fixes/prove.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

describe('the fixes on a pcs cluster', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-fixes-'));
  let rig: PcsRig;
  let conf: string;

  before(async () => {
    const cluster = await PcsCluster.up();
    rig = { cluster, nodes: cluster.lab.hosts, app: await appOn(cluster.lab, settings) };
    conf = await run(rig, 'cat /etc/corosync/corosync.conf');
    await runOnAll(rig, INSTALL_AGENT);
  });
  // A proof that has failed leaves its fault behind.
  afterEach(async (context) => {
    if (!('passed' in context) || context.passed) return;
    if ('error' in context) console.log(context.error);
    await rig.cluster.restart(conf);
    await runOnAll(rig, 'rm -f /run/Service-* /run/fail-*; systemctl enable --quiet --now --no-block pcsd');
    await rig.cluster.waitForResources();
  });
  after(async () => {
    rig?.app.close();
    await rig?.cluster.down();
    rmSync(settings, { recursive: true, force: true });
  });

  testProofs(() => rig, [...RESOURCE_PROOFS, ...NODE_PROOFS]);

  test('the fixes last across a restart of all nodes', async () => {
    const { nodes, power } = rig.cluster;
    power.isEnabled = false;
    await Promise.all(nodes.map((host) => host.cutPower()));
    await Promise.all(nodes.map((host) => host.start()));
    // With a short dc-deadtime, Pacemaker would fence a node that has not joined yet.
    await runOnAll(rig, `systemctl start corosync && ${waitForMembers(nodes.length)}`);
    await runOnAll(rig, 'systemctl start pacemaker');
    await rig.cluster.waitForResources();
    await runOnAll(rig, waitFor('pcs status pcsd', 120));
    await run(rig, 'crm_verify --live-check && stonith_admin --list hp3 | grep -x power');
    assert.match(await run(rig, 'crm_mon -1 --output-as=xml'), / stonith-enabled="true"/);
  });
});

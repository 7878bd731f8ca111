/** A node of a pcs cluster is renamed. That needs pcs 0.12.3, so the hosts run Debian testing. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../node/lab-nodes.ts';
import { isPaused, pauseJobAt, resumeJob, waitForJob } from '../job-pauses.ts';
import { whyNoTesting } from '../lab/base-root.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { listReadyFacts, PACEMAKER_FACTS, PcsCluster } from '../pcs-cluster.ts';
import { confirmAll, PcsApp, waitForOutput } from '../pcs-membership.ts';
import { checkFootprint } from '../security/footprint.ts';
import { chooseCases, nameOf, type Interruption } from './proxmox/interruptions.ts';

const skip = whyNoHosts() || whyNoTesting();

const CASES: readonly Interruption[] = [
  { fault: 'both', step: 'Stop the cluster', outcome: 'undone' },
  { fault: 'both', step: 'Write the new name', outcome: 'undone' },
  { fault: 'both', step: 'Set the host name', outcome: 'done', isDefault: true },
  { fault: 'both', step: 'Start the cluster', outcome: 'done' },
  { fault: 'both', step: 'Rename the node in the CIB', outcome: 'done' },
  { fault: 'both', step: 'End the standby', outcome: 'done' },
  { fault: 'app-killed', step: 'Stop the cluster', outcome: 'done' },
];

/** The cluster's short dc-deadtime would fence the node that pcs starts last. */
const NAME_NODE = `set -e
crm_attribute --name dc-deadtime --update 20s
pcs stonith update power pcmk_host_map=hp3:hp3
pcs constraint location add home service hp3 100 --force
crm_attribute --node hp3 --name rack --update 2`;

/** Comes before the real one in the PATH. */
const HOSTNAME_TOOL = '/usr/local/bin/hostname';

describe('a rename with pcs', { skip }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let hp1: Host, hp3: Host;
  let name = 'hp3';

  async function plan(to: string) {
    const clusterId = await ours.findCluster([hp1, cluster.nodes[1], { name }]);
    const { procedure } = await ours.app.api.planRename(clusterId, 3, to);
    assert.ok(procedure);
    const failures = procedure.checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join(' ');
    return { failures, start: () => ours.app.api.renameNode(clusterId, 3, to, confirmAll(procedure)) };
  }

  async function assertNamed(): Promise<void> {
    const wanted = listReadyFacts(cluster.nodes)
      .map((line) => line.replace('hp3', name))
      .join('\n');
    let facts = '';
    const isReady = async (): Promise<boolean> =>
      (facts = (await hp1.attempt(PACEMAKER_FACTS)).stdout.trim()) === wanted;
    await until('the resources', 180_000, isReady).catch(() => assert.equal(facts, wanted));
    assert.equal(await hp3.run('uname -n; cat /etc/hostname; crm_node --name'), `${name}\n`.repeat(3));
    assert.equal(await hp1.run('cibadmin --query --scope nodes | grep -c "<node "'), '3\n');
    assert.deepEqual((await hp3.run(`grep '^${hp3.address} ' /etc/hosts`)).split(/\s+/).slice(1, -1), [
      `${name}.example.com`,
      name,
    ]);
    assert.equal(await hp1.run(`crm_attribute --node ${name} --name rack --query --quiet`), '2\n');
    await waitForOutput(hp1, 'crm_resource --resource app --locate', new RegExp(`on: ${name}\\s`));
    assert.match(await hp1.run(`stonith_admin --list ${name}`), /power/);
    for (const host of [hp1, hp3]) assert.match(await host.run('pcs status pcsd'), new RegExp(` ${name}: Online`));
  }

  before(async () => {
    cluster = await PcsCluster.up({ debian: 'testing' });
    [hp1, , hp3] = cluster.nodes;
    await cluster.qnetd.cutPower();
    ours = await PcsApp.open(cluster.lab);
  });
  after(async () => {
    ours?.close();
    await cluster?.down();
  });

  test('renames the node, its constraint and its fence device', async () => {
    await hp1.run(NAME_NODE);
    const [, rewrite = ''] = /could not be fenced\. Run this first: (.*)/.exec((await plan('web3')).failures) ?? [];
    assert.equal(rewrite, 'pcs stonith update power pcmk_host_list=hp1,hp2,hp3');
    await hp1.run(rewrite);
    assert.match((await plan('web_3')).failures, /is not a valid host name/);
    const { failures, start } = await plan('web3');
    assert.equal(failures, '');
    await checkFootprint(cluster.nodes, 'Rename', async () => {
      const { result } = await ours.finish(start());
      name = 'web3';
      assert.match(result ?? '', /^The node hp3 is now called web3\.(?! ")/);
    });
    await assertNamed();
    for (const host of cluster.nodes)
      assert.equal(
        await host.run(
          'grep -lw hp3 /etc/hosts /etc/corosync/corosync.conf; grep \'"hp3": {\' /var/lib/pcsd/known-hosts; :',
        ),
        '',
      );
    assert.deepEqual(cluster.power.fenced, []);
  });

  test('the resources run again when the host name cannot be set, and a new start completes the rename', async () => {
    const { failures, start } = await plan('mail3');
    assert.equal(failures, '');
    await hp3.run(`printf '#!/bin/sh\\n[ $# = 0 ] && exec uname -n\\n' > ${HOSTNAME_TOOL}`);
    await pauseJobAt(hp3, 'Stop the cluster');
    await start();
    await until('the step', 300_000, () => isPaused(hp3));
    await hp3.run(`chmod +x ${HOSTNAME_TOOL}`);
    await resumeJob(hp3);
    assert.match(await waitForJob(hp3), /^stuck\n[^]*Failed: Set the host name/);
    await waitForOutput(hp1, 'crm_resource --resource app --locate', /on: mail3\s/);
    await hp3.run(`rm ${HOSTNAME_TOOL}; systemctl start ringmaster-job`);
    assert.match(await waitForJob(hp3), /^done/);
    name = 'mail3';
    await assertNamed();
  });

  for (const [index, interruption] of chooseCases(CASES).entries())
    test(`${nameOf(interruption)}: the cluster runs again`, async () => {
      const { fault, outcome, step } = interruption;
      const { failures, start } = await plan(`node${index}`);
      assert.equal(failures, '');
      await pauseJobAt(hp3, step);
      await start();
      await until('the step', 300_000, () => isPaused(hp3));
      ours.close();
      if (fault === 'app-killed') await resumeJob(hp3);
      else {
        await hp3.cutPower();
        await hp3.start();
      }
      const report = await waitForJob(hp3);
      await cluster.power.waitForBoots();
      ours = await PcsApp.open(cluster.lab);
      assert.equal(report.split('\n')[0], outcome, report);
      assert.equal(await hp3.run('find /etc/systemd/system -name ringmaster-job.service'), '');
      if (outcome === 'done') name = `node${index}`;
      await assertNamed();
    });

  test('the node is fenced under its new name', async () => {
    const earlier = cluster.power.fenced.length;
    await hp1.run(`pcs stonith fence ${name}`);
    await cluster.power.waitForBoots();
    assert.deepEqual(cluster.power.fenced.slice(earlier), ['hp3']);
    // At boot, Pacemaker could start before the fencing is confirmed, and would then stop for good.
    await hp3.run('systemctl start pacemaker');
    await until('pcsd', 180_000, async () => (await hp1.attempt('pcs status pcsd')).code === 0);
    await assertNamed();
  });

  test('the new name survives a reboot of all nodes', async () => {
    await Promise.all(cluster.nodes.map((host) => host.run('systemctl enable --quiet corosync pacemaker')));
    await hp1.run('pcs cluster stop --all');
    await Promise.all(cluster.nodes.map((host) => host.reboot()));
    await until('pcsd', 180_000, async () => (await hp1.attempt('pcs status pcsd')).code === 0);
    await assertNamed();
  });
});

/** Builds a cluster of our agent on two bare Debian hosts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { nodeSetting, withSetting } from '../../../agent/core/conf/setting-edits.ts';
import { draftRequest } from '../../build-request.ts';
import { presentAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import { AppThatBuilds, NAME } from './app-that-builds.ts';

function edit(text: string): string {
  const renumbered = withSetting(text, nodeSetting(1, 'nodeid'), '7');
  return setValue(withSetting(renumbered, nodeSetting(0, 'quorum_votes'), '2'), 'totem', 'token', '5000');
}

test(
  'a build installs the agent, continues after a kill, and runs the drawn file',
  { skip: whyNoHosts() },
  async (t) => {
    const bundle = await presentAgent();
    const lab = await HostLab.up(2);
    const on = new AppThatBuilds(lab, () => lab.down(), bundle);
    t.after(() => on.remove());
    const hostIds = await on.addHosts(lab.hosts);
    const request = await draftRequest(on.app.api, hostIds, { name: NAME, target: 'agent', isRedundant: true, edit });
    await on.buildWithKills(hostIds, request, 'find-cluster');
    assert.deepEqual(on.cluster.facts.links, [0, 1]);
    for (const host of lab.hosts) {
      const status = await host.runOnConsole('pvecm status');
      assert.match(status, /Quorate: +Yes[^]*Total votes: +3\n[^]*0x00000001 +2 [^]*0x00000007 +1 /);
      assert.match(await host.runOnConsole('cat /etc/corosync/corosync.conf'), /token: 5000/);
    }
  },
);

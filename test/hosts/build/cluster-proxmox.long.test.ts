/** Builds a Proxmox VE cluster with a QDevice, while the app is killed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { draftRequest } from '../../build-request.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { AppThatBuilds, assertRunsDesign, NAME, toDesign } from './app-that-builds.ts';

test('a killed app continues the build of a Proxmox VE cluster', { skip: whyNoHosts() }, async (t) => {
  const pve = await PveCluster.up({ nodeCount: 0, spareCount: 2, hasQnetd: true });
  const on = new AppThatBuilds(pve.lab, () => pve.down());
  t.after(() => on.remove());
  const [first = '', second = '', qdeviceHostId = ''] = await on.addHosts(pve.lab.hosts);
  const wish = { name: NAME, target: 'proxmox', isRedundant: true, edit: toDesign(pve.qnetd) } as const;
  const request = { ...(await draftRequest(on.app.api, [first, second], wish)), qdeviceHostId };
  await on.buildWithKills([first, second], request, 'find-cluster');
  await assertRunsDesign(pve.spares);
  for (const host of pve.spares) assert.match(await host.runOnConsole('pvecm status'), /Total votes: +3\n/);
});

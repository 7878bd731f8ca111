/** What the app leaves on the nodes of Proxmox VE, and what it tells about its commands. */
import { after, before, describe, test } from 'node:test';
import { until } from '../../node/lab-nodes.ts';
import { agreeTo, ProceduresOnPve, WAIT_MS } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { checkFootprint } from './footprint.ts';
import {
  checkApply,
  checkCopiedApply,
  checkLogHasNoKeys,
  checkReading,
  checkTokenCommands,
  type Setting,
} from './shared-checks.ts';

describe('the footprint of the app on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;
  let setting: Setting;

  before(async () => {
    on = await ProceduresOnPve.up({ spareCount: 1, hasQnetd: true });
    const { lab, nodes } = on.hosts.cluster;
    await on.addHosts(lab.hosts.map(({ name }) => name));
    await until('the cluster', WAIT_MS, () => on.quorate(3));
    setting = { app: on.app, lab, nodes, clusterId: on.cluster.id, finish: (started) => on.finish(started, 'done') };
  });
  after(() => on.remove());

  test('reading and planning change no file', () => checkReading(setting));
  test('a token change shows few commands, and a script for this cluster only', (context) =>
    checkTokenCommands(context, setting, /pve-firewall|iptables|crm_attribute|cibadmin|SBD_/));
  test('an apply sends the commands that it has shown', async () => void (await checkApply(setting)));
  test('the copied commands roll back unless the change is kept', () =>
    checkCopiedApply(setting, 'window_size', '60', 'no'));

  test('a join', async () => {
    await checkFootprint(setting.lab.hosts, 'Join', () => on.join(['hp4']));
    await checkLogHasNoKeys(setting, 'base64 /etc/corosync/authkey; sed -n 3,8p /root/.ssh/id_rsa');
  });

  test('a QDevice', async () => {
    const answers = agreeTo(await on.planQDevice());
    await checkFootprint(setting.lab.hosts, 'QDevice', () =>
      on.finish(on.app.api.addQDevice(setting.clusterId, { hostId: on.hostOf('qnetd').id }, answers), 'done'),
    );
  });
});

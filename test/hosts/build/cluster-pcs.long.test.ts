/** Builds a Pacemaker cluster on two hosts that have the packages: refusals, a failure, and a killed app. The tests build on each other. */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import type { BuildRequest } from '../../../electron/host/api.ts';
import { draftRequest } from '../../build-request.ts';
import { listFailures } from '../adopted/proxmox/procedures-on-pve.ts';
import { Bmcs } from '../bmc.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import { DISABLE, type Host } from '../lab/host.ts';
import { FEWER_WORKERS, PACKAGES, PREPARE } from '../pcs-cluster.ts';
import { AppThatBuilds, assertRunsDesign, BUILD_MS, NAME, toDesign } from './app-that-builds.ts';

const CONF = '/etc/corosync/corosync.conf';
const STATE = `cat ${CONF}; ls /etc/corosync/authkey /etc/pacemaker/authkey /var/lib/pcsd/known-hosts 2> /dev/null
getent shadow hacluster | cut -d : -f 2
systemctl is-enabled corosync pacemaker pcsd; systemctl is-active corosync pacemaker; :`;

describe('a build with pcs', { skip: whyNoHosts() }, () => {
  let on: AppThatBuilds;
  let bmcs: Bmcs;
  let nodes: readonly [Host, Host];
  let hostIds: string[];
  let request: BuildRequest;

  const onNodes = (script: string): Promise<string[]> => Promise.all(nodes.map((host) => host.runOnConsole(script)));
  const planFailures = async (): Promise<string> => listFailures(await on.app.api.planBuild(hostIds, request));

  before(async () => {
    const lab = await HostLab.install(3, PACKAGES);
    on = new AppThatBuilds(lab);
    const [hp1, hp2, qnetd] = lab.hosts;
    assert.ok(hp1 && hp2 && qnetd);
    nodes = [hp1, hp2];
    for (const host of lab.hosts) appendFileSync(host.path('/etc/default/pcsd'), FEWER_WORKERS);
    await Promise.all(lab.hosts.map((host) => host.start()));
    await Promise.all([
      onNodes(`${DISABLE} --now corosync-qnetd`),
      qnetd.run(`systemctl stop pcsd pcsd-ruby\n${PREPARE}`),
    ]);
    bmcs = await Bmcs.start(lab, nodes);
    const [first = '', second = '', qdeviceHostId = ''] = await on.addHosts(lab.hosts);
    hostIds = [first, second];
    const edit = toDesign(qnetd);
    const drawn = await draftRequest(on.app.api, hostIds, { name: NAME, target: 'pacemaker', isRedundant: true, edit });
    request = { ...drawn, fencing: bmcs.request, qdeviceHostId };
  });
  after(async () => {
    await bmcs?.close();
    await on?.remove();
  });

  test('a host with another corosync.conf or with resources is refused', async () => {
    const [hp1, hp2] = nodes;
    await hp1.runOnConsole(`cp ${CONF} /root/example.conf; sed -i 's/127.0.0.1/${hp1.address}/' ${CONF}`);
    const ofConf = await planFailures().finally(() => hp1.runOnConsole(`cp /root/example.conf ${CONF}`));
    assert.match(ofConf, /hp1/);

    await hp2.runOnConsole(`until cibadmin --query > /dev/null; do sleep 1; done
cibadmin --create --scope resources --xml-text '<primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>'`);
    try {
      assert.match(await planFailures(), /hp2.* has resources/);
      await assert.rejects(on.app.api.buildCluster(hostIds, request));
    } finally {
      await hp2.runOnConsole('systemctl stop pacemaker; rm /var/lib/pacemaker/cib/*; systemctl start pacemaker');
    }
  });

  test('a failure after Corosync has started leaves the hosts as they were', async () => {
    const before = await onNodes(STATE);
    const override = '/run/systemd/system/pacemaker.service.d';
    await nodes[1].runOnConsole(`mkdir -p ${override}
printf '[Service]\\nExecCondition=/bin/sh -c "! grep -q ${NAME} ${CONF} || exit 255"\\nRestart=no\\n' > ${override}/fail.conf
systemctl daemon-reload`);
    const { error, steps } = await on.ended(await on.start(hostIds, request), BUILD_MS);
    await nodes[1].runOnConsole(`rm -r ${override}; systemctl daemon-reload`);
    assert.deepEqual(
      steps.flatMap(({ id, state }) => (state === 'failed' ? id : [])),
      ['start-pacemaker'],
      error ?? '',
    );
    assert.match(error ?? '', /No cluster was created/);
    assert.deepEqual(await onNodes(STATE), before);
  });

  test('a killed app continues, and the cluster runs the drawn links, timers, QDevice and fencing', async () => {
    await on.buildWithKills(hostIds, request, 'setup');
    await assertRunsDesign(nodes);
    assert.equal(await nodes[0].runOnConsole('crm_verify --live-check 2>&1'), '');
    assert.match(
      await nodes[0].runOnConsole('pcs status'),
      /Online: \[ hp1 hp2 \][^]*fence-hp1.*Started[^]*fence-hp2.*Started/,
    );
    assert.deepEqual(bmcs.fenced, []);
  });
});

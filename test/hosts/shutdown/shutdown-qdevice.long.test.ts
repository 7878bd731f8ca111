/** Shuts down and starts a pcs cluster of two nodes and a QDevice, which starts at boot. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster, REMOVE_PCSD, type PcsNodes } from '../pcs-cluster.ts';
import { Session } from './session.ts';

describe('the shutdown of two pcs nodes with a QDevice', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster<PcsNodes>;
  let on: Session;
  let hp1: Host;
  let hp2: Host;

  before(async () => {
    cluster = await PcsCluster.up({ size: 2, hasQDevice: true });
    [hp1, hp2] = cluster.nodes;
    const prepare = `${REMOVE_PCSD}\n${setEnabled('corosync corosync-qdevice pacemaker', true)}`;
    await Promise.all(cluster.nodes.map((host) => host.runOnConsole(prepare)));
    on = new Session(cluster);
    await on.addHosts();
  });
  after(async () => {
    on?.close();
    await cluster?.down();
  });

  async function shutDown(): Promise<void> {
    await on.shutDown(null);
    await on.waitUntilOff();
    await on.waitForView('off', ({ phase }) => phase === 'off');
  }

  async function expectStart(): Promise<void> {
    const { detail } = await on.waitForView('started', ({ phase }) => phase === 'started');
    assert.match(detail, /^Everything that was running/);
    await cluster.waitForResources();
    assert.deepEqual(cluster.power.fenced, []);
  }

  test('the first node has quorum with the QDevice, and still neither fences the other nor starts without it', async () => {
    await shutDown();
    await hp1.start();
    await on.waitForView('the wait for hp2', ({ detail }) => detail.includes('wait for hp2'));
    assert.match(await hp1.runOnConsole('corosync-quorumtool -s'), /^Quorate: +Yes/m);
    assert.equal((await hp1.attemptOnConsole('test -e /run/Dummy-app.state')).code, 1);
    await hp2.start();
    await expectStart();
  });

  test('while the QDevice server stays off, the page names it, and both nodes start without it', async () => {
    await shutDown();
    await cluster.qnetd.cutPower();
    await hp1.start();
    await on.waitForView('the reason', ({ detail }) => /Power on hp2/.test(detail) && detail.includes('QDevice'));
    await hp2.start();
    await expectStart();
  });
});

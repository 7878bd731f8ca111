/** Shuts down and starts a pcs cluster of two nodes, of which one is already down. It has a guest node, and is not enabled at boot. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { removeNode, setValue } from '../../../agent/core/conf/index.ts';
import { stopUnit } from '../../broken-states/fault.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { Session } from './session.ts';

const CONF = '/etc/corosync/corosync.conf';

const PREPARE = `${stopUnit('pcsd pcsd-ruby')}
${setEnabled('pcsd pcsd-ruby', false)}
sed -i '1a [ "$1 $OCF_RESOURCE_INSTANCE" != "stop app" ] || [ ! -e /run/stop-fails ] || exit 1' /usr/lib/ocf/resource.d/pacemaker/Dummy`;

/** Debian's package of Pacemaker Remote replaces Pacemaker. */
const installRemote = (key: string): string => `set -e
apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install pacemaker-remote
echo '${key}' | base64 -d | install -D -m 640 -g haclient /dev/stdin /etc/pacemaker/authkey
systemctl restart pacemaker_remote`;

function formatBan(pair: string): string {
  const [id, node] = pair.split(' ');
  return `<rsc_location id="${id}-${node}" rsc="${id}" node="${node}" score="-INFINITY" resource-discovery="never"/>`;
}

/** The resource `machine` stands for a VM, whose Pacemaker Remote runs on hp4. */
const addGuestNode = (address: string): string => `set -e
cibadmin --modify --scope configuration --xml-text '<configuration><resources>
<primitive id="machine" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="machine-meta">
  <nvpair id="machine-node" name="remote-node" value="guest1"/><nvpair id="machine-addr" name="remote-addr" value="${address}"/>
</meta_attributes></primitive>
<primitive id="inner" class="ocf" provider="pacemaker" type="Dummy"/>
</resources><constraints>
${['inner hp1', 'inner hp2', 'service guest1', 'db-clone guest1'].map(formatBan).join('\n')}
</constraints></configuration>'
cibadmin --modify --scope resources --xml-text '<op id="app-stop-interval-0s" on-fail="fence"/>'`;

const waitForAll = `timeout 150 sh -c 'until crm_resource --locate -r inner | grep -q "on: guest1" && crm_resource --locate -r app | grep -q on:; do sleep 2; done' 2> /dev/null`;

describe('the shutdown of two pcs nodes, of which one is down', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let on: Session;
  let hp1: Host;
  let hp2: Host;

  before(async () => {
    cluster = await PcsCluster.up();
    [hp1, hp2] = cluster.nodes;
    const onBoth = (script: string) => Promise.all([hp1, hp2].map((host) => host.runOnConsole(script)));
    const two = removeNode(await hp1.runOnConsole(`cat ${CONF}`), 3);
    assert.ok(two.ok);
    const conf = setValue(two.value, 'quorum', 'two_node', '1');
    const key = await hp1.runOnConsole('base64 /etc/pacemaker/authkey');
    await Promise.all([cluster.qnetd.runOnConsole(installRemote(key)), onBoth(PREPARE)]);
    await cluster.nodes[2].runOnConsole('systemctl stop pacemaker corosync');
    await cluster.nodes[2].cutPower();
    await onBoth(`cat > ${CONF} <<'END'\n${conf}\nEND`);
    await hp1.runOnConsole('corosync-cfgtool -R && crm_node --force --remove hp3');
    await hp1.runOnConsole(`${addGuestNode(cluster.qnetd.address)}\n${waitForAll}`);
    on = new Session({ lab: cluster.lab, nodes: [hp1, hp2] });
    await on.addHosts();
  });
  after(async () => {
    on?.close();
    await cluster?.down();
  });

  async function takeSecondDown(): Promise<void> {
    await hp2.runOnConsole('systemctl stop pacemaker corosync');
    await hp2.cutPower();
    await hp1.runOnConsole(`crm_resource --wait; ${waitForAll}`);
  }

  async function expectStart(): Promise<string> {
    const { detail, needsAttention } = await on.waitForView('started', ({ phase }) => phase === 'started');
    assert.equal(needsAttention, false, detail);
    assert.match(await hp1.runOnConsole('crm_resource --locate -r inner'), /on: guest1/);
    const cib = await hp1.runOnConsole('cibadmin --query --scope configuration');
    assert.match(cib, /name="stop".* on-fail="fence"/);
    assert.doesNotMatch(cib, /maintenance-mode|stop-all-resources|on-fail="block"/);
    assert.deepEqual(cluster.power.fenced, []);
    return detail;
  }

  test('the plan says that the start needs the other node, and the app starts its services', async () => {
    await takeSecondDown();
    assert.match(await on.shutDown(null), /Nothing will start without hp2.*two_node enables wait_for_all/);
    await on.waitForView('off', ({ phase }) => phase === 'off');
    assert.deepEqual([hp1.isOn, on.view?.isSeenOff], [false, true]);
    await Promise.all([hp1.start(), hp2.start()]);
    const { detail } = await on.waitForView('the reason', (view) => view.detail.includes('hp2 is up, but not running'));
    assert.match(detail, /wait_for_all/);
    assert.doesNotMatch(detail, /QDevice/);
    await on.answer('join-nodes');
    await expectStart();
  });

  test('a failed stop fences nothing and ends at the time limit, and the start goes on without the other node', async () => {
    await takeSecondDown();
    await hp1.runOnConsole('touch /run/stop-fails');
    await on.shutDown(10);
    await on.waitUntilOff();
    cluster.power.isEnabled = false;
    await hp1.start();
    await on.waitForView('the reason', ({ detail }) => /wait_for_all.*Power on hp2/.test(detail));
    await on.answer('force-quorum');
    await on.waitForView('the fencing', ({ detail }) => detail.includes('"stonith_admin --confirm hp2"'));
    await hp1.runOnConsole('stonith_admin --confirm hp2');
    assert.match(await expectStart(), /^Everything that was running.* could not stop .*app/);
  });
});

/** Breaks a cluster that the real pcs created, repairs it through the app, and reboots every node. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { removeNode, setValue, withDevice } from '../../../agent/conf/index.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appWith } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';

const CONF = '/etc/corosync/corosync.conf';
const CIB = '/var/lib/pacemaker/cib/cib.xml';

const waitFor = (host: Host, condition: string): Promise<string> =>
  host.run(`for _ in $(seq 240); do { ${condition}; } >/dev/null 2>&1 && exit; sleep 0.5; done; crm_mon -1; exit 1`);
const runOn = (hosts: readonly Host[], script: string): Promise<string[]> =>
  Promise.all(hosts.map((host) => host.run(script)));

describe('the repair of a pcs cluster', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-repair-'));
  let cluster: PcsCluster;
  let backend: HostApp;
  let app: RepairThroughApp;
  let firstConf: string;

  async function connect(): Promise<void> {
    if (backend.snapshot().hosts.length > 0) return;
    for (const { address, name } of cluster.lab.hosts)
      await backend.api.addHost({ name, address, port: 22, user: 'root', identityFile: cluster.lab.identityFile });
  }

  async function powerCycle(hosts: readonly Host[]): Promise<void> {
    await Promise.all(hosts.map((host) => host.cutPower()));
    await Promise.all(hosts.map((host) => host.start()));
  }

  /** As pcs leaves it, the cluster is not enabled at boot. */
  async function checkAfterReboot(text: string, hosts: readonly Host[] = cluster.nodes): Promise<void> {
    assert.deepEqual(cluster.power.fenced.splice(0), []);
    await powerCycle(hosts);
    await runOn(hosts, `systemctl start corosync ${text.includes('device {') ? 'corosync-qdevice' : ''}`);
    await Promise.all(
      hosts.map((host) => waitFor(host, `corosync-quorumtool -s -i | grep "^Nodes: *${hosts.length}"`)),
    );
    await runOn(hosts, 'systemctl start pacemaker');
    if (hosts.length === cluster.nodes.length) await cluster.waitForResources();
    for (const host of hosts) assert.equal(await host.run(`cat ${CONF}`), text);
    assert.match(await cluster.nodes[0].run('pcs quorum status'), /^Quorate: +Yes/m);
  }

  before(async () => {
    cluster = await PcsCluster.up();
    backend = appWith(cluster.lab, settings);
    app = new RepairThroughApp(backend, 'web');
    firstConf = await cluster.nodes[0].run(`cat ${CONF}`);
  });
  afterEach(async (context) => {
    if (!('passed' in context) || context.passed) return;
    await runOn(cluster.nodes, 'systemctl unmask pacemaker');
    await cluster.restart(firstConf);
    await cluster.waitForResources();
  });
  after(async () => {
    backend?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('a typo, an empty file and a missing file with Corosync down everywhere, and a masked Pacemaker, on first contact', async () => {
    const [hp1, hp2, hp3] = cluster.nodes;
    await hp1.run(`sed -i '0,/^}/{/^}/d}' ${CONF}`);
    await hp2.run(`: > ${CONF}; systemctl mask pacemaker`);
    await hp3.run(`rm ${CONF}`);
    await powerCycle(cluster.nodes);
    await connect();
    const { backupDirectory, conf } = await app.repairInPage(['invalid-file', 'service-masked']);
    await cluster.waitForResources();
    await checkAfterReboot(conf.text);
    assert.match(await hp3.run(`cat ${backupDirectory}/cib.xml`), /<primitive [^>]*id="app"/);
    assert.deepEqual((await app.plan([])).steps, []);
  });

  test('a node that was off during a change, has another authkey, and a CIB with a higher epoch', async () => {
    await connect();
    const [hp1, hp2, hp3] = cluster.nodes;
    await hp3.run('systemctl stop pacemaker corosync && corosync-keygen');
    await hp3.run(`export CIB_file=${CIB}
cibadmin --create --scope resources --xml-text '<primitive id="stray" class="ocf" provider="pacemaker" type="Dummy"/>'
cibadmin --modify --xml-text '<cib epoch="500"/>'`);
    await runOn([hp1, hp2], `sed -i 's/^totem {/&\\n    config_version: 2\\n    token: 3500/' ${CONF}`);
    await hp1.run('corosync-cfgtool -R && crm_attribute --name batch-limit --update 7');
    const pid = await hp1.run('pidof pacemakerd');
    const { conf, confirmations } = await app.repair(['files-differ', 'authkey']);
    assert.match(confirmations.map(({ text }) => text).join(), /CIB of hp3 has: resource stray\./);
    assert.equal(await hp1.run('pidof pacemakerd'), pid);
    await checkAfterReboot(conf.text);
    const cib = await hp3.run('pcs cluster cib');
    assert.deepEqual([cib.includes('batch-limit'), cib.includes('stray')], [true, false]);
  });

  test('a changed address, while the other nodes run the resources', async () => {
    await connect();
    const [, , hp3] = cluster.nodes;
    await cluster.restart(firstConf.replace(/(?<=ring0_addr: )\d+\.\d+\.\d+/g, '10.10.10'));
    await cluster.waitForResources();
    await hp3.run(`systemctl stop pacemaker corosync
sed -i 's/10.10.10.3/10.10.10.33/' /etc/systemd/network/20-net10.network && systemctl restart systemd-networkd`);
    await waitFor(hp3, 'ip address show net10 | grep 10.10.10.33/ && ! ip address show net10 | grep 10.10.10.3/');
    const { conf, confirmations } = await app.repair(['address-changed']);
    assert.match(confirmations.map(({ text }) => text).join(), /Pacemaker restarts on hp[12], which stops address/);
    await checkAfterReboot(conf.text);
    assert.match(await hp3.run('corosync-cfgtool -s'), /10\.10\.10\.33/);
  });

  test('a QDevice server that is stopped, and Corosync without Pacemaker', async () => {
    await connect();
    const text = withDevice(firstConf, cluster.qnetd.address).replace('tls: on', 'tls: off');
    await cluster.restart(text);
    await cluster.waitForResources();
    await cluster.qnetd.run('systemctl disable --now corosync-qnetd');
    await cluster.nodes[1].run('systemctl stop pacemaker');
    await waitFor(cluster.nodes[0], 'corosync-quorumtool -s -i | grep "^Total votes: *3"');
    const { conf } = await app.repair(['qdevice', 'service-stopped']);
    await powerCycle([cluster.qnetd]);
    await checkAfterReboot(conf.text);
    await waitFor(cluster.nodes[0], 'pcs quorum status | grep "^Total votes: *5"');
  });

  test('the dead node of a pair: for now, then for good', async () => {
    await connect();
    const [hp1, hp2, hp3] = cluster.nodes;
    const pair = removeNode(firstConf, 3);
    assert.ok(pair.ok);
    await cluster.restart(firstConf);
    await cluster.waitForResources();
    await hp3.run(`systemctl stop pacemaker corosync && rm ${CONF} /etc/corosync/authkey`);
    await runOn([hp1, hp2], `cat > ${CONF} <<'END'\n${setValue(pair.value, 'quorum', 'two_node', '1')}END`);
    await hp1.run('corosync-cfgtool -R && crm_node --force --remove hp3');
    // The switch has lost power with hp2, so fencing fails.
    cluster.power.isEnabled = false;
    await Promise.all([hp2.cutPower(), powerCycle([hp1])]);
    await hp1.run('systemctl start pacemaker');
    const { warnings } = await app.repair(['no-majority'], { missingNodes: 'temporary' });
    assert.match(warnings.join(), /Pacemaker fences hp2/);
    const { conf, confirmations } = await app.repair(['unreachable'], { missingNodes: 'permanent' });
    assert.match(confirmations[0]?.text ?? '', /^hp2 is powered off .* will never start again/);
    await waitFor(hp1, 'crm_resource --locate --resource app | grep "running on: hp1"');
    await checkAfterReboot(conf.text, [hp1]);
    await waitFor(hp1, 'crm_resource --locate --resource app | grep "running on: hp1"');
    assert.doesNotMatch(await hp1.run('pcs status nodes'), /hp2/);
  });
});

/** Breaks a cluster that the real pcs created, repairs it by clicks in the page, and reboots every node. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { removeNode, setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { cutOff, expectOneVote } from '../../broken-states/corosync-faults.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appWith } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';

const CONF = '/etc/corosync/corosync.conf';
const CIB = '/var/lib/pacemaker/cib/cib.xml';
const ENABLE_COROSYNC = 'SYSTEMCTL_SKIP_SYSV=1 systemctl enable corosync';
const RUNS_ON_HP1 = 'crm_resource --locate --resource app | grep "running on: hp1"';
const ADD_STRAY = `CIB_file=${CIB} cibadmin --create --scope resources --xml-text '<primitive id="stray" class="ocf" provider="pacemaker" type="Dummy"/>'`;

const setEpoch = (epoch: number): string => `CIB_file=${CIB} cibadmin --modify --xml-text '<cib epoch="${epoch}"/>'`;
const setAddress = (last: number): string =>
  `sed -i 's|^Address=.*|Address=10.10.10.${last}/24|' /etc/systemd/network/20-net10.network`;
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
  /** The file of the healthy three-node cluster that the previous test has left, if any. */
  let healthyConf: string | null = null;

  async function connect(): Promise<void> {
    if (backend.snapshot().hosts.length > 0) return;
    for (const { address, name } of cluster.lab.hosts)
      await backend.api.addHost({ name, address, port: 22, user: 'root', identityFile: cluster.lab.identityFile });
  }

  async function powerCycle(hosts: readonly Host[]): Promise<void> {
    await Promise.all(hosts.map((host) => host.cutPower()));
    await Promise.all(hosts.map((host) => host.start()));
  }

  /** Starts with a healthy cluster: with this file, or else with any. */
  async function begin(text?: string): Promise<void> {
    if (healthyConf === null || (text !== undefined && text !== healthyConf)) {
      await cluster.restart(text ?? firstConf);
      await cluster.waitForResources();
    }
    healthyConf = null;
    await connect();
  }

  /** Corosync starts at boot. Pacemaker follows once all nodes are online, because its dc-deadtime is short. */
  async function checkAfterReboot(text: string, hosts: readonly Host[] = cluster.nodes): Promise<void> {
    assert.deepEqual(cluster.power.fenced.splice(0), []);
    await powerCycle(hosts);
    await Promise.all(
      hosts.map((host) => waitFor(host, `corosync-quorumtool -s -i | grep "^Nodes: *${hosts.length}"`)),
    );
    await runOn(hosts, `systemctl start ${text.includes('device {') ? 'corosync-qdevice' : ''} pacemaker`);
    if (hosts.length === cluster.nodes.length) await cluster.waitForResources();
    else await waitFor(cluster.nodes[0], RUNS_ON_HP1);
    for (const host of hosts) assert.equal(await host.run(`cat ${CONF}`), text);
    assert.match(await cluster.nodes[0].run('pcs quorum status'), /^Quorate: +Yes/m);
    if (hosts.length === cluster.nodes.length) healthyConf = text;
  }

  const withQDevice = (): string =>
    withDevice(firstConf, cluster.qnetd.address)
      .replace('tls: on', 'tls: off')
      .replace('algorithm: lms', 'algorithm: ffsplit')
      .replace(/^( *)model: net\n/m, '$&$1votes: 1\n');

  before(async () => {
    cluster = await PcsCluster.up();
    backend = appWith(cluster.lab, settings);
    app = new RepairThroughApp(backend, 'web');
    firstConf = await cluster.nodes[0].run(`cat ${CONF}`);
    healthyConf = firstConf;
    await runOn(cluster.nodes, ENABLE_COROSYNC);
  });
  afterEach(async (context) => {
    if (!('passed' in context) || context.passed) return;
    healthyConf = null;
    cluster.power.fenced.length = 0;
    for (const host of cluster.nodes) await host.attempt(`systemctl unmask corosync; ${ENABLE_COROSYNC}`);
  });
  after(async () => {
    await app?.close();
    backend?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('the ordinary case, on first contact: after a power failure, one node has a typo and a masked Corosync, and one an empty file', async () => {
    const [hp1, hp2, hp3] = cluster.nodes;
    await hp2.run(`sed -i '0,/^}/{/^}/d}' ${CONF}; systemctl disable corosync; systemctl mask corosync`);
    await hp3.run(`: > ${CONF}`);
    await powerCycle(cluster.nodes);
    // With the vote of hp2, this Pacemaker would fence hp3.
    await hp1.run('systemctl start pacemaker');
    await waitFor(hp1, 'crm_mon -1 | grep "Current DC: hp1.*WITHOUT quorum"');
    await connect();
    const { backupDirectory, conf } = await app.repairInPage(['invalid-file', 'service-masked']);
    await cluster.waitForResources();
    await checkAfterReboot(conf.text);
    assert.match(await hp3.run(`cat ${backupDirectory}/cib.xml`), /<primitive [^>]*id="app"/);
    assert.deepEqual((await app.plan([])).steps, []);
  });

  test('a node that was off during a change, has another authkey, and a CIB with a higher epoch', async () => {
    await begin(firstConf);
    const [hp1, hp2, hp3] = cluster.nodes;
    await hp3.run(`systemctl stop pacemaker corosync && corosync-keygen && ${ADD_STRAY} && ${setEpoch(500)}`);
    await runOn([hp1, hp2], `sed -i 's/^totem {/&\\n    config_version: 2\\n    token: 3500/' ${CONF}`);
    await hp1.run('corosync-cfgtool -R && crm_attribute --name batch-limit --update 7');
    const pid = await hp1.run('pidof pacemakerd');
    const { conf, confirmations } = await app.repairInPage(['files-differ', 'authkey']);
    assert.match(confirmations.map(({ text }) => text).join(), /only in the CIB of hp3: resource stray\./);
    assert.equal(await hp1.run('pidof pacemakerd'), pid);
    await checkAfterReboot(conf.text);
    const cib = await hp3.run('pcs cluster cib');
    assert.deepEqual([cib.includes('batch-limit'), cib.includes('stray')], [true, false]);
  });

  test('no node has corosync.conf or a usable authkey, and the CIB with the lowest epoch is chosen', async () => {
    await begin();
    const [hp1, hp2, hp3] = cluster.nodes;
    await runOn(cluster.nodes, `rm ${CONF}; : > /etc/corosync/authkey`);
    await powerCycle(cluster.nodes);
    await hp3.run(ADD_STRAY);
    await runOn([hp1, hp2], `CIB_file=${CIB} crm_attribute --name migration-limit --update 7 && ${setEpoch(900)}`);
    const { conf, confirmations, warnings } = await app.repairInPage(['invalid-file', 'authkey'], {
      keepDataOf: 'hp3',
    });
    assert.match(warnings.join(), /Check the proposed file.*from the node list in the CIB/);
    assert.match(
      confirmations.map(({ text }) => text).join(),
      /only in the CIB of hp1 and hp2: property migration-limit\./,
    );
    await checkAfterReboot(conf.text);
    const cib = await hp1.run('pcs cluster cib');
    assert.deepEqual([cib.includes('migration-limit'), cib.includes('stray')], [false, true]);
  });

  test('a changed address and a typo while the other nodes run the resources, then all addresses and a stale /etc/hosts', async () => {
    await begin(firstConf.replace(/(?<=ring0_addr: )\d+\.\d+\.\d+/g, '10.10.10'));
    const [hp1, , hp3] = cluster.nodes;
    await hp3.run(`systemctl stop pacemaker corosync && ${setAddress(33)}`);
    await hp3.run('ip -4 address flush dev net10 && ip address add 10.10.10.33/24 dev net10');
    await hp1.run(`echo '}' >> ${CONF}`);
    await waitFor(hp1, 'crm_resource --wait --timeout 5');
    const first = await app.repairInPage(['address-changed', 'invalid-file']);
    assert.deepEqual(
      first.steps.filter(({ action }) => action.kind === 'stop'),
      [],
    );
    await checkAfterReboot(first.conf.text);
    assert.match(await hp3.run('corosync-cfgtool -s'), /10\.10\.10\.33/);

    for (const host of cluster.nodes) await host.run(setAddress(10 + host.number));
    await hp1.run('echo 10.10.10.2 hp2.old >> /etc/hosts');
    await powerCycle(cluster.nodes);
    const { conf, warnings } = await app.repairInPage(['address-changed', 'service-stopped']);
    assert.match(warnings.join(), /\/etc\/hosts on hp1 maps hp2 to 10\.10\.10\.2,/);
    await checkAfterReboot(conf.text);
    assert.match(await hp3.run('corosync-cfgtool -s'), /10\.10\.10\.13/);
  });

  test('a forced quorum while no node reaches another: the printed commands start no resource twice', async () => {
    await begin(firstConf);
    const [hp1, hp2, hp3] = cluster.nodes;
    // Without fencing, nothing else keeps a second partition from starting the resources.
    await hp1.run('crm_attribute --name stonith-enabled --update false && crm_resource --wait --timeout 20');
    await runOn(cluster.nodes, cutOff('hp1').script);
    await hp1.run(`${expectOneVote('pcs', 'hp1').script}; true`);
    await waitFor(hp1, 'test -e /run/Dummy-app.state');
    await Promise.all([hp2, hp3].map((host) => waitFor(host, '! test -e /run/Dummy-app.state')));
    const planNow = () => backend.api.planRepair(backend.snapshot().clusters[0]?.id ?? '', {});
    const listCommands = async () => (await planNow()).causes.flatMap(({ commands = [] }) => commands);
    const namesFirewalls = async (): Promise<boolean> =>
      new Set((await listCommands()).flatMap(({ command, where }) => (/nft/.test(command) ? where : []))).size === 3;
    assert.ok(await until(namesFirewalls, 60_000, 1000));
    /** The firewall may have several faults, and a plan names only the first. */
    const follow = async (hosts: readonly Host[]): Promise<void> => {
      for (let round = 0; round < 3; round += 1)
        for (const { command, where } of await listCommands())
          await hosts.find(({ name }) => name === where)?.run(command);
    };

    await follow([hp2, hp3]);
    const isHarmed = async (): Promise<boolean> => {
      const harm = 'corosync-quorumtool -s | grep "^Quorate: *Yes" || test -e /run/Dummy-app.state';
      return (await Promise.all([hp2, hp3].map((host) => host.attempt(harm)))).some(({ code }) => code === 0);
    };
    assert.equal(await until(isHarmed, 15_000, 1000), false, 'hp2 and hp3 have gained quorum beside hp1');
    await follow([hp1]);
    const plan = await planNow();
    await app.run(plan);
    await cluster.waitForResources();
    assert.match(await hp3.run('corosync-quorumtool -s'), /^Expected votes: +3\n(.*\n)*Total votes: +3/m);
    assert.deepEqual(cluster.power.fenced, []);
    await runOn(cluster.nodes, 'nft delete table inet fault');
    await hp1.run('crm_attribute --name stonith-enabled --delete');
  });

  test('the dead node of a pair: for now, then for good', async () => {
    await begin();
    const [hp1, hp2, hp3] = cluster.nodes;
    const pair = removeNode(await hp1.run(`cat ${CONF}`), 3);
    assert.ok(pair.ok);
    await hp3.run(`systemctl stop pacemaker corosync && rm ${CONF} /etc/corosync/authkey`);
    await runOn([hp1, hp2], `cat > ${CONF} <<'END'\n${setValue(pair.value, 'quorum', 'two_node', '1')}END`);
    await hp1.run('corosync-cfgtool -R && crm_node --force --remove hp3');
    await waitFor(hp1, `! grep '<node .*uname="hp3"' ${CIB}`);
    // The switch has lost power with hp2, so fencing fails.
    cluster.power.isEnabled = false;
    await Promise.all([hp2.cutPower(), powerCycle([hp1])]);
    await hp1.run('systemctl start pacemaker');
    const { warnings } = await app.repairInPage(['no-majority'], { missingNodes: 'temporary' });
    assert.match(warnings.join(), /Pacemaker fences hp2/);
    assert.match(await hp1.run('corosync-quorumtool -s'), /^Quorate: +Yes/m);
    const { conf, confirmations } = await app.repairInPage(['unreachable'], { missingNodes: 'permanent' });
    assert.match(confirmations[0]?.text ?? '', /^hp2 is powered off .* will never start again/);
    await waitFor(hp1, RUNS_ON_HP1);
    await checkAfterReboot(conf.text, [hp1]);
    assert.doesNotMatch(await hp1.run('pcs status nodes'), /hp2/);
  });

  test('a QDevice with too many votes for ffsplit and a stopped server, and Corosync without Pacemaker', async () => {
    await begin(withQDevice());
    const [hp1, hp2] = cluster.nodes;
    await cluster.qnetd.run('systemctl disable --now corosync-qnetd');
    await hp2.run('systemctl stop pacemaker');
    await runOn(cluster.nodes, `sed -i 's/ votes: 1/ votes: 2/' ${CONF}`);
    await hp1.run('corosync-cfgtool -R');
    await runOn(cluster.nodes, 'systemctl stop corosync-qdevice');
    await hp1.run('timeout 20 corosync-qdevice -f 2>&1 | grep -i "50:50 split algorithm works only"');
    await waitFor(hp1, 'crm_resource --wait --timeout 5');
    await app.repairInPage(['qdevice', 'service-stopped']);
    await powerCycle([cluster.qnetd]);
    await checkAfterReboot(withQDevice());
    await waitFor(hp1, 'pcs quorum status | grep "^Total votes: *4"');
  });

  test('two lost nodes of three and a lost QDevice are removed for good, also from the CIB', async () => {
    await begin(withQDevice());
    const [hp1, hp2, hp3] = cluster.nodes;
    cluster.power.isEnabled = false;
    await Promise.all([hp2, hp3, cluster.qnetd].map((host) => host.cutPower()));
    await waitFor(hp1, 'crm_mon -1 | grep "WITHOUT quorum" && ! ls /run/Dummy-* && ! ls /run/Stateful-*');
    const { conf, steps } = await app.repairInPage(['no-majority'], { missingNodes: 'permanent' });
    assert.match(steps.map(({ title }) => title).join(), /Stop Pacemaker,Remove hp2 and hp3 from the CIB/);
    await waitFor(hp1, RUNS_ON_HP1);
    await checkAfterReboot(conf.text, [hp1]);
    assert.doesNotMatch(await hp1.run('pcs status nodes'), /hp[23]/);
  });
});

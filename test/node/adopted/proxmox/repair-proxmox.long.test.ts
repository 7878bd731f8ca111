/**
 * Breaks a Proxmox VE cluster by hand, repairs it by clicks in the page, and reboots every node. RINGMASTER_TEST_PMXCFS and
 * RINGMASTER_TEST_PVECM name the real programs.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, afterEach, before, describe, test } from 'node:test';
import {
  configVersionOf,
  raiseConfigVersion,
  removeKey,
  setConfigVersion,
  setValue,
  withDevice,
} from '../../../../agent/conf/index.ts';
import { nodeNamespace } from '../../../../electron/lab/namespace/network.ts';
import { must } from '../../../../electron/lab/run.ts';
import { AppOnCluster } from '../../app-on-cluster.ts';
import { until } from '../../lab-nodes.ts';
import { RepairThroughApp } from '../../repair/repair-through-app.ts';
import {
  CLUSTER_NAME,
  LOCAL_CONF,
  NODES,
  ProxmoxCluster,
  SHARED_CONF,
  whyNoProxmoxCluster,
} from './proxmox-cluster.ts';
import { readPvePrograms } from './pve-programs.ts';

const WAIT_MS = 60_000;

describe('the repair of a Proxmox VE cluster', { skip: whyNoProxmoxCluster }, () => {
  let cluster: ProxmoxCluster;
  let on: AppOnCluster;
  let app: RepairThroughApp;
  let firstConf: string;
  const run = (name: string, script: string): Promise<string> => cluster.hosts.run(name, script);
  const readConf = (): Promise<string> => run('pve1', `cat ${SHARED_CONF}`);
  const raise = (text: string): string => raiseConfigVersion(text, configVersionOf(text) ?? 0).text;
  const waitFor = (name: string, script: string): Promise<unknown> =>
    until(`${script} on ${name}`, WAIT_MS, async () => (await cluster.hosts.on(name, script)).code === 0);
  const moveTo = (name: string, address: string): Promise<string> =>
    run(name, `ip address flush dev eth1 && ip address add ${address}/24 dev eth1`);

  async function connect(): Promise<void> {
    if (on.app.snapshot().hosts.length > 0) return;
    for (const name of NODES) await on.app.api.addHost(cluster.hosts.host(name));
  }

  async function reboot(names: readonly string[] = NODES): Promise<void> {
    await cluster.hosts.cutPower(names);
    await cluster.hosts.boot(names);
  }

  async function addQDevice(): Promise<string> {
    const conf = raise(
      withDevice(removeKey(await readConf(), 'totem', 'key'), cluster.qnetdAddress).replace('tls: on', 'tls: off'),
    );
    await cluster.reset({ conf, hasQDevice: true, isEnabledAtBoot: true });
    return conf;
  }

  async function checkAfterReboot(text: string, names: readonly string[] = NODES): Promise<void> {
    await reboot(names);
    await cluster.waitUntilWritable(names);
    for (const name of names) {
      assert.equal(await run(name, `cat ${LOCAL_CONF} ${SHARED_CONF}`), text + text);
      assert.match(
        await run(name, 'corosync-quorumtool -s -i'),
        new RegExp(`^Nodes: +${names.length}$.*^Quorate: +Yes`, 'ms'),
      );
      assert.match(
        await run(name, 'corosync-cmapctl -g totem.config_version'),
        new RegExp(`= ${configVersionOf(text)}$`, 'm'),
      );
    }
  }

  before(async () => {
    cluster = await ProxmoxCluster.create(readPvePrograms());
    on = new AppOnCluster(cluster.hosts, CLUSTER_NAME);
    app = new RepairThroughApp(on.app, CLUSTER_NAME);
    // Corosync gets the second network, so that its addresses can change while SSH stays.
    const moved = NODES.reduce(
      (text, name) => text.replace(`${cluster.hosts.address(name)}\n`, `${cluster.secondAddress(name)}\n`),
      await readConf(),
    );
    firstConf = raise(moved);
    await cluster.runOnAll('cp /etc/corosync/authkey /root/authkey');
    await cluster.reset({ conf: firstConf, hasQDevice: false, isEnabledAtBoot: true });
  });
  afterEach(async (context) => {
    if (!('passed' in context) || context.passed) return;
    await reboot();
    for (const name of NODES) await moveTo(name, cluster.secondAddress(name));
    await cluster.runOnAll('cp /root/authkey /etc/corosync/authkey');
    firstConf = setConfigVersion(firstConf, (configVersionOf(firstConf) ?? 0) + 50);
    await cluster.reset({ conf: firstConf, hasQDevice: false, isEnabledAtBoot: true });
  });
  after(async () => {
    await app?.close();
    await on?.remove();
  });

  test('the ordinary case, on first contact: a typo that has stopped Corosync everywhere', async () => {
    const typo = raise(await readConf()).replace('}\n\nquorum', '\nquorum');
    await cluster.writeSharedConf('pve1', typo);
    for (const name of NODES) await waitFor(name, `cmp ${LOCAL_CONF} ${SHARED_CONF} && ! corosync -t`);
    await reboot();
    await connect();
    const { backupDirectory, conf } = await app.repairInPage(['invalid-file']);
    await checkAfterReboot(conf.text);
    assert.equal(await run('pve2', `cat ${backupDirectory}/corosync.conf`), typo);
    assert.match(
      await run('pve2', `sqlite3 ${backupDirectory}/config.db 'SELECT version FROM tree WHERE inode = 0'`),
      /^\d+$/m,
    );
    assert.deepEqual((await app.plan([])).steps, []);
  });

  test('an empty /etc/pve/corosync.conf and a missing authkey, with the copied script and no restart of the majority', async () => {
    await connect();
    await run('pve1', `: > ${SHARED_CONF}`);
    await run('pve3', `service corosync stop; rm /etc/corosync/authkey ${LOCAL_CONF}.bak -f`);
    const pid = await run('pve1', 'pidof corosync');
    const plan = await app.plan(['invalid-file', 'authkey']);
    const ssh = `ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile=${cluster.hosts.paths.knownHosts}`;
    const output = await must('env', [`SSH=${ssh}`, 'sh', '-c', plan.script]);
    const key = (await run('pve3', 'base64 < /etc/corosync/authkey')).slice(0, 40);
    assert.ok(key.length === 40 && !`${JSON.stringify(plan)}${output}`.includes(key));
    assert.equal(await run('pve1', 'pidof corosync'), pid);
    await checkAfterReboot(plan.conf.text);
  });

  test('a node that was off during a change, and a stopped pve-cluster', async () => {
    await connect();
    await cluster.hosts.cutPower(['pve3']);
    await waitFor('pve1', 'corosync-quorumtool -s -i | grep -q "^Nodes: *2"');
    await cluster.waitUntilWritable(['pve1', 'pve2']);
    const text = raise(setValue(await readConf(), 'totem', 'token', '3500'));
    await cluster.writeSharedConf('pve1', text);
    await waitFor('pve2', 'corosync-cmapctl -g totem.token | grep -q 3500');
    await cluster.hosts.boot(['pve3']);
    await waitFor('pve3', '! pidof corosync');
    // pmxcfs may have fetched the file before Corosync exited.
    await run('pve3', `sed -i '/token: 3500/d; s/config_version: .*/config_version: 1/' ${LOCAL_CONF}`);
    await app.plan(['files-differ']);
    await run('pve3', 'service pve-cluster stop');
    await app.repairInPage(['files-differ', 'service-stopped']);
    await checkAfterReboot(text);
  });

  test('a changed address, with a repair that is cancelled after Corosync has stopped and then run again', async () => {
    await connect();
    await moveTo('pve3', '192.168.231.33');
    const plan = await app.plan(
      ['address-changed'],
      {},
      ({ nodes }) => nodes.map(({ state }) => state).join() === 'quorate,quorate,no-quorum',
    );
    const { state } = await app.attempt(plan, {}, [], async ({ id, steps }) => {
      if (steps.some((step) => step.id.endsWith('-stop') && step.state !== 'waiting'))
        await on.app.api.cancel(id).catch(() => undefined);
    });
    assert.equal(state, 'cancelled');
    const { causes } = await until('a plan', WAIT_MS, async () => {
      const next = await on.app.api.planRepair(on.cluster.id, {});
      return next.steps.length > 0 && next.nodes.every((node) => node.state !== 'quorate') && next;
    });
    const again = await app.repairInPage([...new Set(causes.map(({ kind }) => kind))]);
    assert.match(again.conf.text, /ring0_addr: 192\.168\.231\.33\n/);
    await checkAfterReboot(again.conf.text);
  });

  test('all addresses changed, with an edit of the proposed file and a stale /etc/hosts', async () => {
    await connect();
    const edited = (await readConf()).replace(/(?<=name: pve(\d)[^}]*ring0_addr: ).*/g, '192.168.232.$1');
    for (const name of NODES) await moveTo(name, `192.168.232.${name.at(-1)}`);
    await run('pve1', 'echo 192.168.231.2 pve2.old >> /etc/hosts');
    await reboot();
    const { conf, warnings } = await app.repairInPage(['address-changed'], { text: edited });
    assert.match(warnings.join(), /\/etc\/hosts on pve1 maps pve2 to 192\.168\.231\.2/);
    await checkAfterReboot(conf.text);
    assert.match(await run('pve3', 'corosync-cfgtool -s'), /192\.168\.232\.3/);
  });

  test('a node with another authkey, which has made more writes alone than the majority, and a typo while Corosync runs', async () => {
    await connect();
    await run('pve3', 'service corosync stop; corosync-keygen; service corosync start');
    await waitFor('pve3', 'corosync-quorumtool -e 1; echo > /etc/pve/only-on-pve3');
    await run('pve3', 'for n in $(seq 100); do echo $n > /etc/pve/only-on-pve3; done');
    await waitFor('pve1', 'echo kept > /etc/pve/of-the-majority');
    await cluster.writeSharedConf('pve1', `${raise(await readConf())}}\n`);
    const plan = await app.plan(['finding', 'authkey', 'invalid-file']);
    assert.match(plan.causes[0]?.title ?? '', /^Split brain/);
    assert.match(plan.confirmations.map(({ text }) => text).join(), /only in the config\.db of pve3: only-on-pve3\./);
    assert.match((await app.attempt(plan, {}, [])).error ?? '', /^Confirm this first/);
    const { conf } = await app.repairInPage(['finding', 'authkey', 'invalid-file']);
    await checkAfterReboot(conf.text);
    assert.equal(await run('pve3', 'cat /etc/pve/of-the-majority; [ ! -e /etc/pve/only-on-pve3 ]'), 'kept\n');
  });

  test('a node with another key in totem.key, whose config.db is chosen although the majority has more writes', async () => {
    await connect();
    const key = randomBytes(96).toString('base64');
    const text = raise(setValue(await readConf(), 'totem', 'key', key));
    await cluster.reset({ conf: text, hasQDevice: false, isEnabledAtBoot: true });
    await run('pve3', `service corosync stop; sed -i 's/ key: / key: x/' ${LOCAL_CONF}; service corosync start`);
    await waitFor('pve3', 'corosync-quorumtool -e 1; echo kept > /etc/pve/of-the-minority');
    await waitFor('pve1', 'echo > /etc/pve/discarded');
    await run('pve1', 'for n in $(seq 50); do echo $n > /etc/pve/discarded; done');
    const plan = await app.repairInPage(['finding', 'authkey'], { keepDataOf: 'pve3' });
    assert.match(
      plan.confirmations.map((found) => found.text).join(),
      /only in the config\.db of pve1 and pve2: discarded\./,
    );
    assert.ok(!JSON.stringify([plan, on.app.snapshot().operations]).includes(key.slice(0, 40)));
    await checkAfterReboot(text);
    assert.equal(await run('pve1', 'cat /etc/pve/of-the-minority; [ ! -e /etc/pve/discarded ]'), 'kept\n');
  });

  test('a QDevice whose client is stopped, and no authkey on any node', async () => {
    await connect();
    const conf = await addQDevice();
    await cluster.runOnAll('service corosync-qdevice stop; rm /etc/corosync/authkey');
    await app.repairInPage(['qdevice', 'authkey']);
    await checkAfterReboot(conf);
    await waitFor('pve2', 'corosync-quorumtool -s -i | grep -q "^Total votes: *5"');
  });

  test('two lost nodes of three and a lost QDevice: refused while the nodes respond, then for now, then for good', async () => {
    await connect();
    await addQDevice();
    await cluster.hosts.run('qnetd', 'kill $(pidof corosync-qnetd)');
    await cluster.hosts.cutPower(['pve2', 'pve3']);
    const request = { missingNodes: 'permanent' } as const;
    const refused = await app.plan(['no-majority'], request, ({ blockers }) => blockers.length === 2);
    assert.match(refused.blockers.join(), /^pve2 is running/);
    // The network namespace of a host outlives it, and still responds.
    const { id } = cluster.hosts.paths;
    for (const name of ['pve2', 'pve3'])
      await must('ip', ['-n', nodeNamespace(id, name), '-batch', '-'], {
        input: 'link set eth0 down\nlink set eth1 down\n',
      });
    const { warnings } = await app.repairInPage(['no-majority'], { missingNodes: 'temporary' });
    assert.match(warnings.join(), /The QDevice is removed from corosync\.conf/);
    await cluster.waitUntilWritable(['pve1']);
    await reboot(['pve1']);
    await waitFor('pve1', 'corosync-quorumtool -s -i | grep -q "^Quorate: *No"');
    const { conf, confirmations } = await app.repairInPage(['no-majority'], request);
    assert.deepEqual(
      confirmations.map((confirmation) => confirmation.id),
      ['powered-off:pve2', 'powered-off:pve3'],
    );
    await checkAfterReboot(conf.text, ['pve1']);
  });
});

/** Repairs a Proxmox VE cluster whose corosync.conf or key is broken. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { setValue } from '../../../../agent/core/conf/index.ts';
import { listAddressSteps } from '../../../../agent/core/health/faults/pmxcfs-fixes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { LOCAL_CONF, NODES, SHARED_CONF } from '../../proxmox/pve-hosts.ts';
import { raise, RepairRig } from './repair-rig.ts';

describe('the repair of the files of a Proxmox VE cluster', { skip: whyNoHosts() }, () => {
  let rig: RepairRig;

  before(async () => {
    rig = await RepairRig.up({ hasShortHaRounds: true });
    await rig.prepare();
  });
  afterEach((context) => rig.resetIfFailed(context));
  after(() => rig?.close());

  test('the ordinary case, on first contact: a typo that has stopped Corosync everywhere', async () => {
    const typo = raise(await rig.readConf()).replace('}\n\nquorum', '\nquorum');
    await rig.hosts.writeSharedConf('hp1', typo);
    for (const name of NODES) await rig.waitFor(name, `cmp ${LOCAL_CONF} ${SHARED_CONF} && ! corosync -t`);
    await rig.reboot();
    await rig.connect();
    const { backupDirectory, conf } = await rig.app.repairInPage(['invalid-file']);
    await rig.checkAfterReboot(conf.text);
    assert.equal(await rig.run('hp2', `cat ${backupDirectory}/corosync.conf`), typo);
    assert.match(
      await rig.run('hp2', `sqlite3 ${backupDirectory}/config.db 'SELECT version FROM tree WHERE inode = 0'`),
      /^\d+$/m,
    );
    assert.deepEqual((await rig.app.plan([])).steps, []);
  });

  test('a node that was off during a change is brought back', async () => {
    await rig.connect();
    await rig.hosts.cutPower(['hp3']);
    await rig.waitFor('hp1', 'corosync-quorumtool -s -i | grep -q "^Nodes: *2"');
    await rig.hosts.waitUntilWritable(['hp1', 'hp2']);
    const text = raise(setValue(await rig.readConf(), 'totem', 'token', '3500'));
    await rig.hosts.writeSharedConf('hp1', text);
    await rig.waitFor('hp2', 'corosync-cmapctl -g totem.token | grep -q 3500');
    await rig.hosts.boot(['hp3']);
    await rig.reconnect();
    await rig.waitFor('hp3', '! pidof corosync');
    // pmxcfs may have fetched the file before Corosync exited.
    await rig.run(
      'hp3',
      `systemctl stop corosync; sed -i '/token: 3500/d; s/config_version: .*/config_version: 1/' ${LOCAL_CONF}`,
    );
    const { error, state } = await rig.app.attempt(await rig.app.plan(['files-differ']));
    assert.equal(state, 'done', error ?? '');
    await rig.run('hp3', `cmp ${LOCAL_CONF} ${SHARED_CONF} && corosync-quorumtool -s -i | grep -q "^Nodes: *3"`);
  });

  test('a node with another authkey, which has made more writes alone than the majority, and a typo while Corosync runs', async () => {
    await rig.connect();
    await rig.run('hp3', 'systemctl stop corosync; corosync-keygen; systemctl start corosync');
    await rig.waitFor('hp3', 'corosync-quorumtool -e 1; echo > /etc/pve/only-on-hp3');
    await rig.run('hp3', 'for n in $(seq 100); do echo $n > /etc/pve/only-on-hp3; done');
    await rig.waitFor('hp1', 'echo kept > /etc/pve/of-the-majority');
    await rig.hosts.writeSharedConf('hp1', `${raise(await rig.readConf())}}\n`);
    const plan = await rig.app.plan(['finding', 'authkey', 'invalid-file']);
    assert.match(plan.causes[0]?.title ?? '', /^Split brain/);
    assert.deepEqual(plan.keepData?.options[1]?.side?.changes, ['only-on-hp3']);
    assert.match((await rig.app.attempt(plan, {}, [])).error ?? '', /^Confirm this first/);
    const { conf } = await rig.app.repairInPage(['finding', 'authkey', 'invalid-file']);
    await rig.checkAfterReboot(conf.text);
    assert.equal(await rig.run('hp3', 'cat /etc/pve/of-the-majority; [ ! -e /etc/pve/only-on-hp3 ]'), 'kept\n');
  });

  test('a node with another key in totem.key, whose config.db is chosen although the majority has more writes', async () => {
    await rig.connect();
    const key = randomBytes(96).toString('base64');
    const text = raise(setValue(await rig.readConf(), 'totem', 'key', key));
    await rig.restartWith(text);
    await rig.run('hp3', `systemctl stop corosync; sed -i 's/ key: / key: x/' ${LOCAL_CONF}; systemctl start corosync`);
    await rig.waitFor('hp3', 'corosync-quorumtool -e 1; echo kept > /etc/pve/of-the-minority');
    await rig.waitFor('hp1', 'echo > /etc/pve/discarded');
    await rig.run('hp1', 'for n in $(seq 50); do echo $n > /etc/pve/discarded; done');
    const plan = await rig.app.repairInPage(['finding', 'authkey'], { keepDataOf: 'hp3' });
    assert.deepEqual(plan.keepData?.options[0]?.side?.changes, ['discarded']);
    assert.ok(!JSON.stringify([plan, rig.on.app.snapshot().operations]).includes(key.slice(0, 40)));
    await rig.checkAfterReboot(text);
    assert.equal(await rig.run('hp1', 'cat /etc/pve/of-the-minority; [ ! -e /etc/pve/discarded ]'), 'kept\n');
  });

  test('the host names follow Corosync to its network with the commands of the guide, while HA is armed', async () => {
    const { cluster } = rig.hosts;
    const [hp1, hp2] = cluster.nodes;
    const guide = readFileSync(join(import.meta.dirname, '../../../../agent/manual/guides/move-network.md'), 'utf8');
    const commands: string[] = guide.match(/(?<=^ {4})\S.*/gm) ?? [];
    const advised = ['systemctl restart pve-cluster', ...listAddressSteps('hp1').map(({ command }) => command)];
    assert.ok(commands.includes(advised.join(' && ')), 'the app advises what the guide does');
    await cluster.addGuests([
      { vmid: 100, node: hp1, isHa: false },
      { vmid: 101, node: hp2, isHa: true },
    ]);
    for (const name of NODES)
      await rig.run(
        name,
        `sed '/ ${name}$/s/^[^ ]*/${rig.hosts.secondAddress(name)}/' /etc/hosts > /root/hosts && cat /root/hosts > /etc/hosts`,
      );
    await hp2.runOnConsole(`ip address delete ${hp2.address}/24 dev host0`);
    const migrate = 'qm migrate 100 hp2 --online';
    assert.match((await hp1.attemptOnConsole(migrate)).stderr, /Can't connect to destination address/);

    for (const name of NODES) {
      const address = rig.hosts.secondAddress(name);
      const outputs: string[] = [];
      for (const command of commands) outputs.push(await rig.run(name, command));
      const [resolved, , members] = outputs;
      assert.equal(resolved?.trim(), address);
      assert.match(members ?? '', new RegExp(`"${name}": .*"ip": "${address}"`));
      const certificate = 'openssl x509 -text -in /etc/pve/local/pve-ssl.pem';
      assert.ok((await rig.run(name, certificate)).includes(address));
    }
    await hp1.runOnConsole(migrate);
    await cluster.waitForHa();
    const runs = (await cluster.lab.readRuns()).map(({ endMs, id, node }) => `${id} ${node} ${endMs === null}`);
    assert.deepEqual([runs.sort(), cluster.resets], [['100 hp1 false', '100 hp2 true', '101 hp2 true'], []]);
  });
});

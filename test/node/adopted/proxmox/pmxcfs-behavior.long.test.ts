/**
 * Tests how pmxcfs handles corosync.conf, guest IDs and locks. The stand-in must pass the same checks as the real program, which runs here when
 * RINGMASTER_TEST_PMXCFS names it.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { quote } from '../../../../agent/shell-word.ts';
import { until } from '../../lab-nodes.ts';
import { LOCAL_CONF, NODES, ProxmoxCluster, SHARED_CONF, whyNoProxmoxCluster } from './proxmox-cluster.ts';
import { describePvePrograms, readPvePrograms } from './pve-programs.ts';

const programs = readPvePrograms();

describe(`/etc/pve on ${describePvePrograms(programs)}`, { skip: whyNoProxmoxCluster, timeout: 400_000 }, () => {
  let cluster: ProxmoxCluster;
  let original = '';

  const formatConf = (version: number, token = 3000): string =>
    original.replace(/config_version: \d+/, `config_version: ${version}\n  token: ${token}`);
  /** Changes are applied in order, so a node that has written afterwards has also handled the file. */
  const write = async (text: string): Promise<void> => {
    await cluster.writeSharedConf('pve1', text);
    await cluster.waitUntilWritable();
  };
  const assertEverywhere = async (path: string, text: string): Promise<void> =>
    assert.deepEqual(await cluster.runOnAll(`cat ${path}`), [text, text, text]);
  const waitForToken = (token: number): Promise<boolean> =>
    until(`token ${token} on every node`, 20_000, async () =>
      (await cluster.runOnAll('corosync-cmapctl -g totem.token || :')).every((line) => line.endsWith(`= ${token}\n`)),
    );

  before(async () => {
    cluster = await ProxmoxCluster.create(programs);
    original = await cluster.hosts.run('pve1', `cat ${SHARED_CONF}`);
  });
  after(() => cluster?.remove());

  test('a higher or an equal version is installed and reloaded', async () => {
    for (const token of [3100, 3200]) {
      await write(formatConf(10, token));
      await assertEverywhere(LOCAL_CONF, formatConf(10, token));
      await waitForToken(token);
    }
  });

  test('a lower version, a lower version in a comment and an empty file are not installed', async () => {
    for (const text of [formatConf(9), `# config_version: 9\n${formatConf(11)}`, '']) {
      await write(text);
      await assertEverywhere(SHARED_CONF, text);
      await assertEverywhere(LOCAL_CONF, formatConf(10, 3200));
    }
  });

  test('a syntax error reaches every disk, and Corosync keeps running', async () => {
    const broken = `${formatConf(11)}}\n`;
    await write(broken);
    await assertEverywhere(LOCAL_CONF, broken);
    await waitForToken(3200);
    await write(formatConf(12));
  });

  test('a start installs the file over an equal version, and leaves a higher one', async () => {
    for (const [local, expected] of [
      [formatConf(13, 3300), formatConf(13, 3300)],
      [formatConf(12, 3300), formatConf(12)],
    ] as const) {
      const restart = `printf %s ${quote(local)} > ${LOCAL_CONF} && service pve-cluster restart && cat ${LOCAL_CONF}`;
      assert.equal(await cluster.hosts.run('pve2', restart), expected);
    }
    await cluster.waitUntilWritable();
  });

  test('two writers of one temporary name can leave an empty file', async () => {
    const { hosts } = cluster;
    await hosts.run('pve1', 'echo first > /etc/pve/file.new');
    await cluster.waitUntilWritable();
    // pve2 has opened the file, and writes only after pve1 has renamed it.
    const second = hosts.on(
      'pve2',
      '{ touch /root/opened; timeout 60 sh -c "until [ -e /root/renamed ]; do sleep 0.1; done"; /bin/echo second; } > /etc/pve/file.new',
    );
    await until('the open file', 20_000, async () => (await hosts.on('pve2', 'test -e /root/opened')).code === 0);
    await hosts.run('pve1', 'mv /etc/pve/file.new /etc/pve/file');
    await hosts.run('pve2', 'touch /root/renamed');
    assert.match((await second).stderr, /No such file/);
    await cluster.waitUntilWritable();
    await assertEverywhere('/etc/pve/file', '');
  });

  test('a guest ID exists once, and .vmlist follows its file', async () => {
    const { hosts } = cluster;
    await hosts.run('pve1', 'echo memory: 512 > /etc/pve/qemu-server/100.conf');
    await cluster.waitUntilWritable();
    assert.match((await hosts.on('pve2', 'echo > /etc/pve/qemu-server/100.conf')).stderr, /File exists/);
    await hosts.run('pve2', 'mv /etc/pve/nodes/pve1/qemu-server/100.conf /etc/pve/local/qemu-server/');
    await cluster.waitUntilWritable();
    for (const list of await cluster.runOnAll('cat /etc/pve/.vmlist'))
      assert.match(list, /^"100": \{ "node": "pve2", "type": "qemu", "version": \d+ \}\}$/m);
  });

  test('only its owner can renew a lock, and nobody can have it removed before it expires', async () => {
    const { hosts } = cluster;
    const lock = '/etc/pve/priv/lock/test';
    const setTime = (time: string): string => `perl -e 'utime 0, ${time}, "${lock}" or die "$!\\n"'`;
    await hosts.run('pve1', `mkdir -p ${lock}`);
    await cluster.waitUntilWritable();
    for (const time of ['time', '0'])
      assert.equal((await hosts.on('pve2', setTime(time))).stderr, 'Permission denied\n');
    await cluster.waitUntilWritable();
    await hosts.run('pve1', `${setTime('time')} && rmdir ${lock}`);
  });

  test('a node without quorum is read-only, and gets what it has missed after a reboot', async () => {
    const { hosts } = cluster;
    await hosts.cut(['pve3']);
    await until('the loss of quorum', 30_000, async () =>
      /"quorate": 0/.test(await hosts.run('pve3', 'cat /etc/pve/.members')),
    );
    assert.match((await hosts.on('pve3', 'echo alone > /etc/pve/other')).stderr, /Permission denied/);
    assert.equal(await hosts.run('pve3', `cat ${SHARED_CONF}`), formatConf(12));
    await hosts.run('pve1', 'echo missed > /etc/pve/file');
    await hosts.cut([]);
    await cluster.reboot('pve3');
    await cluster.waitUntilWritable();
    await assertEverywhere('/etc/pve/file', 'missed\n');
  });

  test('a reset repairs an empty file, and starts the second link and the QDevice', async () => {
    await write('');
    const device = `device {\nmodel: net\nnet {\nalgorithm: lms\nhost: ${cluster.qnetdAddress}\ntls: off\n}\n}\n`;
    let conf = formatConf(20).replace('quorum {\n', `$&${device}`);
    for (const name of NODES) conf = conf.replace(`name: ${name}\n`, `$&ring1_addr: ${cluster.secondAddress(name)}\n`);
    await cluster.reset({ conf, hasQDevice: true, isEnabledAtBoot: true });
    await cluster.reboot('pve2');
    await cluster.waitUntilWritable();
    await assertEverywhere(SHARED_CONF, conf);
    await until('five votes and two links to each peer', 60_000, async () =>
      (await cluster.runOnAll('corosync-quorumtool -s; corosync-cfgtool -n')).every(
        (printed) => /Total votes: +5/.test(printed) && printed.match(/enabled connected/g)?.length === 4,
      ),
    );
  });
});

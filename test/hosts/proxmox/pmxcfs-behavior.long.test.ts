/**
 * Checks the real pmxcfs and its stand-in against the same expectations: corosync.conf, guest IDs and locks. programs.ts chooses
 * which one runs.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { quote } from '../../../agent/core/shell-word.ts';
import { until } from '../../node/lab-nodes.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { LOCAL_CONF, PveHosts, SHARED_CONF } from './pve-hosts.ts';

describe('pmxcfs', { skip: whyNoHosts(), timeout: 900_000 }, () => {
  let hosts: PveHosts;
  let original = '';

  const formatConf = (version: number, token = 3000): string =>
    original.replace(/config_version: \d+/, `config_version: ${version}\n  token: ${token}`);
  /** Changes are applied in order, so a node that has written afterwards has also handled the file. */
  const write = async (text: string): Promise<void> => {
    await hosts.writeSharedConf('hp1', text);
    await hosts.waitUntilWritable();
  };
  const assertEverywhere = async (path: string, text: string): Promise<void> =>
    assert.deepEqual(await hosts.runOnAll(`cat ${path}`), [text, text, text]);
  const waitForToken = (token: number): Promise<boolean> =>
    until(`token ${token} on every node`, 20_000, async () =>
      (await hosts.runOnAll('corosync-cmapctl -g totem.token || :')).every((line) => line.endsWith(`= ${token}\n`)),
    );

  before(async () => {
    hosts = await PveHosts.up();
    original = await hosts.run('hp1', `cat ${SHARED_CONF}`);
  });
  after(() => hosts?.remove());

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
      const restart = `printf %s ${quote(local)} > ${LOCAL_CONF} && systemctl restart pve-cluster && cat ${LOCAL_CONF}`;
      assert.equal(await hosts.run('hp2', restart), expected);
    }
    await hosts.waitUntilWritable();
  });

  test('two writers of one temporary name can leave an empty file', async () => {
    await hosts.run('hp1', 'echo first > /etc/pve/file.new');
    await hosts.waitUntilWritable();
    // hp2 has opened the file, and writes only after hp1 has renamed it.
    const second = hosts.attempt(
      'hp2',
      '{ touch /root/opened; timeout 60 sh -c "until [ -e /root/renamed ]; do sleep 0.1; done"; /bin/echo second; } > /etc/pve/file.new',
    );
    await until('the open file', 20_000, async () => (await hosts.attempt('hp2', 'test -e /root/opened')).code === 0);
    await hosts.run('hp1', 'mv /etc/pve/file.new /etc/pve/file');
    await hosts.run('hp2', 'touch /root/renamed');
    assert.match((await second).stderr, /No such file/);
    await hosts.waitUntilWritable();
    await assertEverywhere('/etc/pve/file', '');
  });

  test('a guest ID exists once, and .vmlist follows its file', async () => {
    await hosts.run('hp1', 'echo memory: 512 > /etc/pve/qemu-server/100.conf');
    await hosts.waitUntilWritable();
    assert.match((await hosts.attempt('hp2', 'echo > /etc/pve/qemu-server/100.conf')).stderr, /File exists/);
    await hosts.run('hp2', 'mv /etc/pve/nodes/hp1/qemu-server/100.conf /etc/pve/local/qemu-server/');
    await hosts.waitUntilWritable();
    for (const list of await hosts.runOnAll('cat /etc/pve/.vmlist'))
      assert.match(list, /^"100": \{ "node": "hp2", "type": "qemu", "version": \d+ \}\}$/m);
  });

  test('only its owner can renew a lock, and nobody can have it removed before it expires', async () => {
    const lock = '/etc/pve/priv/lock/test';
    const setTime = (time: string): string => `perl -e 'utime 0, ${time}, "${lock}" or die "$!\\n"'`;
    await hosts.run('hp1', `mkdir -p ${lock}`);
    await hosts.waitUntilWritable();
    for (const time of ['time', '0'])
      assert.equal((await hosts.attempt('hp2', setTime(time))).stderr, 'Permission denied\n');
    await hosts.waitUntilWritable();
    await hosts.run('hp1', `${setTime('time')} && rmdir ${lock}`);
  });

  test('a node without quorum is read-only, and gets what it has missed after a reboot', async () => {
    await hosts.cluster.blockCorosync(hosts.get('hp3'), true);
    await until('the loss of quorum', 30_000, async () =>
      /"quorate": 0/.test(await hosts.run('hp3', 'cat /etc/pve/.members')),
    );
    assert.match((await hosts.attempt('hp3', 'echo alone > /etc/pve/other')).stderr, /Permission denied/);
    assert.equal(await hosts.run('hp3', `cat ${SHARED_CONF}`), formatConf(12));
    await hosts.run('hp1', 'echo missed > /etc/pve/file');
    await hosts.cutPower(['hp3']);
    await hosts.boot(['hp3']);
    await hosts.waitUntilWritable();
    await assertEverywhere('/etc/pve/file', 'missed\n');
  });

  test('/etc/pve is empty while pmxcfs is stopped, and systemd restarts a pmxcfs that was killed', async () => {
    assert.equal(await hosts.run('hp2', 'systemctl stop pve-cluster; ls -A /etc/pve; systemctl start pve-cluster'), '');
    await hosts.run('hp2', 'kill -KILL "$(cat /run/pve-cluster.pid)"');
    await hosts.waitUntilWritable();
    await assertEverywhere('/etc/pve/file', 'missed\n');
  });
});

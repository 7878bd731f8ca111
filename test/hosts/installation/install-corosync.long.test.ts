/** Installs Corosync on a Debian host with real apt, dpkg and systemd, and forms a cluster on it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const SOURCES = '/etc/apt/sources.list';

describe('Corosync is installed by "pvecm create"', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let host: Host;
  const absent = async (script: string): Promise<boolean> => (await host.attempt(script)).code !== 0;

  before(async () => {
    lab = await HostLab.up(1);
    const [first] = lab.hosts;
    assert.ok(first);
    host = first;
    await installAgentOn(lab);
    await host.run(`mv ${SOURCES} /root/sources.list; rm -rf /var/lib/apt/lists/*`);
  });
  after(() => lab?.down());

  test('reports that no repository can be reached, and leaves the node without a cluster', async () => {
    assert.ok(await absent('command -v corosync'));
    await host.run(`echo 'deb http://packages.invalid/debian bookworm main' > ${SOURCES}`);
    const { code, stderr } = await host.attempt('pvecm create lab --engine corosync');
    assert.equal(code, 1);
    assert.match(stderr, /pvecm: Corosync could not be installed on Debian .*: no package repository is reachable/);
    assert.ok(await absent('test -e /etc/corosync/corosync.conf'));
  });

  test('says which section of the repository has the package when it is missing', async () => {
    await host.run(`mkdir -p /srv/empty; : > /srv/empty/Packages`);
    await host.run(`echo 'deb [trusted=yes] file:/srv/empty ./' > ${SOURCES}`);
    const { code, stderr } = await host.attempt('pvecm create lab --engine corosync');
    assert.equal(code, 1);
    assert.match(stderr, /no configured repository provides the package corosync.*"main" component/);
  });

  test('is installed, does not start with the example configuration, and runs the new cluster', async () => {
    await host.run(`cp /root/sources.list ${SOURCES}`);
    const { code, stdout, stderr } = await host.attempt('pvecm create lab --engine corosync');
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /installing the package corosync with apt-get/);
    assert.match(stderr, /removed the package's example corosync\.conf/);
    assert.match(await host.run('corosync-quorumtool -s'), /Quorate: +Yes/);
    assert.match(await host.run('cat /etc/corosync/corosync.conf'), /cluster_name: lab[\s\S]*transport: knet/);
    assert.equal((await host.run('stat -c %a:%U:%s /etc/corosync/authkey')).trim(), '400:root:256');
    assert.equal((await host.run('systemctl is-enabled corosync')).trim(), 'enabled');
    // It started once, with the cluster's file: the package's example never ran.
    assert.equal(
      (await host.run('journalctl -u corosync -o cat | grep -c "Corosync Cluster Engine.*starting"')).trim(),
      '1',
    );
    await host.run('echo written > /etc/pve/note');
    assert.equal(await host.run('cat /etc/pve/note'), 'written\n');
  });

  test('a package without its program is reinstalled, and the cluster’s file is kept', async () => {
    const conf = await host.run('cat /etc/corosync/corosync.conf');
    await host.run('rm /usr/sbin/corosync');
    assert.match(await host.run('pvecm install-corosync'), /Corosync 3\.\S+ is installed on hp1/);
    await host.run('test -x /usr/sbin/corosync');
    assert.equal(await host.run('cat /etc/corosync/corosync.conf'), conf);
    const quorate = async (): Promise<boolean> =>
      /Quorate: +Yes/.test((await host.attempt('corosync-quorumtool -s')).stdout);
    assert.ok(await until(quorate, 20_000, 300), 'it is not quorate again');
  });

  test('an installed package without key and configuration gets those of a new cluster', async () => {
    await host.run('systemctl stop ringmaster-pmxcfs corosync');
    // With last-good-conf.json the node would restore the file of its former cluster.
    await host.run('cd /var/lib/ringmaster && rm -rf /etc/corosync tree engine took-part last-good-conf.json');
    await host.run('systemctl start ringmaster-pmxcfs');
    const { code, stdout, stderr } = await host.attempt('pvecm create again --engine corosync');
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /Corosync 3\.\S+ is installed/);
    assert.doesNotMatch(stderr, /with apt-get/);
    assert.match(await host.run('corosync-cmapctl -g totem.cluster_name'), /= again/);
  });
});

/**
 * A lab of three real nodes and a free host: namespaces, sshd, the agent over SSH, the ring over UDP, the mount. Each test
 * leaves the cluster whole for the next.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { LabNodes, until, whyNoLab } from '../lab-nodes.ts';
import { treeSuite } from './tree-suite.ts';

const MEMBERS = ['pve1', 'pve2', 'pve3'];

/** Processes that work in this directory, or have it in their arguments. */
function processesOf(directory: string): string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .filter((pid) => {
      try {
        const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8');
        return line.includes(directory) || readlinkSync(`/proc/${pid}/cwd`).startsWith(directory);
      } catch {
        return false;
      }
    });
}

const namespaces = (id: string): string[] =>
  spawnSync('ip', ['netns', 'list'], { encoding: 'utf8' })
    .stdout.split('\n')
    .filter((line) => line.startsWith(`rml${id}`));

describe('a lab of three nodes', { skip: whyNoLab }, () => {
  const lab = new LabNodes();

  before(() => {
    const { nodes } = JSON.parse(lab.good('up', '--json')) as LabStatus;
    assert.deepEqual(
      nodes.map(({ name, member }) => `${name} ${member}`),
      ['pve1 true', 'pve2 true', 'pve3 true', 'spare1 false'],
    );
  });
  after(() => lab.remove());

  test('"up" on a lab that is up changes nothing', () => {
    const text = lab.run('pve1', 'cat /etc/corosync/corosync.conf');
    lab.good('up');
    assert.equal(lab.run('pve1', 'cat /etc/corosync/corosync.conf'), text);
  });

  test('"pvecm status" and "pvecm nodes" print what the manual shows, on every node', () => {
    for (const [index, name] of MEMBERS.entries()) {
      const status = lab.run(name, 'pvecm status');
      assert.match(status, /^Quorum information\n~+\n/);
      assert.match(status, /^Nodes: {12}3$/m);
      assert.match(status, new RegExp(`^Node ID: {10}0x0000000${index + 1}$`, 'm'));
      assert.match(status, /^Quorate: {10}Yes$/m);
      assert.match(status, /^Total votes: {6}3$/m);
      assert.match(status, /^0x00000002 {10}1 \d+\.\d+\.\d+\.\d+/m);
      const nodes = lab.run(name, 'pvecm nodes');
      assert.match(nodes, /Nodeid {6}Votes Name/);
      assert.match(nodes, new RegExp(`^ +${index + 1} +1 ${name} \\(local\\)$`, 'm'));
      const list = JSON.parse(lab.run(name, 'pvecm nodes --json')) as { name: string }[];
      assert.deepEqual(
        list.map((entry) => entry.name),
        MEMBERS,
      );
    }
  });

  test('every file belongs to root and the group www-data; only root reads those below priv/', async () => {
    lab.run('pve1', 'mkdir -p /etc/pve/priv && echo s > /etc/pve/priv/secret && echo o > /etc/pve/open');
    const stat = 'stat -c "%a %u %g" /etc/pve/priv/secret /etc/pve/priv /etc/pve/open';
    await lab.shows('pve2', stat, '600 0 33\n700 0 33\n640 0 33\n');
    lab.run('pve3', 'rm -r /etc/pve/priv /etc/pve/open');
  });

  treeSuite(lab);

  test('a corosync.conf with a higher config_version is installed on every node; one that is damaged on none', async () => {
    const version = Number(/config_version: (\d+)/.exec(lab.run('pve1', 'cat /etc/pve/corosync.conf'))?.[1]);
    lab.run(
      'pve1',
      `cd /etc/pve && sed "s/config_version: .*/config_version: ${version + 1}/" corosync.conf > c.new && mv c.new corosync.conf`,
    );
    for (const name of MEMBERS) {
      await until(`version ${version + 1} on ${name}`, 20_000, () =>
        lab.run(name, 'cat /etc/corosync/corosync.conf').includes(`config_version: ${version + 1}`),
      );
    }
    const broken = lab.on(
      'pve1',
      `cd /etc/pve && sed "s/config_version: .*/config_version: ${version + 9}/; s/^}//" corosync.conf > c.new && mv c.new corosync.conf`,
    );
    assert.match(broken.err, /Operation not permitted/);
    await until('the refusal in the log of the cluster', 20_000, () =>
      /corosync\.conf in \/etc\/pve was rejected: line \d+/.test(lab.run('pve2', 'cat /etc/pve/.clusterlog')),
    );
    assert.ok(lab.run('pve2', 'cat /etc/corosync/corosync.conf').includes(`config_version: ${version + 1}`));
    lab.run('pve1', 'rm /etc/pve/c.new');
  });

  test('a line that is no message ends no daemon', () => {
    const daemons = 'pgrep -f "agent.mjs (pmxcf[s]|supervis[e])"';
    const before = lab.run('pve2', daemons);
    assert.equal(before.trim().split('\n').length, 2);
    const runtime = '$(ls -d /var/lib/ringmaster/runtimes/*/node | head -n 1)';
    const send =
      "require('net').connect(process.argv[1]).on('error', () => 0).on('close', () => 0).end(process.argv[2])";
    for (const name of ['pmxcfs', 'supervisor', 'engine'])
      for (const line of ['hello', 'null'])
        lab.run('pve2', `${runtime} -e "${send}" /run/ringmaster/${name}.sock "$(printf '${line}\\n.')"`);
    const { code, err } = lab.on('pve2', 'echo hello | /var/lib/ringmaster/current/ringmaster-agent rpc');
    assert.deepEqual([code, err], [0, 'rpc: received a line that is not a Ringmaster message\n']);
    assert.equal(lab.run('pve2', daemons), before);
  });

  test('"pvecm add" on the free host makes it a member', async () => {
    const address = /ring0_addr: (\S+)/.exec(lab.run('pve1', 'cat /etc/corosync/corosync.conf'))?.[1] ?? '';
    lab.run('spare1', `pvecm add ${address}`);
    await until('four votes', 20_000, () => lab.quorate('pve2', 4));
    assert.ok(lab.run('spare1', 'cat /etc/pve/corosync.conf').includes('name: spare1'));
  });
});

describe('"lab down"', { skip: whyNoLab }, () => {
  const idOf = (lab: LabNodes): string =>
    (JSON.parse(readFileSync(join(lab.directory, 'lab.json'), 'utf8')) as { id: string }).id;

  test('leaves nothing of its lab, and another lab as it is', () => {
    const first = new LabNodes();
    const second = new LabNodes();
    try {
      for (const lab of [first, second]) lab.good('up', '--bare', '--nodes', '1', '--free', '0');
      const id = idOf(first);
      first.good('down');
      assert.deepEqual(namespaces(id), []);
      assert.deepEqual(processesOf(first.directory), []);
      assert.equal(existsSync(first.directory), false);
      assert.equal(second.run('pve1', 'hostname'), 'pve1\n');
    } finally {
      for (const lab of [first, second]) lab.remove();
    }
  });

  test('leaves nothing of a lab whose "up" was killed', async () => {
    const lab = new LabNodes();
    try {
      const command = join(import.meta.dirname, '../../../electron/lab/command.ts');
      const child = spawn(process.execPath, [command, 'up', '--dir', lab.directory], { stdio: 'ignore' });
      await until('its state file', 20_000, () => existsSync(join(lab.directory, 'lab.json')));
      const id = idOf(lab);
      await until('its first nodes', 20_000, () => namespaces(id).length > 1);
      child.kill('SIGKILL');
      await new Promise((resolve) => child.once('exit', resolve));
      lab.good('down');
      assert.deepEqual(namespaces(id), []);
      // "up" was killed alone: a tar(1) that it had started may take some time to end.
      await until('the end of its processes', 20_000, () => processesOf(lab.directory).length === 0);
    } finally {
      lab.remove();
    }
  });
});

/**
 * Tests the files of /etc/pve without our agent, over a real sshd. Our own pmxcfs stands in for that of Proxmox VE, because
 * both answer with the same errno in every case (fs-semantics).
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import * as files from '../../../../electron/host/drivers/proxmox/files.ts';
import type { FileOutcome } from '../../../../electron/host/api.ts';
import { openConnection, type SshConnection } from '../../../../electron/host/ssh/connection.ts';
import { LabNodes, until, whyNoLab } from '../../lab-nodes.ts';
import { passwordOf, SudoHost, whyNoSudoHost } from '../../sudo-host.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const digest = (text: string): string => createHash('sha256').update(text).digest('hex');
const DONE: FileOutcome = { kind: 'done' };
const refused = (errno: string): FileOutcome => ({ kind: 'refused', errno });
const changed = (text: string | null): FileOutcome => ({
  kind: 'changed',
  contents: text === null ? null : base64(text),
});

/** Names that a shell or an option parser would misunderstand. */
const ODD_NAMES = [
  "it's $(touch injected) `id`",
  '-rf',
  'two\nlines',
  '*',
  'back\\slash "quoted"; exit',
  'Grüße 日本',
  ' ',
  '...',
];

describe('files of a Proxmox VE cluster', { skip: whyNoLab, timeout: 240_000 }, () => {
  const nodes = new LabNodes();
  let node: files.ProxmoxNode;

  const read = async (path: string): Promise<string> =>
    Buffer.from(await files.readFile(node, path), 'base64').toString();
  const namesIn = async (path: string): Promise<string[]> =>
    (await files.listFiles(node, path)).map(({ name }) => name).sort();
  /** Changes a file as another administrator would, on another node. */
  const elsewhere = (script: string): string => nodes.run('pve2', `cd /etc/pve && ${script}`);

  before(async () => {
    const { nodes: listed, user, identityFile, knownHostsFile } = await nodes.formed();
    const [first] = listed;
    assert.ok(first);
    const opened = await openConnection(
      { address: first.address, port: first.port, user, identityFile },
      { knownHostsFiles: [knownHostsFile], timeoutMs: 10_000, userConfig: '', agent: null },
    );
    assert.ok(opened.ok, JSON.stringify(opened));
    node = { name: 'pve1', ssh: opened.value };
  });
  after(() => {
    node?.ssh.close();
    nodes.remove();
  });

  test('are listed with their kind, size and target, and read', async () => {
    elsewhere('printf "keyboard: de\\n" > datacenter.cfg; mkdir -p nodes/pve1/qemu-server');
    await until('datacenter.cfg on pve1', 5000, async () => (await namesIn('')).includes('datacenter.cfg'));
    const entries = await files.listFiles(node, '');
    const shown = (name: string) => {
      const { kind, size, mode, target } = entries.find((one) => one.name === name) ?? {};
      return [kind, size, mode?.toString(8), target];
    };
    assert.deepEqual(shown('datacenter.cfg'), ['file', 13, '640', undefined]);
    assert.deepEqual(shown('local').slice(0, 1), ['link']);
    assert.equal(entries.find(({ name }) => name === 'local')?.target, 'nodes/pve1');
    assert.equal(shown('nodes')[0], 'directory');
    assert.equal(await read('datacenter.cfg'), 'keyboard: de\n');
    assert.match(await read('.members'), /"quorate": 1/);
    await assert.rejects(files.readFile(node, 'nothing'), /^Error: ENOENT/);
    await assert.rejects(files.readFile(node, 'nodes'), /^Error: EISDIR/);
  });

  test('are replaced and removed only while they are what was seen', async () => {
    assert.deepEqual(await files.writeFile(node, 'a/new/plan', base64('one'), null), DONE);
    assert.deepEqual(await files.writeFile(node, 'a/new/plan', base64('other'), null), changed('one'));
    assert.deepEqual(await files.writeFile(node, 'a/new/plan', base64('two'), digest('one')), DONE);
    elsewhere('printf three > a/new/plan');
    await until('the change of pve2', 5000, async () => (await read('a/new/plan')) === 'three');
    assert.deepEqual(await files.writeFile(node, 'a/new/plan', base64('mine'), digest('two')), changed('three'));
    assert.deepEqual(await files.removeFile(node, 'a/new/plan', digest('two')), changed('three'));
    assert.equal(await read('a/new/plan'), 'three');
    assert.deepEqual(await files.removeFile(node, 'a/new/plan', digest('three')), DONE);
    assert.equal(
      nodes.run('pve1', 'cd /var/lib/pve-cluster/backup && stat -c %a a-new-plan-* && cat a-new-plan-*'),
      '600\nthree',
    );
    assert.deepEqual(await files.removeFile(node, 'a/new/plan', digest('three')), changed(null));
    assert.deepEqual(await files.writeFile(node, 'a/new/plan', base64('mine'), digest('three')), changed(null));
    assert.deepEqual(await namesIn('a/new'), []);
    assert.deepEqual(await namesIn('priv/lock'), []);
  });

  test('that several people write at once have one winner, and the others are told', async () => {
    await files.writeFile(node, 'race', base64('start'), null);
    for (const seen of ['start', null]) {
      const path = seen === null ? 'race-new' : 'race';
      const outcomes = await Promise.all(
        ['a', 'b', 'c', 'd'].map((text) =>
          files.writeFile(node, path, base64(text), seen === null ? null : digest(seen)),
        ),
      );
      const winner = await read(path);
      assert.equal(outcomes.filter(({ kind }) => kind === 'done').length, 1, JSON.stringify(outcomes));
      assert.equal(outcomes['abcd'.indexOf(winner)]?.kind, 'done');
    }
  });

  test('wait for the lock that the tools of Proxmox VE take', async () => {
    elsewhere('mkdir -p priv/lock/file-storage_cfg');
    const writing = files.writeFile(node, 'storage.cfg', base64('dir: mine\n'), null);
    await sleep(1500);
    elsewhere('printf "dir: theirs\\n" > storage.cfg; rmdir priv/lock/file-storage_cfg');
    assert.deepEqual(await writing, changed('dir: theirs\n'));
  });

  test('wait for the locks of the firewall, of HA and of a guest, which have other names', async () => {
    const inTree = (lock: string) => `mkdir -p priv/lock/${lock}; sleep 2; WRITE; rmdir priv/lock/${lock}`;
    for (const [path, holder] of [
      ['firewall/cluster.fw', inTree('firewall-cluster')],
      ['ha/resources.cfg', inTree('domain-ha')],
      [
        'nodes/pve1/lxc/777.conf',
        "mkdir -p /run/lock/lxc; flock /run/lock/lxc/pve-config-777.lock sh -c 'sleep 2; WRITE'",
      ],
    ] as const) {
      const script = holder.replace('WRITE', `echo "# theirs" > ${path}`);
      nodes.run('pve1', `cd /etc/pve; mkdir -p ${dirname(path)}; (${script}) </dev/null >/dev/null 2>&1 & sleep 0.5`);
      assert.deepEqual(await files.writeFile(node, path, base64('# mine\n'), null), changed('# theirs\n'), path);
    }
  });

  test('keep odd names and all bytes', async () => {
    const bytes = Buffer.from(Array.from({ length: 70_000 }, (_, index) => (index * 7) % 256)).toString('base64');
    for (const name of ODD_NAMES) {
      const path = `odd/${name}`;
      assert.deepEqual(await files.writeFile(node, path, bytes, null), DONE, name);
      assert.equal(await files.readFile(node, path), bytes, name);
    }
    assert.deepEqual(await namesIn('odd'), [...ODD_NAMES].sort());
    assert.deepEqual(await files.renameFile(node, 'odd', "even 'odder'"), DONE);
    assert.deepEqual(await namesIn("even 'odder'"), [...ODD_NAMES].sort());
    for (const name of ODD_NAMES) {
      const seen = createHash('sha256').update(Buffer.from(bytes, 'base64')).digest('hex');
      assert.deepEqual(await files.removeFile(node, `even 'odder'/${name}`, seen), DONE, name);
    }
    assert.ok(!(await namesIn('')).includes('injected'));
    const dots = ['./corosync.conf', 'nodes//x', 'nodes/../corosync.conf'];
    for (const path of dots) await assert.rejects(files.writeFile(node, path, '', null), /contains an empty component/);
  });

  test('are renamed without replacing anything, and only empty folders are removed', async () => {
    for (const path of ['from/one', 'from/deep/two', 'taken'])
      assert.deepEqual(await files.writeFile(node, path, base64(path), null), DONE);
    assert.deepEqual(await files.renameFile(node, 'from/one', 'taken'), refused('EEXIST'));
    assert.deepEqual(await files.renameFile(node, 'from', 'taken'), refused('EEXIST'));
    assert.deepEqual(await files.renameFile(node, 'missing', 'free'), refused('ENOENT'));
    assert.deepEqual(await files.renameFile(node, 'from', 'from/deep/er'), refused('EINVAL'));
    assert.equal(await read('taken'), 'taken');
    assert.deepEqual(await files.renameFile(node, 'from', 'to/there'), DONE);
    assert.equal(await read('to/there/deep/two'), 'from/deep/two');
    assert.deepEqual(await files.removeFile(node, 'to/there', null), refused('ENOTEMPTY'));
    assert.deepEqual(await files.removeFile(node, 'taken', null), refused('ENOTDIR'));
    assert.deepEqual(await files.makeFolder(node, 'to/there'), refused('EEXIST'));
    assert.deepEqual(await files.makeFolder(node, 'empty/folder'), DONE);
    assert.deepEqual(await files.removeFile(node, 'empty/folder', null), DONE);
  });

  test('a guest has its number once, and moves to another node', async () => {
    const here = 'nodes/pve1/qemu-server/100.conf';
    const there = 'nodes/pve2/qemu-server/100.conf';
    assert.deepEqual(await files.writeFile(node, here, base64('cores: 2\n'), null), DONE);
    assert.deepEqual(await files.writeFile(node, there, base64('cores: 4\n'), null), refused('EEXIST'));
    assert.deepEqual(await files.renameFile(node, here, there), DONE);
    assert.equal(await read(there), 'cores: 2\n');
  });

  test('that are too large, or that the node makes itself, are refused with the reason', async () => {
    const large = Buffer.alloc(1024 * 1024, 'x').toString('base64');
    assert.deepEqual(await files.writeFile(node, 'large', large, null), DONE);
    assert.equal((await files.readFile(node, 'large')).length, large.length);
    const larger = Buffer.alloc(1024 * 1024 + 1).toString('base64');
    assert.deepEqual(await files.writeFile(node, 'larger', larger, null), refused('EFBIG'));
    assert.ok(!(await namesIn('')).some((name) => /larger|tmp/.test(name)));
    const members = digest(await read('.members'));
    assert.deepEqual(await files.writeFile(node, '.members', base64('x'), members), refused('EACCES'));
  });

  test('can be read without quorum, and a change is refused with that reason', async () => {
    for (const name of ['pve2', 'pve3']) nodes.good('kill', name);
    await until('the loss of quorum', 30_000, async () => /"quorate": 0/.test(await read('.members')));
    assert.equal(await read('datacenter.cfg'), 'keyboard: de\n');
    const seen = digest('keyboard: de\n');
    assert.deepEqual(await files.writeFile(node, 'datacenter.cfg', base64('mine'), seen), refused('EROFS'));
    assert.deepEqual(await files.makeFolder(node, 'folder'), refused('EROFS'));
    assert.deepEqual(await files.removeFile(node, 'datacenter.cfg', digest('else')), changed('keyboard: de\n'));
  });
});

describe('files of a Proxmox VE host whose account needs sudo', { skip: whyNoSudoHost }, () => {
  const host = new SudoHost();
  let ssh: SshConnection;

  before(async () => {
    await host.start();
    const opened = await openConnection(
      host.target('admin'),
      host.options(() => passwordOf('admin')),
    );
    assert.ok(opened.ok, JSON.stringify(opened));
    ssh = opened.value;
  });
  after(async () => {
    ssh?.close();
    await host.stop();
  });

  test('are read and written as root, and an unmounted /etc/pve is left alone', async () => {
    const node = { name: 'pve1', ssh };
    await ssh.exec('mkdir -p /etc/pve/priv');
    await assert.rejects(files.listFiles(node, ''), /not mounted on pve1/);
    await assert.rejects(files.writeFile(node, 'stray', '', null), /not mounted on pve1/);
    await ssh.exec('cd /etc/pve && echo "{}" > .members && printf secret > priv/key && chmod 600 priv/key');
    assert.equal(await files.readFile(node, 'priv/key'), base64('secret'));
    assert.deepEqual(await files.writeFile(node, 'priv/key', base64('new'), digest('secret')), DONE);
    assert.deepEqual(await files.writeFile(node, 'priv/key', base64('newer'), digest('secret')), changed('new'));
    await ssh.exec('cd /etc/pve && mkdir full && seq 5001 | sed "s|^|full/|" | xargs touch');
    await assert.rejects(files.listFiles(node, 'full'), /more than 5000 entries/);
  });
});

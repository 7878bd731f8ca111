/** The SSH files of a node: what the agent adds to them, and that its removal leaves them as they were. */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, beforeEach, describe, test } from 'node:test';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { withCopy, withoutCopy, copyKeys, ownSshKeys, restoreSshFiles } from '../../../agent/node/ssh/own-ssh.ts';
import { HOSTS, LOGINS } from '../../../agent/node/ssh/node-keys.ts';

const SOURCE = '/etc/pve/priv/authorized_keys';

describe('lines copied into the file of somebody else', () => {
  test('can be taken out again, and every other byte is as before', async () => {
    const line = fc.constantFrom('ssh-rsa AAAA alice', '', '# a remark', 'ssh-ed25519 BBBB root@hp1');
    const text = fc.oneof(
      fc.constant(null),
      fc.array(line).map((lines) => lines.join('\n')),
    );
    await fc.assert(
      fc.property(text, fc.array(line), fc.array(line), (file, first, second) => {
        const copied = withCopy(withCopy(file, SOURCE, first), SOURCE, second);
        assert.equal(withoutCopy(copied, SOURCE), file);
        for (const one of second) assert.ok(one === '' || (copied ?? '').split('\n').includes(one));
      }),
    );
  });
  test('stay apart from lines that are added after them', () => {
    const copied = withCopy('ssh-rsa AAAA alice', SOURCE, ['ssh-rsa BBBB root@hp1']);
    assert.equal(withoutCopy(`${copied}ssh-rsa CCCC bob\n`, SOURCE), 'ssh-rsa AAAA alice\nssh-rsa CCCC bob\n');
  });
});

describe('the SSH files of a node', () => {
  const base = mkdtempSync(join(tmpdir(), 'ringmaster-ssh-'));
  after(() => rmSync(base, { recursive: true, force: true }));
  /** A node whose files are below `base`, and which takes them for those of a machine. */
  const layout = { ...nodeLayout({ RINGMASTER_ROOT: base, RINGMASTER_HOSTNAME: 'hp1' }), root: '', hostname: 'hp1' };
  const keys = join(layout.rootSsh, 'authorized_keys');
  const known = join(layout.sshConfig, 'ssh_known_hosts');
  /** Copies from a tree with these files. Resolves to the changed files. */
  const copy = (files: Readonly<Record<string, string>>): Promise<string[]> =>
    copyKeys(layout, {
      read: async (path) => {
        const text = files[path];
        if (text === undefined) throw new Error(`ENOENT: ${path}`);
        return Buffer.from(text).toString('base64');
      },
    });

  beforeEach(() => {
    for (const folder of [layout.rootSsh, layout.sshConfig, layout.home]) {
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder, { recursive: true });
    }
    writeFileSync(join(layout.sshConfig, 'ssh_host_ed25519_key.pub'), 'ssh-ed25519 AAAAhost root@hp1\n');
  });

  test('have the cluster’s keys beside those of the administrator, with the same mode', async () => {
    writeFileSync(keys, 'ssh-rsa AAAA alice', { mode: 0o640 });
    const files = { [LOGINS]: 'ssh-rsa BBBB root@hp2\n', [HOSTS]: 'hp2 ssh-rsa DDDD\n' };
    assert.deepEqual(await copy(files), [keys, known]);
    assert.deepEqual(await copy(files), []);
    assert.match(readFileSync(keys, 'utf8'), /^ssh-rsa AAAA alice\n# Copied [^]*\nssh-rsa BBBB root@hp2\n# End/);
    assert.equal(statSync(keys).mode & 0o777, 0o640);
    restoreSshFiles(layout, false);
    assert.equal(readFileSync(keys, 'utf8'), 'ssh-rsa AAAA alice');
    assert.equal(existsSync(known), false);
  });

  test('are changed behind a link, and not at all when it leads into /etc/pve', async () => {
    const elsewhere = join(base, 'keys');
    writeFileSync(elsewhere, 'ssh-rsa AAAA alice\n');
    symlinkSync(elsewhere, keys);
    await copy({ [LOGINS]: 'ssh-rsa BBBB root@hp2\n' });
    assert.equal(readlinkSync(keys), elsewhere);
    assert.match(readFileSync(elsewhere, 'utf8'), /BBBB/);
    rmSync(keys);
    symlinkSync(join(layout.mountPoint, 'priv/authorized_keys'), keys);
    assert.deepEqual(await copy({ [LOGINS]: 'ssh-rsa BBBB root@hp2\n' }), []);
  });

  test('get a key for root when there is none, which goes with the agent', async () => {
    const made = await ownSshKeys(layout);
    assert.match(made.login, /^ssh-ed25519 AAAA\S+$/);
    assert.deepEqual(made.hosts, ['ssh-ed25519 AAAAhost']);
    assert.deepEqual(await ownSshKeys(layout), made);
    restoreSshFiles(layout, true);
    assert.deepEqual(await ownSshKeys(layout), made);
    restoreSshFiles(layout, false);
    assert.equal(existsSync(join(layout.rootSsh, 'id_ed25519')), false);
  });

  test('keep a key that the administrator has made in place of the agent’s', async () => {
    await ownSshKeys(layout);
    writeFileSync(join(layout.rootSsh, 'id_ed25519.pub'), 'ssh-ed25519 AAAAown alice\n');
    restoreSshFiles(layout, false);
    assert.equal(existsSync(join(layout.rootSsh, 'id_ed25519')), true);
  });
});

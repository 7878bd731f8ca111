/** Runs the functions that edit authorized_keys and known_hosts on files in a temporary directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readlinkSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { NODE_SHELL, SSH_TRUST_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-ssh-trust-'));
after(() => rmSync(folder, { recursive: true }));

const run = (script: string, input = ''): number | null =>
  spawnSync('sh', ['-c', `${NODE_SHELL}\n${SSH_TRUST_SHELL}\n${script}`], { cwd: folder, input }).status;

test('a key is appended and removed through a link, also after a last line without a newline', () => {
  const target = join(folder, 'shared');
  writeFileSync(target, 'ssh-rsa KEY admin@desk', { mode: 0o640 });
  const { mode } = statSync(target);
  symlinkSync(target, join(folder, 'link'));
  assert.equal(run('append_lines ./link', 'ssh-rsa KEY\n'), 0);
  assert.equal(readFileSync(target, 'utf8'), 'ssh-rsa KEY admin@desk\nssh-rsa KEY\n');
  assert.equal(run('remove_lines ./link', 'ssh-rsa KEY\n'), 0);
  assert.equal(readFileSync(target, 'utf8'), 'ssh-rsa KEY admin@desk\n');
  assert.deepEqual([readlinkSync(join(folder, 'link')), statSync(target).mode], [target, mode]);
});

test('a link into an /etc/pve that is not mounted is an error, and stays a link', () => {
  const target = join(folder, 'priv/authorized_keys');
  symlinkSync(target, join(folder, 'dangling'));
  for (const name of ['append_lines', 'remove_lines']) assert.notEqual(run(`${name} ./dangling`, 'ssh-rsa KEY\n'), 0);
  assert.equal(readlinkSync(join(folder, 'dangling')), target);
});

test('a key with a passphrase is not offered', () => {
  assert.equal(run("ssh-keygen -q -t ed25519 -N '' -f open && read_public_key open"), 0);
  assert.equal(run('ssh-keygen -q -t ed25519 -a 1 -N passphrase -f locked'), 0);
  assert.equal(run('read_public_key locked'), 1);
});

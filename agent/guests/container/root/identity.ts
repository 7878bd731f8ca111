/** Gives a new container its root login, and its own SSH host keys and machine-id(5): everybody can know those of the template. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgramSync } from '../../../os/run-program.ts';
import { err, messageOf, ok, type Result } from '../../../core/result.ts';
import { cryptPassword } from '../../crypt-password.ts';
import { failuresOf, writeUnlessIgnored, RootFiles } from './root-files.ts';
import { linesOf, textOf } from './marks.ts';

export function renewMachineId(files: RootFiles): string[] {
  const id = `${randomUUID().replaceAll('-', '')}\n`;
  return ['/etc/machine-id', '/var/lib/dbus/machine-id'].flatMap((path) => {
    const present = files.read(path);
    // Without an id, a template asks for the steps of a first boot, and systemd makes the id then (machine-id(5)).
    if (present === null || present.trim() === 'uninitialized') return [];
    // The file of D-Bus is usually a link to the other one.
    return present === id ? [] : writeUnlessIgnored(files, path, id);
  });
}

/** The keys that sshd looks for (HostKey in sshd_config(5)). */
const KEY_TYPES = ['rsa', 'ecdsa', 'ed25519'];
const KEYGEN_MS = 60_000;

export function renewHostKeys(files: RootFiles, name: string): string[] {
  if (!files.has('/etc/ssh')) return [];
  const isProtected = (path: string): boolean => files.isIgnored(path.replace(/(?:-cert)?\.pub$/, ''));
  const removals = files
    .list('/etc/ssh')
    .filter((file) => /^ssh_host_(?:\w+_)?key(?:(?:-cert)?\.pub)?$/.test(file) && !isProtected(`/etc/ssh/${file}`))
    .map((file) => files.remove(`/etc/ssh/${file}`));
  const writes = KEY_TYPES.flatMap((type) => {
    const path = `/etc/ssh/ssh_host_${type}_key`;
    if (isProtected(path)) return [];
    const pair = newKeyPair(type, `root@${name}`);
    return pair.ok
      ? [files.write(path, pair.value.secret, 0o600), files.write(`${path}.pub`, pair.value.open)]
      : [pair];
  });
  return [...new Set(failuresOf(...removals, ...writes))];
}

/** Runs ssh-keygen(1) in a folder of the node: in the container's root it would follow links. */
function newKeyPair(type: string, comment: string): Result<{ readonly secret: string; readonly open: string }, string> {
  const folder = mkdtempSync(join(tmpdir(), 'host-key-'));
  const path = join(folder, 'key');
  try {
    runProgramSync('ssh-keygen', ['-q', '-t', type, '-N', '', '-C', comment, '-f', path], { timeoutMs: KEYGEN_MS });
    return ok({ secret: readFileSync(path, 'latin1'), open: readFileSync(`${path}.pub`, 'latin1') });
  } catch (error) {
    return err(`the container lacks SSH host keys: run "ssh-keygen -A" in it (${messageOf(error).trim()})`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Lets people log in to a container as root. A failure here throws, because a person asked for this way in.
 * Adds public keys, in the home of root that passwd(5) names.
 */
export function addLoginKeys(root: string, keys: string): void {
  const files = new RootFiles(root);
  const entry = linesOf(files.read('/etc/passwd')).find((line) => line.startsWith('root:'));
  const named = Buffer.from(entry?.split(':')[5] ?? '', 'latin1').toString();
  const home = named.startsWith('/') ? named : '/root';
  const path = join(home, '.ssh/authorized_keys');
  for (const folder of [home, join(home, '.ssh')])
    insist(files.makePrivateFolder(folder), 'the SSH keys were not added');
  const text = textOf([...linesOf(files.read(path)), Buffer.from(keys.trim()).toString('latin1')]);
  insist(files.write(path, text, 0o600), 'the SSH keys were not added');
}

/** Sets the password in shadow(5). */
export function setRootPassword(root: string, password: string): void {
  const files = new RootFiles(root);
  const hash = cryptPassword(password);
  const present = files.read('/etc/shadow') ?? '';
  const entry = /^root:[^:\n]*:/m;
  if (!entry.test(present))
    throw new Error('the password is stored in the root entry of /etc/shadow, but the template has no such entry');
  const text = present.replace(entry, () => `root:${hash}:`);
  insist(files.write('/etc/shadow', text), 'the password was not set');
}

function insist(change: Result<null, string>, failure: string): void {
  if (!change.ok) throw new Error(`${failure}: ${change.error}`);
}

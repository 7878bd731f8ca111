/** Gives a new container its own SSH host keys and machine-id(5). Everybody who has the template knows those of the template. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgramSync } from '../../../os/run-program.ts';
import { err, messageOf, ok, type Result } from '../../../result.ts';
import { failuresOf, writeUnlessIgnored, type RootFiles } from './root-files.ts';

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

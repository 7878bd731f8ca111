/**
 * The SSH files of this node: root's key and the server's keys, which the other nodes get to know, and the copies of the
 * cluster's keys from /etc/pve/priv.
 *
 * Proxmox VE makes /root/.ssh/authorized_keys a link into /etc/pve. Here the keys are copied into the file, beside those of
 * the administrator: a login works while /etc/pve is not mounted, when it is needed most, and no key is lost.
 */
import { mkdirSync, readdirSync, readlinkSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isMissing, readFileOrNull, replaceFile, writeNewFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { runProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import type { SshKeys, TreeAccess } from '../node.ts';
import { HOSTS, LOGINS } from './node-keys.ts';

/** The files that ssh looks for (ssh(1), -i), the preferred one first. */
const KEY_NAMES = ['id_ed25519', 'id_ecdsa', 'id_rsa'] as const;
/** A small board may search a minute for the primes of an RSA key. */
const KEYGEN = { timeoutMs: 600_000, inheritsEnv: true };

type Place = Pick<NodeLayout, 'home' | 'hostname' | 'mountPoint' | 'root' | 'rootSsh' | 'sshConfig'>;

/** The public keys of this node. Makes a key pair for root when there is none that works without a passphrase. */
export async function ownSshKeys(place: Place): Promise<SshKeys> {
  const hosts = readdirSync(place.sshConfig)
    .filter((name) => /^ssh_host_.*_key\.pub$/.test(name))
    .sort()
    .map((name) => withoutComment(readFileOrNull(join(place.sshConfig, name))?.toString('latin1') ?? ''));
  if (hosts.length === 0) throw new Error(`there is no host key in ${place.sshConfig}: is an SSH server installed?`);
  return { login: (await existingKey(place)) ?? (await makeKey(place)), hosts };
}

const withoutComment = (key: string): string => key.trim().split(/\s+/).slice(0, 2).join(' ');

async function existingKey({ rootSsh }: Place): Promise<string | null> {
  for (const name of KEY_NAMES) {
    const file = join(rootSsh, name);
    if (readFileOrNull(file) === null) continue;
    try {
      // Fails for a key with a passphrase: nobody is there to type it when one node calls another.
      return withoutComment(await runProgram('ssh-keygen', ['-y', '-P', '', '-f', file], KEYGEN));
    } catch {
      continue;
    }
  }
  return null;
}

/** Names the key pair that this agent has made, so that its removal takes no other. */
const madeKeyFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'root-ssh-key');

async function makeKey(place: Place): Promise<string> {
  const { home, hostname, rootSsh } = place;
  const name = KEY_NAMES.find((one) => readFileOrNull(join(rootSsh, one)) === null);
  if (name === undefined)
    throw new Error(`all of root's keys in ${rootSsh} have a passphrase, so the node cannot use them`);
  const partial = join(home, `new-ssh-key.${process.pid}`);
  try {
    const type = name.replace('id_', '');
    await runProgram('ssh-keygen', ['-q', '-t', type, '-N', '', '-C', `root@${hostname}`, '-f', partial], KEYGEN);
    const secret = readFileOrNull(partial);
    const open = readFileOrNull(`${partial}.pub`);
    if (secret === null || open === null) throw new Error('ssh-keygen did not create a key');
    replaceFile(madeKeyFile(place), `${name} ${open.toString('latin1')}`);
    mkdirSync(rootSsh, { recursive: true, mode: 0o700 });
    // A key that somebody makes at this moment is not overwritten.
    writeNewFile(join(rootSsh, name), secret, 0o600);
    writeNewFile(join(rootSsh, `${name}.pub`), open, 0o644);
    return withoutComment(open.toString('latin1'));
  } finally {
    for (const file of [partial, `${partial}.pub`]) rmSync(file, { force: true });
  }
}

interface Copy {
  /** In /etc/pve. */
  readonly path: string;
  readonly file: string;
  /** The mode of a file that is made anew. */
  readonly mode: number;
}

const copiesOf = ({ rootSsh, sshConfig }: Pick<Place, 'rootSsh' | 'sshConfig'>): readonly Copy[] => [
  { path: LOGINS, file: join(rootSsh, 'authorized_keys'), mode: 0o600 },
  { path: HOSTS, file: join(sshConfig, 'ssh_known_hosts'), mode: 0o644 },
];

/** Is this a file of /etc/pve that is copied? */
export const isCopied = (path: string): boolean => path === LOGINS || path === HOSTS;

/** Copies the cluster's keys from the tree to this node's own files. Resolves to the files that have changed. */
export async function copyKeys(place: Place, tree: Pick<TreeAccess, 'read'>): Promise<string[]> {
  const changed: string[] = [];
  for (const copy of copiesOf(place)) {
    const text = await tree.read(copy.path).then(
      (base64) => Buffer.from(base64, 'base64').toString('latin1'),
      (error: unknown) => {
        if (errnoOf(error) === 'ENOENT') return null;
        throw error;
      },
    );
    if (copyLines(place, copy, text)) changed.push(copy.file);
  }
  return changed;
}

/** The lines that this node has copied from the tree, by the path of their file there. */
export function readCopiedKeys(place: Place): Map<string, string> {
  const copies = new Map<string, string>();
  for (const { file, path } of place.root === '' ? copiesOf(place) : []) {
    const real = behindLinks(file, place.mountPoint);
    const lines = (real === null ? null : readFileOrNull(real))?.toString('utf8').split('\n') ?? [];
    const begin = lines.findIndex((line) => line.startsWith(beginOf(sourceOf(place, path))));
    const end = lines.indexOf(endOf(sourceOf(place, path)), begin);
    if (begin >= 0 && end > begin) copies.set(path, lines.slice(begin + 1, end).join('\n'));
  }
  return copies;
}

/** Finds whether somebody has replaced root's authorized_keys, so that a node of the cluster cannot log in here any more. */
export async function hasLostLogins(place: Place, tree: Pick<TreeAccess, 'read'>): Promise<boolean> {
  const [logins = null, hosts = null] = copiesOf(place).map(({ file, path }) => {
    const real = behindLinks(file, place.mountPoint);
    const text = real === null ? null : (readFileOrNull(real)?.toString('latin1') ?? '');
    return text === null ? null : { text, hasCopy: text.includes(beginOf(sourceOf(place, path))) };
  });
  // The host keys are copied last, so their copy shows that the other one was there.
  if (place.root !== '' || logins?.hasCopy !== false || hosts?.hasCopy !== true) return false;
  const wanted = Buffer.from(await tree.read(LOGINS), 'base64').toString('latin1');
  return [...wanted.matchAll(/^[^#\n]*?(AAAA\S+)/gm)].some(([, key = '']) => !logins.text.includes(key));
}

function copyLines(place: Place, { path, file, mode }: Copy, text: string | null): boolean {
  return change(place, file, mode, (own) => withCopy(own, sourceOf(place, path), (text ?? '').split('\n')));
}

const sourceOf = ({ mountPoint }: Pick<Place, 'mountPoint'>, path: string): string => join(mountPoint, path);

/** Leaves this node's SSH files as they were before the agent: without the copies, and without a key that it has made. */
export function restoreSshFiles(place: Place, keepKey: boolean): void {
  if (place.root !== '') return;
  for (const { path, file, mode } of copiesOf(place)) {
    if (change(place, file, mode, (own) => withoutCopy(own, sourceOf(place, path)))) removeIfEmpty(dirname(file));
  }
  if (keepKey) return;
  const [name = '', ...key] = (readFileOrNull(madeKeyFile(place))?.toString('latin1') ?? '').split(' ');
  const open = join(place.rootSsh, `${basename(name)}.pub`);
  if (name === '' || readFileOrNull(open)?.toString('latin1') !== key.join(' ')) return;
  for (const file of [open, join(place.rootSsh, basename(name))]) rmSync(file, { force: true });
  removeIfEmpty(place.rootSsh);
}

function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder);
  } catch {
    // Somebody's files are in it.
  }
}

function change(place: Place, link: string, mode: number, edit: (own: string | null) => string | null): boolean {
  const file = behindLinks(link, place.mountPoint);
  if (file === null) return false;
  // latin1 keeps every byte of comments in any encoding.
  const before = readFileOrNull(file)?.toString('latin1') ?? null;
  const after = edit(before);
  if (after === before) return false;
  if (after === null) rmSync(file, { force: true });
  else {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    replaceFile(file, Buffer.from(after, 'latin1'), before === null ? mode : statSync(file).mode & 0o777);
  }
  return true;
}

/**
 * The file itself, because a replaced link would be lost. Null for a link into /etc/pve as Proxmox VE makes it: that file is
 * the source already, and pmxcfs, which calls this, must not access its own mount.
 */
function behindLinks(file: string, mountPoint: string): string | null {
  let at = file;
  for (let hops = 0; hops < 20; hops += 1) {
    if (at === mountPoint || at.startsWith(`${mountPoint}/`)) return null;
    try {
      at = resolve(dirname(at), readlinkSync(at));
    } catch (error) {
      if (isMissing(error) || (error as NodeJS.ErrnoException).code === 'EINVAL') return at;
      throw new Error(`${file} cannot be accessed: ${messageOf(error)}`, { cause: error });
    }
  }
  throw new Error(`${file} is a broken symbolic link`);
}

/** How the file was before; it is part of the mark, so that the rollback is known. */
const BEFORE = ['', ' (The line above had no end.)', ' (There was no such file.)'] as const;

const beginOf = (source: string): string => `# Copied by Ringmaster from ${source}. Change it there.`;
const endOf = (source: string): string => `# End of the copy from ${source}.`;

/**
 * Puts the agent's block of lines at the end of somebody else's file, in place of the one that it has. Taking it out again leaves
 * every other byte as it was. Without lines there is no block, and null stands for no file. Pure.
 */
export function withCopy(file: string | null, source: string, lines: readonly string[]): string | null {
  const own = withoutCopy(file, source);
  // A copied mark would end the block too early.
  const copied = lines.filter((line) => line !== '' && !line.startsWith(beginOf(source)) && line !== endOf(source));
  if (copied.length === 0) return own;
  const before = own === null ? 2 : own === '' || own.endsWith('\n') ? 0 : 1;
  const gap = before === 1 ? '\n' : '';
  return `${own ?? ''}${gap}${[beginOf(source) + BEFORE[before], ...copied, endOf(source)].join('\n')}\n`;
}

/** The file without the block; null when there was no file before. */
export function withoutCopy(file: string | null, source: string): string | null {
  if (file === null) return null;
  const lines = file.split('\n');
  const begin = lines.findIndex((line) => line.startsWith(beginOf(source)));
  if (begin < 0) return file;
  const end = lines.indexOf(endOf(source), begin);
  const before = BEFORE.indexOf((lines[begin] ?? '').slice(beginOf(source).length) as (typeof BEFORE)[number]);
  // Somebody has cut the end off: nobody knows which of the lines are copies.
  const head = lines.slice(0, begin);
  const tail = lines.slice(end < 0 ? begin + 1 : end + 1);
  const rest = tail.join('\n');
  if (before === 2 && head.length === 0 && rest === '') return null;
  if (before === 1 && rest === '') return head.join('\n');
  return withoutCopy([...head, rest].join('\n'), source);
}

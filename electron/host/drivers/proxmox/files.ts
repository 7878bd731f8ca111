/**
 * Reads and changes the files of /etc/pve on a node of Proxmox VE, where our agent is never installed. A file is replaced or
 * removed only while it is the one that the person has seen, as on our own clusters (agent/changes/edit-files/edit-files.ts).
 */
import { createHash, randomBytes } from 'node:crypto';
import type { FileEntryWithStats } from 'ssh2';
import { within } from '../../../../agent/os/wait.ts';
import type { FileOutcome, SeenFile, TreeEntry } from '../../api.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import { openSftp, SftpError, type Sftp } from '../../ssh/sftp.ts';
import { START_PVE_CLUSTER, treeNotMounted } from '../adopted/survey.ts';
import { fileScript, type FileChange } from './file-script.ts';

export interface ProxmoxNode {
  readonly name: string;
  readonly ssh: SshConnection;
}

const ROOT = '/etc/pve';
/** The largest file that pmxcfs stores, in bytes. */
const MAX_FILE_SIZE = 1024 * 1024;
const MAX_ENTRIES = 5000;
/** Time for a change, which is long because a folder moves file by file. Milliseconds. */
const CHANGE_MS = 60_000;

/** Each connection keeps one, because sudo logs every start. */
const sessions = new WeakMap<SshConnection, Promise<Sftp>>();

async function sftpOf(ssh: SshConnection): Promise<Sftp> {
  const open = await sessions.get(ssh)?.catch(() => null);
  if (open?.isClosed() === false) return open;
  const opening = openSftp(ssh);
  sessions.set(ssh, opening);
  return opening;
}

/** Rejects with an Error whose message begins with the errno where the file system refused it. */
export async function listFiles({ name, ssh }: ProxmoxNode, path: string): Promise<TreeEntry[]> {
  const sftp = await sftpOf(ssh);
  const at = placeOf(path);
  const found = await sftp.list(at, MAX_ENTRIES).catch((error: unknown) => fail(sftp, at, error));
  if (found === null)
    throw new Error(`/etc/pve/${path} has more than ${MAX_ENTRIES} entries, which is too many to show here.`);
  // An unmounted /etc/pve is an empty folder.
  if (path === '' && !found.some(({ filename }) => filename === '.members')) throw new Error(notMounted(name));
  return Promise.all(found.map((entry) => entryOf(sftp, at, entry)));
}

async function entryOf(sftp: Sftp, folder: string, { filename, attrs }: FileEntryWithStats): Promise<TreeEntry> {
  const entry = { name: filename, size: attrs.size, mtimeMs: attrs.mtime * 1000, mode: attrs.mode & 0o777 };
  if (!attrs.isSymbolicLink()) return { ...entry, kind: attrs.isDirectory() ? 'directory' : 'file' };
  return { ...entry, kind: 'link', target: await sftp.readLink(`${folder}/${filename}`) };
}

/** The contents in base64. */
export const readFile = async (node: ProxmoxNode, path: string): Promise<string> =>
  (await contentsOf(node, path)).toString('base64');

async function contentsOf({ ssh }: ProxmoxNode, path: string): Promise<Buffer> {
  const sftp = await sftpOf(ssh);
  const at = placeOf(path);
  const contents = await sftp.read(at, MAX_FILE_SIZE).catch((error: unknown) => fail(sftp, at, error));
  if (contents === null) throw new Error('A file in /etc/pve cannot be larger than 1 MiB.');
  return contents;
}

export function writeFile(node: ProxmoxNode, path: string, base64: string, seen: SeenFile): Promise<FileOutcome> {
  const contents = Buffer.from(base64, 'base64');
  return ifSeen(node, path, seen, { kind: 'write', path, seen, digest: digestOf(contents) }, contents);
}

/** `seen`: null for a folder, which must be empty. */
export const removeFile = (node: ProxmoxNode, path: string, seen: SeenFile): Promise<FileOutcome> =>
  seen === null
    ? outcomeOf(node, { kind: 'remove-folder', path })
    : ifSeen(node, path, seen, { kind: 'remove', path, seen, keepsCopy: true });

/** Never replaces anything. */
export async function renameFile(node: ProxmoxNode, path: string, to: string): Promise<FileOutcome> {
  if (to.startsWith(`${path}/`)) return { kind: 'refused', errno: 'EINVAL' };
  return outcomeOf(node, { kind: 'rename', path, to });
}

export const makeFolder = (node: ProxmoxNode, path: string): Promise<FileOutcome> =>
  outcomeOf(node, { kind: 'make-folder', path });

async function ifSeen(
  node: ProxmoxNode,
  path: string,
  seen: SeenFile,
  change: FileChange,
  contents?: Buffer,
): Promise<FileOutcome> {
  for (;;) {
    let present: Buffer | null = null;
    try {
      present = await contentsOf(node, path);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      if (error.errno !== 'ENOENT') return { kind: 'refused', errno: error.errno };
    }
    if ((present === null ? null : digestOf(present)) !== seen)
      return { kind: 'changed', contents: present?.toString('base64') ?? null };
    const done = await make(node, change, contents);
    // Someone changed it after it was read: look again.
    if (done !== 'changed') return done;
  }
}

async function outcomeOf(node: ProxmoxNode, change: FileChange): Promise<FileOutcome> {
  const done = await make(node, change);
  return done === 'changed' ? { kind: 'refused', errno: 'EEXIST' } : done;
}

async function make(
  { name, ssh }: ProxmoxNode,
  change: FileChange,
  contents?: Buffer,
): Promise<FileOutcome | 'changed'> {
  for (const path of [change.path, ...(change.kind === 'rename' ? [change.to] : [])]) placeOf(path);
  const running = ssh.exec(fileScript(change, randomBytes(6).toString('hex')), contents);
  const { stdout } = await within(running, CHANGE_MS, `${name} is not responding.`);
  const said = stdout.trimEnd().split('\n').at(-1) ?? '';
  if (said === 'done') return { kind: 'done' };
  if (said === 'changed') return said;
  if (said === 'unmounted') throw new Error(notMounted(name));
  if (said.startsWith('refused ')) return { kind: 'refused', errno: said.slice('refused '.length) };
  throw new Error(`${name} did not report whether the file was changed. Check the file before you repeat the change.`);
}

const notMounted = (name: string): string => `${treeNotMounted(name)} ${START_PVE_CLUSTER}`;
const digestOf = (contents: Buffer): string => createHash('sha256').update(contents).digest('hex');

/** pmxcfs would take `./corosync.conf` for corosync.conf, which must not be changed here. */
function placeOf(path: string): string {
  if (path === '') return ROOT;
  if (path.split('/').some((name) => name === '' || name === '.' || name === '..'))
    throw new Error('The path contains an empty component.');
  return `${ROOT}/${path}`;
}

class Refused extends Error {
  readonly errno: string;

  constructor(errno: string, why: string) {
    super(`${errno}: ${why}`);
    this.errno = errno;
  }
}

async function fail(sftp: Sftp, at: string, error: unknown): Promise<never> {
  if (!(error instanceof SftpError)) throw error;
  const { refusal, message } = error;
  if (refusal === 'missing') throw new Refused('ENOENT', message);
  if (refusal === 'forbidden') throw new Refused('EACCES', message);
  throw (await sftp.isFolder(at).catch(() => false)) ? new Refused('EISDIR', message) : error;
}

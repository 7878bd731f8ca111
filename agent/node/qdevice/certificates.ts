/** The certificates of corosync-qdevice on this node. Debian's own tool imports them: it knows one folder only. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { runProgram, stderrOf } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import type { QDeviceCertificate } from './credentials.ts';

const TOOL = 'corosync-qdevice-net-certutil';
const FOLDER = '/etc/corosync/qdevice/net';
const DATABASE = join(FOLDER, 'nssdb');
/** Names the credentials that the database was made of. A database without it belongs to somebody else. */
const MARK = join(FOLDER, 'ringmaster.sha256');

const digestOf = (credentials: QDeviceCertificate): string =>
  createHash('sha256').update(JSON.stringify(credentials)).digest('hex');

async function tool(...args: string[]): Promise<void> {
  try {
    await runProgram(TOOL, args);
  } catch (error) {
    throw new Error(`${TOOL} ${args[0] ?? ''} failed: ${stderrOf(error) || messageOf(error)}`, { cause: error });
  }
}

/** Gives the work a file with these contents that only root reads. */
async function withFile<T>(base64: string, work: (file: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-witness-'));
  try {
    const file = join(folder, 'file');
    writeFileSync(file, Buffer.from(base64, 'base64'), { mode: 0o600 });
    return await work(file);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Begins an empty database that trusts this authority. One that is not ours is kept beside it. */
async function newDatabase(authority: string): Promise<void> {
  if (existsSync(DATABASE) && !existsSync(MARK)) renameSync(DATABASE, `${DATABASE}.before-${Date.now()}`);
  forgetCertificates();
  mkdirSync(FOLDER, { recursive: true });
  // From here on it is ours, and half made until the mark names its credentials.
  replaceFile(MARK, '');
  await withFile(authority, (file) => tool('-i', '-c', file));
}

export const hasImported = (credentials: QDeviceCertificate): boolean =>
  readFileOrNull(MARK)?.toString() === digestOf(credentials);

/** Imports them, unless this node has them. */
export async function importCertificates(credentials: QDeviceCertificate): Promise<void> {
  if (hasImported(credentials)) return;
  await newDatabase(credentials.authority);
  await withFile(credentials.cluster, (file) => tool('-m', '-c', file));
  replaceFile(MARK, digestOf(credentials));
}

/** Removes the database, if it is ours. */
export function forgetCertificates(): void {
  if (!existsSync(MARK)) return;
  rmSync(DATABASE, { recursive: true, force: true });
  rmSync(MARK, { force: true });
}

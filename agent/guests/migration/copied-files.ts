/**
 * Copies disks that nobody writes to, and folders of containers, through ssh and GNU tar, with holes, owners and attributes.
 * The copy arrives in a folder that only this migration uses, and a failed migration removes that folder. Data that a broken connection
 * delivers later then finds no folder.
 */
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { Peers } from '../../node/peers/peers.ts';
import { boundProgram, mustSucceed } from '../../os/bound-program.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { throwIfCancelled } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { quoteAll } from '../../core/shell-word.ts';
import { factsOf } from '../storages/storage-files.ts';

export const arrivalFolder = (path: string, id: string): string => join(dirname(path), `.move-${id}`);

const ATTRIBUTES = ['--numeric-owner', '--xattrs', '--xattrs-include=*', '--acls'];

/** Copies a file to another node, at this address of it. `onBytes` is called with the size of each piece that was sent. */
export async function sendFile(
  peers: Peers,
  { address, node }: { readonly node: string; readonly address: string },
  { from, id, to }: { readonly from: string; readonly to: string; readonly id: string },
  onBytes: (count: number) => void,
  signal: AbortSignal,
): Promise<void> {
  throwIfCancelled(signal);
  const pack = ['--create', '--sparse', '--format=posix', ...ATTRIBUTES, '-C', dirname(from), '--', basename(from)];
  const unpack = ['tar', '--extract', '--preserve-permissions', '--same-owner', ...ATTRIBUTES];
  const script = `exec ${quoteAll([...unpack, '-C', arrivalFolder(to, id)])}`;
  const started = await peers.start(node, script, { through: [address], timeoutMs: DISK_JOB_MS, signal });
  const sender = boundProgram('tar', pack);
  const receiver = mustSucceed('ssh', started);
  receiver.child.stdout.resume();
  const stop = (): void => {
    sender.child.kill();
    receiver.child.kill();
  };
  signal.addEventListener('abort', stop);
  const counted = async function* (source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of source) {
      onBytes(chunk.length);
      yield chunk;
    }
  };
  try {
    const sent = pipeline(sender.child.stdout, counted, receiver.child.stdin).catch((error: unknown) => {
      stop();
      return error;
    });
    const ends = await Promise.allSettled([receiver.ended, sender.ended, sent]);
    throwIfCancelled(signal);
    // Report the receiver's error first: when its disk is full, the sender only sees a broken pipe.
    const failed = ends.find((end) => end.status === 'rejected');
    if (failed !== undefined) throw new Error(`${from} could not be copied: ${messageOf(failed.reason)}`);
  } finally {
    signal.removeEventListener('abort', stop);
    if (signal.aborted) stop();
  }
}

/** Bytes that a file takes on the disk, without its holes. */
export async function allocatedBytes(path: string): Promise<number> {
  const { allocated, kind } = await factsOf(path);
  if (kind !== 'folder') return allocated;
  return Number.parseInt(await runProgram('du', ['-s', '--block-size=1', path], { timeoutMs: 600_000 }), 10);
}

/**
 * Describes a file or folder so that both nodes can compare it: the size of a file; for a folder also the names, kinds, owners,
 * permissions and sizes of everything in it. Sockets are left out, because they are not copied.
 */
export async function measured(path: string): Promise<string> {
  const found = await factsOf(path, { followsLink: false });
  if (found.kind !== 'folder') return `file of ${found.size} bytes`;
  const list = "find . ! -type s \\( -type d -printf '%m %U %G %P\\0' -o -printf '%y %m %U %G %s %l %P\\0' \\)";
  const script = `cd "$1" && ${list} | LC_ALL=C sort -z | sha256sum`;
  const sum = await runProgram('sh', ['-c', script, 'sh', path], { timeoutMs: 600_000 });
  return `folder ${sum.split(' ')[0] ?? ''}`;
}

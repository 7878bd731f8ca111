/**
 * Proves that a storage is shared: one node writes a file, and the others look for it. Without the proof a node could start a guest
 * from an old copy of its disk. The nodes need only a shell.
 */
import { randomUUID } from 'node:crypto';
import { basename, dirname } from 'node:path';
import type { Peers } from '../../node/peers/peers.ts';
import { tryProgram, type Ran } from '../../os/run-program.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { quoteAll } from '../../core/shell-word.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import { locateVolume, type FolderStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { Sight } from '../deletion/may-delete.ts';
import { limited } from './limited-script.ts';
import type { SharedProof } from '../../core/guests/storages/schemas.ts';

export interface ProofPorts {
  readonly node: string;
  readonly peers: Pick<Peers, 'run'>;
}

const SCRIPT_MS = 10_000;
const SSH_MS = 10_000;
const NOT_SEEN = 3;
const NO_FILE = 4;

/** The file is empty, so a full disk takes it too. Its random name is the proof. */
const WRITE = `[ -z "$3" ] || mountpoint -q -- "$3" || { echo "nothing is mounted at $3" >&2; exit 1; }
[ "$4" = 0 ] || mkdir -p -- "$1" || exit
exec touch -- "$1/$2"`;
/** NFS may remember for a moment that a new folder was missing. */
const LOOK = `for pause in 0 0.5 1; do sleep $pause; [ ! -e "$1/$2" ] || exit 0; done; exit ${NOT_SEEN}`;
/** A node that lacks the file may have lost its mount, or may not have got the file with its guest. */
const LOOK_BESIDE = `(${LOOK}) && exit; [ -e "$1/$3" ] && exit ${NOT_SEEN}; exit ${NO_FILE}`;
const REMOVE = 'exec rm -f -- "$1/$2"';

/** Runs a command here, or on another node through SSH. Never rejects: the reason is in `stderr`. */
export async function runOnNode(ports: ProofPorts, node: string, command: readonly string[]): Promise<Ran> {
  const [program = '', ...args] = command;
  const options = { timeoutMs: SCRIPT_MS + SSH_MS };
  try {
    if (node === ports.node) return await tryProgram(program, args, options);
    return await ports.peers.run(node, `exec ${quoteAll(command)}`, options);
  } catch (error) {
    return { code: null, stdout: '', stderr: messageOf(error) };
  }
}

export const reasonOf = ({ stderr }: Ran): string =>
  stderr.trim().split('\n').at(-1) || 'the storage is not responding';

/** One node writes a file to the storage, and the others look for it. The error is a clause. */
async function lookOn(
  ports: ProofPorts,
  { makesFolder, mountPoint, nfs, path }: FolderStorage,
  writer: string,
  others: readonly string[],
): Promise<Result<{ readonly node: string; readonly ran: Ran }[], string>> {
  const args = [path, `.shared-${randomUUID()}`, nfs === null ? (mountPoint ?? '') : path, makesFolder ? '1' : '0'];
  const run = (node: string, script: string): Promise<Ran> => runOnNode(ports, node, limited(script, args, SCRIPT_MS));
  const written = await run(writer, WRITE);
  if (written.code !== 0) return err(`${writer} cannot write to ${path}: ${reasonOf(written)}`);
  const looks = await Promise.all(others.map(async (node) => ({ node, ran: await run(node, LOOK) })));
  await run(writer, REMOVE);
  return ok(looks);
}

/** Says which nodes have the folder of a storage in common, although it is not marked so; null when none was seen to. */
export async function whyShared(
  ports: ProofPorts,
  storage: FolderStorage,
  nodes: readonly string[],
): Promise<string | null> {
  const { id, path } = storage;
  const [writer, ...others] = nodes;
  if (writer === undefined || others.length === 0) return null;
  const looks = await lookOn(ports, { ...storage, makesFolder: false }, writer, others);
  const seeing = looks.ok ? looks.value.flatMap(({ node, ran }) => (ran.code === 0 ? [node] : [])) : [];
  if (seeing.length === 0) return null;
  const only = seeing.length === others.length ? '' : ` --nodes ${[writer, ...seeing].join(',')}`;
  return (
    `the storage ${id} is not marked as shared, but ${seeing.join(', ')} ${seeing.length === 1 ? 'sees' : 'see'} a file that ` +
    `${writer} wrote to ${path}. Its guests cannot migrate or fail over until you run "pvesm set ${id} --shared 1${only}"`
  );
}

/** Is a file of this node the one that another node has at the path `theirs`? */
export async function sightOf(ports: ProofPorts, path: string, node: string, theirs: string): Promise<Sight> {
  const mark = `.shared-${randomUUID()}`;
  const run = (on: string, script: string, file: string, ...more: string[]): Promise<Ran> =>
    runOnNode(ports, on, limited(script, [dirname(file), mark, ...more], SCRIPT_MS));
  const written = await run(ports.node, WRITE, path, '', '0');
  if (written.code !== 0) return { kind: 'unasked', why: reasonOf(written) };
  const look = await run(node, LOOK_BESIDE, theirs, basename(theirs));
  await run(ports.node, REMOVE, path);
  if (look.code === 0) return { kind: 'same' };
  if (look.code === NOT_SEEN) return { kind: 'apart' };
  return look.code === NO_FILE ? { kind: 'missing' } : { kind: 'unasked', why: reasonOf(look) };
}

/** `nodes` must have mounted the storage. The first of them writes. */
export async function proveShared(
  ports: ProofPorts,
  storage: FolderStorage,
  nodes: readonly string[],
): Promise<SharedProof> {
  const { id, path } = storage;
  const [writer, ...others] = nodes;
  if (writer === undefined || others.length === 0)
    return { verdict: 'open', sentence: `cannot verify that the storage ${id} is shared: the test needs two nodes` };
  const open = (why: string): SharedProof => ({
    verdict: 'open',
    sentence: `cannot verify that the storage ${id} is shared: ${why}`,
  });

  const looked = await lookOn(ports, storage, writer, others);
  if (!looked.ok) return open(looked.error);
  const looks = looked.value;

  const seeing = (names: readonly string[], verb: readonly [string, string]): string =>
    `${names.join(', ')} ${verb[names.length === 1 ? 0 : 1]} a file that ${writer} wrote to ${path}`;
  const blind = looks.flatMap(({ node, ran }) => (ran.code === NOT_SEEN ? [node] : []));
  if (blind.length > 0)
    return {
      verdict: 'refuted',
      sentence: `the storage ${id} is not shared: ${seeing(blind, ['does not see', 'do not see'])}`,
    };
  const failed = looks.find(({ ran }) => ran.code !== 0);
  if (failed !== undefined) return open(`${failed.node} could not check: ${reasonOf(failed.ran)}`);
  return { verdict: 'proven', sentence: `the storage ${id} is shared: ${seeing(others, ['sees', 'see'])}` };
}

/**
 * Why the guest cannot rely on its shared storages on these nodes; null when each one is proven. Discs do not count, because the guest
 * only reads them. Migration and HA both ask this.
 */
export async function whyNotShared(
  ports: ProofPorts,
  { conf, kind, node }: Pick<GuestFile, 'conf' | 'kind' | 'node'>,
  storages: readonly Storage[],
  others: readonly string[],
): Promise<string | null> {
  const nodes = [...new Set([node, ...others])];
  if (nodes.length < 2) return null;
  const written = namedVolumes(conf, kind).filter(({ isCdrom, volume }) => !isCdrom || isCloudInitDrive(volume));
  const ids = new Set(written.map(({ volume }) => locateVolume(storages, volume)?.storage?.id));
  for (const storage of storages) {
    const { id, isShared, path } = storage;
    if (!ids.has(id) || !isShared || path === null) continue;
    const { sentence, verdict } = await proveShared(ports, { ...storage, path }, nodes);
    if (verdict !== 'proven') return sentence;
  }
  return null;
}

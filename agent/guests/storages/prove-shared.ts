/**
 * Proves that a storage is shared: one node writes a file, and the others look for it. Without the proof a node could start a guest
 * from an old copy of its disk. The nodes need only a shell, so older agents take part too.
 */
import { randomUUID } from 'node:crypto';
import { tryProgram, type Ran } from '../../os/run-program.ts';
import { messageOf } from '../../result.ts';
import { quoteAll } from '../../shell-word.ts';
import { namedVolumes } from '../conf/named-volumes.ts';
import { locateVolume, type FolderStorage, type Storage } from '../conf/storage-conf.ts';
import { isCloudInitDrive } from '../conf/cloud-init.ts';
import type { GuestFile } from '../guest-files.ts';
import type { GuestPorts } from '../start/start-guest.ts';
import { limited } from './limited-script.ts';
import type { SharedProof } from './schemas.ts';

export type ProofPorts = Pick<GuestPorts, 'node' | 'peers'>;

const SCRIPT_MS = 10_000;
const SSH_MS = 10_000;
const NOT_SEEN = 3;

/** The file is empty, so a full disk takes it too. Its random name is the proof. */
const WRITE = `[ -z "$3" ] || mountpoint -q -- "$3" || { echo "nothing is mounted at $3" >&2; exit 1; }
[ "$4" = 0 ] || mkdir -p -- "$1" || exit
exec touch -- "$1/$2"`;
/** NFS may remember for a moment that a new folder was missing. */
const LOOK = `for pause in 0 0.5 1; do sleep $pause; [ ! -e "$1/$2" ] || exit 0; done; exit ${NOT_SEEN}`;
const REMOVE = 'exec rm -f -- "$1/$2"';

/** Runs a command here, or on another node through SSH. Never rejects: the reason is in `stderr`. */
async function runOnNode(ports: ProofPorts, node: string, command: readonly string[]): Promise<Ran> {
  const [[program = '', ...args], options] = [command, { timeoutMs: SCRIPT_MS + SSH_MS }];
  try {
    if (node === ports.node) return await tryProgram(program, args, options);
    return await ports.peers.run(node, `exec ${quoteAll(command)}`, options);
  } catch (error) {
    return { code: null, stdout: '', stderr: messageOf(error) };
  }
}

export const reasonOf = ({ stderr }: Ran): string => stderr.trim().split('\n').at(-1) || 'the storage does not answer';

/** `nodes` must have mounted the storage. The first of them writes. */
export async function proveShared(
  ports: ProofPorts,
  storage: FolderStorage,
  nodes: readonly string[],
): Promise<SharedProof> {
  const { id, makesFolder, mountPoint, nfs, path } = storage;
  const [writer, ...others] = nodes;
  if (writer === undefined || others.length === 0)
    return { verdict: 'open', sentence: `the storage ${id} is not proven to be shared: that takes two nodes` };
  const args = [path, `.shared-${randomUUID()}`, nfs === null ? (mountPoint ?? '') : path, makesFolder ? '1' : '0'];
  const run = (node: string, script: string): Promise<Ran> => runOnNode(ports, node, limited(script, args, SCRIPT_MS));
  const open = (why: string): SharedProof => ({
    verdict: 'open',
    sentence: `the storage ${id} is not proven to be shared: ${why}`,
  });

  const written = await run(writer, WRITE);
  if (written.code !== 0) return open(`${writer} cannot write to ${path}: ${reasonOf(written)}`);
  const looks = await Promise.all(others.map(async (node) => ({ node, ran: await run(node, LOOK) })));
  await run(writer, REMOVE);

  const seeing = (names: readonly string[], verb: readonly [string, string]): string =>
    `${names.join(', ')} ${verb[names.length === 1 ? 0 : 1]} a file that ${writer} wrote to ${path}`;
  const blind = looks.flatMap(({ node, ran }) => (ran.code === NOT_SEEN ? [node] : []));
  if (blind.length > 0)
    return {
      verdict: 'refuted',
      sentence: `the storage ${id} is not shared: ${seeing(blind, ['does not see', 'do not see'])}`,
    };
  const failed = looks.find(({ ran }) => ran.code !== 0);
  if (failed !== undefined) return open(`${failed.node} could not look: ${reasonOf(failed.ran)}`);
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

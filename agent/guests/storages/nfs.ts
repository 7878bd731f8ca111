/**
 * Finds out whether a mount of NFS can hold disks, and whether another node can take them over. It asks the kernel of each node, because
 * the server decides the version and the rights for each client. The nodes need only a shell.
 */
import { randomUUID } from 'node:crypto';
import { readScript } from '../../os/read-script.ts';
import { messageOf } from '../../core/result.ts';
import { withFullStop } from '../../core/typography.ts';
import type { TreeAccess } from '../../node/node.ts';
import { quote } from '../../core/shell-word.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import {
  contentOf,
  folderOf,
  locateVolume,
  type FolderStorage,
  type Storage,
} from '../../core/guests/conf/storage-conf.ts';
import { storagesOf } from '../guest-files.ts';
import { limited } from './limited-script.ts';
import { runOnNode, type ProofPorts } from './prove-shared.ts';

const SCRIPT_MS = 10_000;

/** A shell function that prints the type, the source and the options of the mount that holds a path. */
export const MOUNT_OF = `mount_of() { findmnt -rn -o FSTYPE,SOURCE,OPTIONS -T "$1" | tail -n 1; }`;

const TRY_ACCESS = `${MOUNT_OF}\n${readScript('try-access.sh', import.meta.url)}`;

export interface NfsMount {
  readonly server: string;
  readonly export: string;
  readonly options: readonly string[];
}

/** `line`: what `mount_of` prints. Null for another file system. */
export function readNfsMount(line: string): NfsMount | null {
  const [, server, folder = '', options = ''] = /^nfs4? (.+?):(\/\S*) (\S+)$/.exec(line) ?? [];
  return server === undefined ? null : { server, export: folder, options: options.split(',') };
}

interface Access {
  readonly node: string;
  readonly mount: NfsMount;
  /** The address from which the node reaches the server. */
  readonly client: string;
  /** `closed`: the modes of the folders keep QEMU out. */
  readonly fault: 'read-only' | 'squashed' | 'closed' | null;
}

type Content = 'images' | 'rootdir' | 'backup';

/** Leaves out the nodes that have no NFS there, or do not answer. */
async function accessOn(
  ports: ProofPorts,
  storage: FolderStorage,
  nodes: readonly string[],
  content: Content,
): Promise<Access[]> {
  const folder = folderOf(storage, content === 'backup' ? 'backup' : 'images');
  const found = await Promise.all(
    nodes.map(async (node): Promise<Access[]> => {
      const command = limited(TRY_ACCESS, [storage.path, folder, `.access-${randomUUID()}`], SCRIPT_MS);
      const { stdout } = await runOnNode(ports, node, command);
      const said = (word: string): string => new RegExp(`^${word} (.*)$`, 'm').exec(stdout)?.[1] ?? '';
      const fault = (): Access['fault'] => {
        if (said('unwritten') === 'Read-only file system') return 'read-only';
        if (said('unwritten') === 'Permission denied') return 'squashed';
        // Root itself mounts the image of a container.
        if (content === 'rootdir' || said('unopened') !== 'Permission denied') return null;
        return said('given') === '' ? 'squashed' : 'closed';
      };
      const mount = readNfsMount(said('mount'));
      return mount === null ? [] : [{ node, mount, client: said('client') || node, fault: fault() }];
    }),
  );
  return found.flat();
}

function accessFault({ id }: FolderStorage, all: readonly Access[]): string | null {
  const [first] = all.filter(({ fault }) => fault !== null);
  if (first === undefined) return null;
  const { export: folder, options, server } = first.mount;
  const nodes = all.flatMap(({ fault, node }) => (fault === first.fault ? node : [])).join(', ');
  if (first.fault === 'closed')
    return `the QEMU user on ${nodes} cannot access the directories of the storage ${id}. On ${server}, run "chmod o+x ${quote(folder)}"`;
  if (options.includes('ro')) return `${nodes} has mounted the storage ${id} read-only. Remove "ro" from its options`;
  const cause =
    first.fault === 'read-only'
      ? `${server} exports the storage ${id} read-only to ${nodes}`
      : `${server} denies access to the files of the storage ${id} on ${nodes}, which is typical of an export with root_squash`;
  const line = [folder, ...all.map(({ client }) => `${client}(rw,no_root_squash,no_subtree_check)`)].join(' ');
  return `${cause}. Set rw and no_root_squash in /etc/exports on the server, for example "${line}". Then run "exportfs -ra"`;
}

/** Says why the nodes cannot keep the storage's content on its NFS; null when none was seen to fail. Images are only read. */
export async function whyNoAccess(
  ports: ProofPorts,
  storage: FolderStorage,
  nodes: readonly string[],
  wanted: readonly string[] = contentOf(storage),
): Promise<string | null> {
  const content = (['images', 'backup', 'rootdir'] as const).find((one) => wanted.includes(one));
  return content === undefined ? null : accessFault(storage, await accessOn(ports, storage, nodes, content));
}

/**
 * A lock of NFS 3 has no lease: the server keeps it until the client boots again (sm-notify(8)), and QEMU opens no image that is locked.
 * With local locks only fencing keeps a second QEMU out, which is enough under HA.
 */
export function whyLockStays({ id, nfs }: Storage, { options }: NfsMount, node: string): string | null {
  const has = (pattern: RegExp): boolean => options.some((option) => pattern.test(option));
  if (!has(/^vers=[23]$/) || has(/^(?:nolock|local_lock=(?:all|posix))$/)) return null;
  const others = (nfs?.options?.split(',') ?? []).filter((option) => !/^(?:(?:nfs)?vers=|v3$|lock$)/.test(option));
  const set = (...more: string[]): string => `"pvesm set ${id} --options ${quote([...more, ...others].join(','))}"`;
  const remedy =
    nfs === null
      ? 'Mount it on every node with vers=4, or with nolock'
      : `Run ${set('vers=4')}, or ${set('vers=3', 'nolock')} if the server does not support NFSv4`;
  return `${node} has mounted the storage ${id} with NFSv3. An NFSv3 server keeps the locks of a failed node, so no other node could start the VM. ${remedy}`;
}

type Guest = Pick<GuestFile, 'conf' | 'kind'>;

/** The storages of the disks to which a guest writes. */
export function diskStorages({ conf, kind }: Guest, storages: readonly Storage[]): FolderStorage[] {
  const disks = namedVolumes(conf, kind).filter(({ isCdrom }) => !isCdrom);
  const ids = new Set(disks.map(({ volume }) => locateVolume(storages, volume)?.storage?.id));
  return storages.flatMap(({ path, ...rest }) => (path !== null && ids.has(rest.id) ? { ...rest, path } : []));
}

/** Says why NFS would keep one of these nodes from starting the guest after a failure. They must have mounted its storages. */
export async function whyNoFailover(
  ports: ProofPorts,
  guest: Guest,
  storages: readonly Storage[],
  nodes: readonly string[],
): Promise<string | null> {
  for (const storage of diskStorages(guest, storages).filter(({ isShared }) => isShared)) {
    const all = await accessOn(ports, storage, nodes, guest.kind === 'vm' ? 'images' : 'rootdir');
    const locking = guest.kind === 'vm' && nodes.length > 1 ? all : [];
    const [lock = null] = locking.flatMap(({ mount, node }) => whyLockStays(storage, mount, node) ?? []);
    const why = accessFault(storage, all) ?? lock;
    if (why !== null) return why;
  }
  return null;
}

/** Adds the cause to a "Permission denied" on a storage that was added without the test, or whose export has changed since. */
export async function withNfsCause(
  ports: ProofPorts & { readonly tree: TreeAccess },
  error: unknown,
  content: Content,
): Promise<unknown> {
  const toolError = messageOf(error);
  if (!/Permission denied|Read-only file system/.test(toolError)) return error;
  for (const { path, ...rest } of await storagesOf(ports.tree).catch(() => [])) {
    if (path === null || !toolError.includes(`${path}/`)) continue;
    const why = await whyNoAccess(ports, { ...rest, path }, [ports.node], [content]);
    if (why !== null) return new Error(`${withFullStop(toolError)} Cause: ${why}`, { cause: error });
  }
  return error;
}

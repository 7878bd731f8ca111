/**
 * Takes the guests and files of a new node into the cluster. A join replaces the node's tree by that of the cluster; afterwards
 * the node writes its own files back where their paths are free. A guest whose number is taken gets a free one.
 */
import { guestFile, guestOfFile } from '../../firewall/conf/paths.ts';
import { readGuest, type GuestConf } from '../../guests/conf/guest-conf.ts';
import { namedVolumes } from '../../guests/conf/named-volumes.ts';
import { findGuest, storagesOf } from '../../guests/guest-files.ts';
import { GUEST_FOLDERS } from '../../guests/guests.ts';
import type { TreeAccess } from '../../node/node.ts';
import { errnoOf, makeFolder } from '../../node/tree/tree-files.ts';

export interface OwnFile {
  /** Relative to the mount. */
  readonly path: string;
  /** In base64. */
  readonly contents: string;
}

export interface ArrivalPlan {
  readonly moves: readonly { readonly from: string; readonly to: string }[];
  /** A sentence for each guest, and for each file that the cluster has with other contents. */
  readonly sentences: readonly string[];
}

/** The guests and files that the cluster has already. */
export interface Taken {
  /** Numbers of its guests. */
  readonly vmids: ReadonlySet<number>;
  /** Does it have a file with this path? */
  has(path: string): boolean;
}

/** Files that stay behind: the cluster has its own, or they describe the node's life before the join. */
const LEFT_BEHIND =
  /^(?:corosync\.conf(?:\.|$)|ringmaster(?:\/|$)|priv\/(?:ringmaster|lock)(?:\/|$)|priv\/(?:authorized_keys|known_hosts)$)/;
/** Proxmox VE gives guests numbers from 100 on (qm(1)). */
const FIRST_VMID = 100;

const guestPattern = new RegExp(`^nodes/[^/]+/(${GUEST_FOLDERS.join('|')})/([1-9][0-9]*)\\.conf$`);

/** Decides where each file goes. Pure. */
export function planArrival(paths: readonly string[], taken: Taken): ArrivalPlan {
  const vmids = new Set(taken.vmids);
  const moves: { from: string; to: string }[] = [];
  const sentences: string[] = [];
  const own = paths.filter((path) => !LEFT_BEHIND.test(path));
  const guests = own.flatMap((path) => {
    const [, type, vmid] = guestPattern.exec(path) ?? [];
    return type === undefined ? [] : [{ path, vmid: Number(vmid) }];
  });
  // Guests that keep their number come first, so that none of them loses it to another one.
  const keeping = guests.filter(({ vmid }) => !vmids.has(vmid));
  const numbers = new Map(keeping.map(({ vmid }) => [vmid, vmid]));
  for (const { path, vmid } of keeping) {
    vmids.add(vmid);
    moves.push({ from: path, to: path });
    sentences.push(`guest ${vmid} comes along`);
  }
  for (const { path, vmid } of guests.filter((one) => !keeping.includes(one))) {
    let free = FIRST_VMID;
    while (vmids.has(free)) free += 1;
    vmids.add(free);
    numbers.set(vmid, free);
    moves.push({ from: path, to: path.replace(/[0-9]+\.conf$/, `${free}.conf`) });
    sentences.push(
      `guest ${vmid} comes along as ${free}, because the cluster has a guest ${vmid}. Its disks keep their names; on storage that both use, back it up with vzdump and restore it as ${free} instead`,
    );
  }
  for (const path of own.filter((one) => !guests.some((guest) => guest.path === one))) {
    const owner = guestOfFile(path);
    const number = owner === null ? undefined : numbers.get(owner);
    const to = number === undefined ? path : guestFile(number);
    // The firewall of a guest that is gone must not fall to another guest with its number.
    const isOfAnother = owner !== null && number === undefined && vmids.has(owner);
    if (taken.has(to) || isOfAnother)
      sentences.push(`${path} stays in the copy of the old tree: the cluster has its own`);
    // A guest must not be there before its firewall.
    else if (owner === null) moves.push({ from: path, to });
    else moves.unshift({ from: path, to });
  }
  return { moves, sentences };
}

/** The paths of all files except the virtual ones. */
export async function filePaths(tree: TreeAccess, folder = ''): Promise<string[]> {
  const found: string[] = [];
  for (const { kind, name } of await tree.list(folder)) {
    const path = folder === '' ? name : `${folder}/${name}`;
    if (kind === 'directory') found.push(...(await filePaths(tree, path)));
    else if (kind === 'file' && !path.startsWith('.')) found.push(path);
  }
  return found;
}

export async function readBelongings(tree: TreeAccess): Promise<OwnFile[]> {
  const files: OwnFile[] = [];
  for (const path of await filePaths(tree)) files.push({ path, contents: await tree.read(path) });
  return files;
}

/** Looks up what the cluster has. */
export async function takenIn(tree: TreeAccess): Promise<Taken> {
  const paths = await filePaths(tree);
  const vmids = paths.flatMap((path) => guestPattern.exec(path)?.[2] ?? []);
  const all = new Set(paths);
  return { vmids: new Set(vmids.map(Number)), has: (path) => all.has(path) };
}

/**
 * Returns a shared disk that both this guest and the cluster's guest of the same number use, or null. That happens when HA has recovered
 * the guest of a dead node, and the node joins again with its old file. With a new number, two guests would write to that disk.
 */
async function diskInUse(tree: TreeAccess, { contents, path }: OwnFile): Promise<string | null> {
  const vmid = guestPattern.exec(path)?.[2];
  const other = vmid === undefined ? null : await findGuest(tree, Number(vmid));
  if (other === null) return null;
  const shared = (await storagesOf(tree)).filter(({ isShared }) => isShared);
  const sharedDisks = (conf: GuestConf): string[] =>
    namedVolumes(conf, other.kind)
      .filter(({ isCdrom, volume }) => !isCdrom && shared.some(({ id }) => volume.startsWith(`${id}:`)))
      .map(({ volume }) => volume);
  const own = sharedDisks(readGuest(Buffer.from(contents, 'base64').toString()));
  return sharedDisks(other.conf).find((volume) => own.includes(volume)) ?? null;
}

/**
 * Writes the files into the cluster's tree. Returns a sentence for each that could not be written, because another node took
 * its path or number at the same moment. Such files stay in the copy of the old tree.
 */
export async function bringBelongings(tree: TreeAccess, files: readonly OwnFile[]): Promise<string[]> {
  const said: string[] = [];
  const paths: string[] = [];
  for (const file of files) {
    const disk = await diskInUse(tree, file);
    if (disk === null) paths.push(file.path);
    else said.push(`${file.path} stays in the copy of the old tree: a guest of the cluster uses its disk ${disk}`);
  }
  const { moves, sentences } = planArrival(paths, await takenIn(tree));
  said.push(...sentences);
  for (const { from, to } of moves) {
    const contents = files.find(({ path }) => path === from)?.contents ?? '';
    try {
      await makeParents(tree, to);
      if (!(await tree.changeIf([{ path: to, contents: null }], { path: to, contents }))) throw new Error('EEXIST');
    } catch (error) {
      said.push(
        `${from} stays in the copy of the old tree: ${errnoOf(error) === 'EEXIST' ? 'it was taken meanwhile' : String(error)}`,
      );
    }
  }
  return said;
}

async function makeParents(tree: TreeAccess, path: string): Promise<void> {
  const names = path.split('/').slice(0, -1);
  for (let depth = 1; depth <= names.length; depth += 1) await makeFolder(tree, names.slice(0, depth).join('/'));
}

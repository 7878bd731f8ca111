/** Finds and reads the files of guests in the tree. */
import { err, ok, type Result } from '../core/result.ts';
import type { TreeAccess } from '../node/node.ts';
import { readOrNull } from '../node/tree/tree-files.ts';
import { ARCHIVE } from '../rollout/news/removed-nodes.ts';
import { readGuest } from '../core/guests/conf/guest-conf.ts';
import type { GuestFile, GuestKind } from '../core/guests/conf/guest-file.ts';
import { readStorages, type Storage } from '../core/guests/conf/storage-conf.ts';
import { allGuests, guestsOf, type Guest } from './guests.ts';

export type NamedGuest = Pick<GuestFile, 'kind' | 'vmid'>;

/** This node has no such guest. The commands have an exit code for that. */
export class NoSuchGuest extends Error {}

/** The kinds of guests that can run here. Proxmox VE no longer uses openvz. */
const KINDS: Readonly<Partial<Record<Guest['type'], GuestKind>>> = { 'qemu-server': 'vm', lxc: 'container' };
const FOLDERS: Readonly<Record<GuestKind, Guest['type']>> = { vm: 'qemu-server', container: 'lxc' };

export const guestPath = (node: string, kind: GuestKind, vmid: number): string =>
  `nodes/${node}/${FOLDERS[kind]}/${vmid}.conf`;

/** Null when somebody has just removed the file. */
async function read(tree: TreeAccess, { node, type, vmid }: Guest, above = 'nodes'): Promise<GuestFile | null> {
  const kind = KINDS[type];
  if (kind === undefined) return null;
  const path = `${above}/${node}/${type}/${vmid}.conf`;
  const text = await readOrNull(tree, path);
  return text === null ? null : { vmid, node, kind, path, text, conf: readGuest(text) };
}

/** Sorted by number. `node`: null for all nodes. */
export async function guestFiles(tree: TreeAccess, node: string | null): Promise<GuestFile[]> {
  const guests = await (node === null ? allGuests(tree) : guestsOf(tree, node));
  return (await Promise.all(guests.map((one) => read(tree, one)))).filter((one) => one !== null);
}

export interface VolumeUser extends GuestFile {
  /** Its node was removed, and `pvecm restore-files` can bring its file back. */
  readonly isArchived?: true;
}

/** The files of all guests that may need a volume: those of the nodes, and those of removed nodes. */
export async function volumeUsers(tree: TreeAccess): Promise<VolumeUser[]> {
  const archived = async (): Promise<VolumeUser[]> => {
    const files = await Promise.all((await allGuests(tree, ARCHIVE)).map((one) => read(tree, one, ARCHIVE)));
    return files.flatMap((one) => (one === null ? [] : [{ ...one, isArchived: true as const }]));
  };
  // A file may move into the archive or out of it meanwhile, so the archive is read before and after.
  const all = [...(await archived()), ...(await guestFiles(tree, null)), ...(await archived())];
  return [...new Map(all.map((one) => [one.path, one])).values()];
}

/** The guest with this number, wherever its file is; null without one. */
export async function findGuest(tree: TreeAccess, vmid: number): Promise<GuestFile | null> {
  for (;;) {
    const found = (await allGuests(tree)).find((one) => one.vmid === vmid);
    if (found === undefined) return null;
    const file = await read(tree, found);
    // The file has just moved to another node.
    if (file !== null || KINDS[found.type] === undefined) return file;
  }
}

/** The guest of this kind on this node. Rejects with Proxmox VE's words, and says where the guest is. */
export async function ownGuest(
  tree: TreeAccess,
  node: string,
  kind: GuestKind,
  vmid: number,
): Promise<Result<GuestFile, string>> {
  const file = await read(tree, { vmid, node, type: FOLDERS[kind] });
  if (file !== null) return ok(file);
  const other = await findGuest(tree, vmid);
  const what = other?.kind === 'vm' ? 'virtual machine' : 'container';
  const place = other === null ? '' : `: ${vmid} is a ${what} on ${other.node}`;
  return err(`Configuration file '${guestPath(node, kind, vmid)}' does not exist${place}`);
}

export const storagesOf = async (tree: TreeAccess): Promise<Storage[]> =>
  readStorages((await readOrNull(tree, 'storage.cfg')) ?? '');

/** The name of a guest in messages, as Proxmox VE writes it. */
export const nameOf = ({ kind, vmid }: Pick<GuestFile, 'kind' | 'vmid'>): string =>
  `${kind === 'vm' ? 'VM' : 'CT'} ${vmid}`;

export const toolOf = ({ kind }: Pick<GuestFile, 'kind'>): string => (kind === 'vm' ? 'qm' : 'pct');

/**
 * Takes the guests and files of a new node into the cluster. A join replaces the node's tree by that of the cluster; afterwards
 * the node writes its own files back where their paths are free. A guest whose number is taken gets a free one.
 */
import { listSharedDisks, describeDiskInUse } from '../../core/changes/join/guest-import.ts';
import { guestOfPath, nextNumber, type GuestNumbers } from '../../core/conf/guest-numbers.ts';
import { guestFile, guestOfFile } from '../../core/firewall/conf/paths.ts';
import { noteOfNumber, recordOfNumber } from '../../guests/backup/whose-backup.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import { readJobs } from '../../core/guests/conf/backup-jobs.ts';
import { readRetention } from '../../core/guests/conf/retention.ts';
import { messageOf } from '../../core/result.ts';
import { findGuest, storagesOf } from '../../guests/guest-files.ts';
import { allGuests } from '../../guests/guests.ts';
import { numbersOfVolumes, takenNumbers } from '../../guests/create/taken-numbers.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { fromBase64, makeFoldersAbove, readOrNull } from '../../node/tree/tree-files.ts';
import { ARCHIVE } from '../../rollout/news/removed-nodes.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';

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
  /** The sentence that says that a guest is imported, by the path of its file. */
  readonly announced: ReadonlyMap<string, string>;
}

/** The guests and files that the cluster has already. */
export interface Taken {
  /** Numbers of its guests. */
  readonly vmids: ReadonlySet<number>;
  /** For a guest that needs another number. */
  readonly numbers: Pick<GuestNumbers, 'range' | 'taken'>;
  /** Does it have a file with this path? */
  has(path: string): boolean;
}

/** Files that stay behind: the cluster has its own, or they describe the node's life before the join. */
const LEFT_BEHIND =
  /^(?:corosync\.conf(?:\.|$)|ringmaster(?:\/|$)|priv\/(?:ringmaster|lock)(?:\/|$)|priv\/(?:authorized_keys|known_hosts)$)/;

/** Decides where each file goes. Pure. */
export function planArrival(paths: readonly string[], taken: Taken): ArrivalPlan {
  const vmids = new Set(taken.vmids);
  const moves: { from: string; to: string }[] = [];
  const announced = new Map<string, string>();
  const sentences: string[] = [];
  const announce = (path: string, sentence: string): void => {
    announced.set(path, sentence);
    sentences.push(sentence);
  };
  const own = paths.filter((path) => !LEFT_BEHIND.test(path));
  const guests = own.flatMap((path) => {
    const vmid = guestOfPath(path);
    return vmid === null ? [] : [{ path, vmid }];
  });
  // Guests that keep their number come first, so that none of them loses it to another one.
  const keeping = guests.filter(({ vmid }) => !vmids.has(vmid));
  const numbers = new Map(keeping.map(({ vmid }) => [vmid, vmid]));
  for (const { path, vmid } of keeping) {
    vmids.add(vmid);
    moves.push({ from: path, to: path });
    announce(path, `guest ${vmid} is imported`);
  }
  for (const { path, vmid } of guests.filter((one) => !keeping.includes(one))) {
    const inRange = nextNumber(taken.numbers, vmids);
    // A range that is wrong or full must not cost the guest.
    const next = inRange.ok ? inRange : nextNumber({ ...taken.numbers, range: '' }, vmids);
    if (!next.ok) {
      sentences.push(`${path} remains in the backup of the previous /etc/pve: ${next.error}`);
      continue;
    }
    const free = next.value;
    vmids.add(free);
    numbers.set(vmid, free);
    moves.push({ from: path, to: path.replace(/[0-9]+\.conf$/, `${free}.conf`) });
    announce(
      path,
      `guest ${vmid} is imported as ${free}, because the cluster already has a guest ${vmid}. Its disks keep their names. If both guests use the same storage, back up the guest with vzdump and restore it as ${free} instead`,
    );
  }
  for (const path of own.filter((one) => !guests.some((guest) => guest.path === one))) {
    const owner = guestOfFile(path);
    const number = owner === null ? undefined : numbers.get(owner);
    const to = number === undefined ? path : guestFile(number);
    // The firewall of a guest that is gone must not fall to another guest with its number.
    const isOfAnother = owner !== null && number === undefined && vmids.has(owner);
    if (taken.has(to) || isOfAnother)
      sentences.push(
        `${path} remains in the backup of the previous /etc/pve: the cluster has its own version of this file`,
      );
    // A guest must not be there before its firewall.
    else if (owner === null) moves.push({ from: path, to });
    else moves.unshift({ from: path, to });
  }
  return { moves, sentences, announced };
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

/**
 * Returns a shared disk that both this guest and the cluster's guest of the same number use, or null. That happens when HA has recovered
 * the guest of a dead node, and the node joins again with its old file. With a new number, two guests would write to that disk.
 */
async function diskInUse(tree: TreeAccess, { contents, path }: OwnFile): Promise<string | null> {
  const vmid = guestOfPath(path);
  const other = vmid === null ? null : await findGuest(tree, vmid);
  if (other === null) return null;
  const storages = await storagesOf(tree);
  const own = listSharedDisks(readGuest(fromBase64(contents)), other.kind, storages);
  return listSharedDisks(other.conf, other.kind, storages).find((volume) => own.includes(volume)) ?? null;
}

/** A joining node sends this description of its guests to a member. */
export interface NewcomerGuests {
  readonly files: readonly OwnFile[];
  /** These have a volume or a backup on it. */
  readonly numbers: readonly number[];
}

/** The preview and the join both decide here. */
async function arrivalIn(
  self: Node,
  paths: readonly string[],
  guests: NewcomerGuests,
): Promise<ArrivalPlan & { readonly keepsBackups: boolean }> {
  const { tree } = self;
  const staying = new Map<string, string>();
  for (const file of guests.files) {
    const disk = await diskInUse(tree, file);
    if (disk !== null)
      staying.set(file.path, `${file.path} remains in the backup of the previous /etc/pve: ${describeDiskInUse(disk)}`);
  }
  const coming = paths.filter((path) => !staying.has(path));
  const all = new Set(await filePaths(tree));
  const vmids = new Set([...all].flatMap((path) => guestOfPath(path) ?? []));
  // The search of all storages takes time, and only a guest whose number is taken needs it.
  const needsNumber = coming.some((path) => vmids.has(guestOfPath(path) ?? 0));
  const { range, taken } = needsNumber ? await takenNumbers(self) : { range: '', taken: [] };
  const own = [
    ...guests.numbers,
    ...paths.flatMap((path) => guestOfFile(path) ?? []),
    ...guests.files.flatMap(({ contents, path }) =>
      numbersOfVolumes(readGuest(fromBase64(contents)), path.includes('/qemu-server/') ? 'vm' : 'container'),
    ),
  ];
  const numbers = { range, taken: [...taken, ...own] };
  const { announced, moves, sentences } = planArrival(coming, { vmids, numbers, has: (path) => all.has(path) });
  const hasGuests = moves.some(({ to }) => guestOfPath(to) !== null);
  const keepsBackups = hasGuests && (await hasRetention(tree));
  return {
    moves,
    announced,
    keepsBackups,
    sentences: [...staying.values(), ...sentences, ...(keepsBackups ? [BACKUPS_STAY] : [])],
  };
}

const BACKUPS_STAY =
  "the cluster's retention settings do not prune the existing backups of these guests. Delete them when you no longer need them";

/** The node may have kept more backups than one of the cluster's storages or jobs does. */
async function hasRetention(tree: TreeAccess): Promise<boolean> {
  const jobs = readJobs((await readOrNull(tree, 'jobs.cfg')) ?? '');
  const rules = [
    ...(await storagesOf(tree)).flatMap(({ pruneBackups }) => pruneBackups ?? []),
    ...jobs.flatMap(
      ({ options }) =>
        options.get('prune-backups') ?? (options.has('maxfiles') ? `keep-last=${options.get('maxfiles')}` : []),
    ),
  ];
  return rules.map(readRetention).some((rule) => rule.ok && rule.value !== null);
}

export const previewArrival = async (
  member: Node,
  paths: readonly string[],
  guests: NewcomerGuests = { files: [], numbers: [] },
): Promise<readonly string[]> => (await arrivalIn(member, paths, guests)).sentences;

/**
 * Writes the files into the cluster's tree. Returns the sentences of the plan, and one for each file that could not be written, because
 * another node took its path or number at the same moment. Such files stay in the copy of the old tree.
 */
export async function bringBelongings(self: Node, files: readonly OwnFile[]): Promise<string[]> {
  const paths = files.map(({ path }) => path);
  const guests = { files: files.filter(({ path }) => guestOfPath(path) !== null), numbers: [] };
  const { announced, keepsBackups, moves, sentences } = await arrivalIn(self, paths, guests);
  let said = [...sentences];
  for (const { from, to } of moves) {
    const former = guestOfPath(from);
    const vmid = guestOfPath(to);
    try {
      if (!(await putNew(self.tree, to, files.find(({ path }) => path === from)?.contents ?? '')))
        throw new Error('EEXIST');
    } catch (error) {
      const why = errnoOf(error) === 'EEXIST' ? 'the destination path or VMID is now in use' : String(error);
      said = said.filter((sentence) => sentence !== announced.get(from));
      said.push(`${from} remains in the backup of the previous /etc/pve: ${why}`);
      continue;
    }
    if (vmid === null) continue;
    // Without the record, the guest's file in each archive still tells the backups apart.
    await noteArrival(self, files, vmid, former === vmid).catch(() => undefined);
    if (keepsBackups)
      await noteOfNumber(self, vmid, { kind: 'imported' }).catch((error: unknown) => {
        said.push(`the cluster may still prune the backups of guest ${vmid}, so protect them: ${messageOf(error)}`);
      });
  }
  return said;
}

async function putNew(tree: TreeAccess, path: string, contents: string): Promise<boolean> {
  await makeFoldersAbove(tree, path);
  return tree.changeIf([{ path, contents: null }], { path, contents });
}

/** Keeps the guest from pruning the backups of a guest that has had its number, in the cluster or on this node. */
async function noteArrival(self: Node, files: readonly OwnFile[], vmid: number, keepsNumber: boolean): Promise<void> {
  const { hostname, tree } = self;
  const archived = (await allGuests(tree, ARCHIVE)).filter((guest) => guest.vmid === vmid);
  // The cluster's record is that of this guest, whose node returns.
  if (keepsNumber && archived.some(({ node }) => node === hostname)) return;
  const path = recordOfNumber(vmid);
  const own = files.find((file) => file.path === path);
  if (!keepsNumber || archived.length > 0 || (await readOrNull(tree, path)) !== null)
    await noteOfNumber(self, vmid, { kind: 'made' });
  else if (own !== undefined) await putNew(tree, path, own.contents);
}

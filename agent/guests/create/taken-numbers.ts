/**
 * Finds the numbers that a new guest should not get: each one that has a file in the tree, or a volume or a backup on any node. The
 * other nodes need only a shell.
 */
import { DATACENTER_FILE, datacenterValue } from '../../core/conf/datacenter.ts';
import type { GuestNumbers } from '../../core/conf/guest-numbers.ts';
import { guestOfFile } from '../../core/firewall/conf/paths.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { namesIn, readOrNull } from '../../node/tree/tree-files.ts';
import { messageOf } from '../../core/result.ts';
import { ARCHIVE } from '../../rollout/news/removed-nodes.ts';
import { numbersEverUsed } from '../backup/whose-backup.ts';
import { readJobs } from '../../core/guests/conf/backup-jobs.ts';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import { folderOf, usableStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { storagesOf, volumeUsers } from '../guest-files.ts';
import { allGuests } from '../guests.ts';
import { formatOfFile } from '../storages/content.ts';
import { limited, runLimited } from '../storages/limited-script.ts';
import { reasonOf, runOnNode } from '../storages/prove-shared.ts';
import { spaceWhenActive } from '../storages/status.ts';

/** An empty folder `images/100` is no volume. */
const LIST = `for folder; do
  [ ! -d "$folder" ] ||
    find -L "$folder" -ignore_readdir_race -mindepth 1 -maxdepth 1 \\( ! -type d -o ! -empty \\) -printf '%f\\n' || failed=1
done
[ -z "$failed" ]`;
const LIST_MS = 10_000;

interface Search {
  readonly numbers: readonly number[];
  /** Null when the whole place was searched. */
  readonly unseen: string | null;
}

export async function takenNumbers(self: Node): Promise<GuestNumbers> {
  const { tree } = self;
  const storages = await storagesOf(tree);
  // Search no storage in a rootless lab: it has no SSH, and its storage paths point at the developer's own machine.
  const searches = self.ssh === null ? [] : await searchStorages(self, storages);
  const unseen = searches.flatMap((search) => search.unseen ?? []);
  const isAllSeen = unseen.length === 0 && storages.every(isSearched);
  const taken = [
    ...(await numbersInTree(tree)),
    ...searches.flatMap(({ numbers }) => numbers),
    // A place that was not searched may have the backups of any former guest.
    ...(isAllSeen ? [] : await numbersEverUsed(tree)),
  ];
  return {
    taken: [...new Set(taken)].sort((a, b) => a - b),
    range: datacenterValue((await readOrNull(tree, DATACENTER_FILE)) ?? '', 'next-id') ?? '',
    unseen,
  };
}

/** A guest that a join has renumbered keeps the old number in the names of its disks. */
export const numbersOfVolumes = (conf: GuestConf, kind: GuestKind): number[] =>
  [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)].flatMap(({ volume }) =>
    [...volume.matchAll(/[:/](?:vm|subvol|base|basevol)-([1-9][0-9]*)-/g)].map(([, digits]) => Number(digits)),
  );

async function numbersInTree(tree: TreeAccess): Promise<number[]> {
  return [
    ...[...(await allGuests(tree)), ...(await allGuests(tree, ARCHIVE))].map(({ vmid }) => vmid),
    ...(await volumeUsers(tree)).flatMap(({ conf, kind, vmid }) => [vmid, ...numbersOfVolumes(conf, kind)]),
    // A new guest would get these rules.
    ...(await namesIn(tree, 'firewall')).flatMap((name) => guestOfFile(`firewall/${name}`) ?? []),
  ];
}

const isSearched = ({ fault, isDisabled, path }: Storage): boolean => path !== null && fault === null && !isDisabled;

const foldersOf = ({ path, ...storage }: Storage): string[] =>
  path === null ? [] : (['images', 'backup'] as const).map((content) => folderOf({ ...storage, path }, content));

/** The lines are names in the folders of disks and of backups. */
const numbersIn = (listing: string): number[] =>
  listing.split('\n').flatMap((name) => {
    const isBackup = formatOfFile({ content: 'backup', name }) !== null;
    const [, digits] = (isBackup ? /^vzdump-[a-z]+-([1-9][0-9]{2,8})-/ : /^([1-9][0-9]{2,8})$/).exec(name) ?? [];
    return digits === undefined ? [] : [Number(digits)];
  });

/** Searches all places at once, so that silent ones together take no longer than one. */
async function searchStorages(self: Node, all: readonly Storage[]): Promise<Search[]> {
  const { engine, hostname, tree } = self;
  const storages = all.filter(isSearched);
  const jobs = readJobs((await readOrNull(tree, 'jobs.cfg')) ?? '');
  const dumpFolders = (node: string): string[] =>
    jobs
      .flatMap((job) => ((job.node ?? node) === node ? (job.options.get('dumpdir') ?? []) : []))
      .filter((folder) => folder.startsWith('/'));
  const has = (node: string, storage: Storage): boolean => usableStorage([storage], storage.id, node).ok;
  const failed = (why: unknown): Search => ({ numbers: [], unseen: messageOf(why) });

  const searchHere = async (what: string, folders: readonly string[]): Promise<Search> => ({
    numbers: numbersIn(await runLimited(what, LIST, folders, LIST_MS)),
    unseen: null,
  });
  const searchStorage = async (storage: Storage): Promise<Search> => {
    if (storage.path !== null) await spaceWhenActive({ ...storage, path: storage.path });
    return searchHere(`the storage ${storage.id}`, foldersOf(storage));
  };
  const searchNode = async (node: string, isOnline: boolean): Promise<Search> => {
    const own = storages.filter((storage) => has(node, storage) && !(storage.isShared && has(hostname, storage)));
    const folders = [...own.flatMap(foldersOf), ...dumpFolders(node)];
    if (folders.length === 0) return { numbers: [], unseen: null };
    if (!isOnline) return failed(`${node} is not online`);
    const ran = await runOnNode({ node: hostname, peers: new Peers(self) }, node, limited(LIST, folders, LIST_MS));
    return { numbers: numbersIn(ran.stdout), unseen: ran.code === 0 ? null : `${node}: ${reasonOf(ran)}` };
  };
  return Promise.all([
    ...storages.filter((storage) => has(hostname, storage)).map((storage) => searchStorage(storage).catch(failed)),
    ...dumpFolders(hostname).map((folder) => searchHere(folder, [folder]).catch(failed)),
    ...(engine.status()?.members ?? []).flatMap(({ name, state }) =>
      name === null || name === hostname ? [] : [searchNode(name, state === 'member')],
    ),
  ]);
}

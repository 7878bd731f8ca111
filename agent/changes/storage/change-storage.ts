/** Adds, changes and removes a storage in storage.cfg. None of these touches a file on the storage. */
import { readSections } from '../../core/guests/conf/sections.ts';
import { storageNotes, usableStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { guestFiles } from '../../guests/guest-files.ts';
import { needWrites } from '../../guests/guest-ports.ts';
import { nfsSource } from '../../guests/storages/storage.ts';
import { whyNoAccess } from '../../guests/storages/nfs.ts';
import { onStorage, ANSWERS_WITHIN_MS } from '../../guests/storages/limited-script.ts';
import type { SharedProof } from '../../core/guests/storages/schemas.ts';
import type { Node } from '../../node/node.ts';
import { readOrNull, unless } from '../../node/tree/tree-files.ts';
import { throwIfCancelled, type Say, type Watcher } from '../../core/procedure.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { oneStepTask } from './one-step-task.ts';
import { refuseWithoutRoot } from '../../guests/needs/prepare-node.ts';
import {
  checkShared,
  checkUnshared,
  clusterNodes,
  nodesWithMount,
  onlineNodes,
  prepareStorage,
  proofPorts,
} from './check-shared.ts';
import { planChange, type PlannedChange, type StorageChange } from './plan-change.ts';

const FILE = 'storage.cfg';
const TITLES = { add: 'Add', set: 'Change', remove: 'Remove' } as const;

export interface ChangedStorage {
  readonly storage: string;
  readonly type: string;
  /** Null when the change needed no proof. */
  readonly shared: SharedProof | null;
}

/** Rejects with a sentence, and storage.cfg is then as it was. */
export function changeStorage(
  self: Node,
  change: StorageChange,
  by: string | undefined,
  watcher: Watcher,
): Promise<ChangedStorage> {
  const { id, kind } = change;
  const task = { kind: `${kind}-storage`, title: `${TITLES[kind]} the storage ${id}`, by };
  return oneStepTask(self, task, commandOf(change), watcher, async (say) => {
    refuseWithoutRoot(self);
    await needWrites(self.tree);
    const { storage } = await plan(self, change);
    const shared =
      kind === 'remove' ? null : await withMounts(self, change, storage, say, () => tryOut(self, change, storage, say));
    throwIfCancelled(watcher.signal);
    // The proof takes time, in which others may have changed the file or a guest.
    for (let isWritten = false; !isWritten;) {
      const { contents, file } = await plan(self, change);
      if (file.toString('base64') === contents) break;
      const write = async (): Promise<boolean> => {
        await self.tree.write(FILE, file.toString('base64'), { contents });
        return true;
      };
      isWritten = await unless('ESTALE', false, () => unless('EEXIST', false, write));
    }
    for (const line of kind === 'remove' ? await leftBehind(self, storage) : storageNotes([storage])) say(line);
    if (shared !== null) say(shared.sentence);
    return { storage: id, type: storage.type, shared };
  });
}

function commandOf(change: StorageChange): string {
  const options = 'options' in change ? Object.entries(change.options) : [];
  const words = options.flatMap(([key, value]) => [`--${key}`, value]);
  return quoteAll(['pvesm', change.kind, ...('type' in change ? [change.type] : []), change.id, ...words]);
}

async function plan(self: Node, change: StorageChange): Promise<PlannedChange & { readonly contents: string | null }> {
  const contents = await unless<string | null>('ENOENT', null, () => self.tree.read(FILE));
  const file = Buffer.from(contents ?? '', 'base64');
  const planned = planChange(change, { file, guests: await guestFiles(self.tree, null), nodes: clusterNodes(self) });
  if (!planned.ok) throw new Error(planned.error);
  return { ...planned.value, contents };
}

/**
 * A mount keeps its options for as long as it exists. So new options need a new mount, and the mounts of a refused change must go: the
 * next try would use them.
 */
async function withMounts<T>(
  self: Node,
  change: StorageChange,
  storage: Storage,
  say: Say,
  work: () => Promise<T>,
): Promise<T> {
  const { id, nfs, path } = storage;
  if (nfs === null || path === null || (change.kind !== 'add' && !hasNewOptions(change))) return work();
  const nodes = onlineNodes(self, storage);
  const source = nfsSource(nfs);
  const isRemounted = change.kind === 'set' || nfs.options !== null;
  const kept = await nodesWithMount(self, nodes, { path, source, unmounts: isRemounted });
  try {
    const result = await work();
    if (isRemounted && kept.length > 0)
      say(
        `${path} is in use on ${kept.join(', ')}, so the previous options remain in effect there. Stop or migrate the guests that use the storage, ` +
          `and run "pvesm set ${id} ${nfs.options === null ? '--delete options' : `--options ${quote(nfs.options)}`}" again`,
      );
    return result;
  } catch (error) {
    const made = nodes.filter((node) => !kept.includes(node));
    await nodesWithMount(self, made, { path, source, unmounts: true });
    throw error;
  }
}

const hasNewOptions = (change: StorageChange): boolean => change.kind === 'set' && 'options' in change.options;

/** Activates a new storage here, as Proxmox VE does, and tests which nodes share it when the change says so anew. */
async function tryOut(self: Node, change: StorageChange, storage: Storage, say: Say): Promise<SharedProof | null> {
  const { id, isDisabled, isShared, makesFolder, path } = storage;
  if (isDisabled || path === null) return null;
  const isClaimed =
    change.kind === 'add' ||
    (change.kind === 'set' && ['shared', 'nodes', 'disable', 'options'].some((key) => key in change.options));
  if ((change.kind === 'add' || (isShared && isClaimed)) && usableStorage([storage], id, self.hostname).ok) {
    await prepareStorage(self, storage, say);
    if (makesFolder) await onStorage(id, 'exec mkdir -p -- "$1"', [path], ANSWERS_WITHIN_MS);
  }
  const refuseWithoutAccess = async (): Promise<void> => {
    const why = await whyNoAccess(proofPorts(self), { ...storage, path }, onlineNodes(self, storage));
    if (why !== null)
      throw new Error(
        `${why}. These permissions are not required for a storage with "--content iso,vztmpl,import". Nothing was changed`,
      );
  };
  if (!isClaimed) {
    if (change.kind === 'set' && 'content' in change.options) await refuseWithoutAccess();
    return null;
  }
  if (!isShared) {
    await refuseWithoutAccess();
    const common = await checkUnshared(self, { ...storage, path });
    if (common !== null) say(common);
    return null;
  }
  const proof = await checkShared(self, { ...storage, path });
  await refuseWithoutAccess();
  if (proof.verdict === 'refuted')
    throw new Error(`${proof.sentence}. Mount it there first, or exclude those nodes. Nothing was changed`);
  return proof;
}

async function leftBehind({ tree }: Node, { id, nfs, path }: Storage): Promise<string[]> {
  const { sections } = readSections((await readOrNull(tree, 'jobs.cfg')) ?? '');
  const jobs = sections.filter(({ options }) => options.get('storage') === id);
  return [
    ...(path === null
      ? []
      : [
          `the files in ${path} are kept${nfs === null ? '' : ', and the storage remains mounted until the next reboot'}`,
        ]),
    ...jobs.map(
      (job) => `the backup job ${job.id} in jobs.cfg uses ${id}, and will fail until you assign another storage`,
    ),
  ];
}

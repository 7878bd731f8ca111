/** Tells the state of each storage on this node, and how full it is. */
import { within } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { contentOf, usableStorage, type FolderStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { activate } from './storage.ts';
import { ANSWERS_WITHIN_MS, silent, spaceOf, type Space } from './limited-script.ts';
import type { StorageReport } from '../../core/guests/storages/schemas.ts';

/** Mounts the storage and reads its space. Rejects after a few seconds, while a slow mount goes on. */
export const spaceWhenActive = (storage: FolderStorage): Promise<Space> =>
  within(
    activate(storage, ANSWERS_WITHIN_MS).then(() => spaceOf(storage.id, storage.path)),
    ANSWERS_WITHIN_MS,
    silent(storage.id, ANSWERS_WITHIN_MS),
  );

/** Asks all storages at once, so that dead ones together take no longer than one. Sorted by name. */
export const storageReports = (storages: readonly Storage[], node: string): Promise<StorageReport[]> =>
  Promise.all(storages.toSorted((a, b) => (a.id < b.id ? -1 : 1)).map((storage) => reportOf(storage, node)));

async function reportOf(storage: Storage, node: string): Promise<StorageReport> {
  const { id, isDisabled, isShared, nodes, type } = storage;
  const facts = { id, type, isShared, content: contentOf(storage), options: Object.fromEntries(storage.options) };
  const empty = { ...facts, total: 0, used: 0, free: 0, why: null };
  if (isDisabled) return { ...empty, state: 'disabled' };
  if (nodes.length > 0 && !nodes.includes(node)) return { ...empty, state: 'elsewhere' };
  const usable = usableStorage([storage], id, node);
  if (!usable.ok) return { ...empty, state: storage.fault === null ? 'unsupported' : 'inactive', why: usable.error };
  try {
    return { ...empty, ...(await spaceWhenActive(usable.value)), state: 'active' };
  } catch (error) {
    return { ...empty, state: 'inactive', why: messageOf(error) };
  }
}

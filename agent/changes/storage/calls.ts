/** What the desktop and `pvesm` ask about the storages of this node. */
import { storageNotes, usableStorage, type FolderStorage } from '../../core/guests/conf/storage-conf.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { volumesOn } from '../../guests/storages/content.ts';
import type { NodeStorages, SharedProof, StoredVolume } from '../../core/guests/storages/schemas.ts';
import { spaceWhenActive, storageReports } from '../../guests/storages/status.ts';
import type { Node } from '../../node/node.ts';
import type { Watcher } from '../../core/procedure.ts';
import { refuseWithoutRoot } from '../../guests/needs/prepare-node.ts';
import { changeStorage } from './change-storage.ts';
import { checkShared } from './check-shared.ts';
import { downloadImage, type DownloadRequest } from './download-image.ts';
import type { StorageChange } from './plan-change.ts';
import { USUAL_IMAGES } from './usual-images.ts';

export type StorageRequest = StorageChange | DownloadRequest;

export interface StorageApi {
  /** The storages as this node has them. One that does not answer is inactive after a few seconds. */
  storages(): Promise<NodeStorages>;
  storageContent(id: string): Promise<readonly StoredVolume[]>;
  /** Writes a file to the storage, has the other nodes look for it, and removes it. */
  proveShared(id: string): Promise<SharedProof>;
  changeStorage(operation: string, request: StorageRequest, author: string): Promise<void>;
}

type Operate = <T>(operation: string, work: (watcher: Watcher) => Promise<T>) => Promise<T>;

export const storageCalls = (self: Node, operate: Operate): StorageApi => ({
  storages: async () => {
    // The paths of its storages would be those of the real machine.
    refuseWithoutRoot(self);
    const storages = await storagesOf(self.tree);
    return {
      storages: await storageReports(storages, self.hostname),
      notes: storageNotes(storages),
      available: USUAL_IMAGES.map(({ content, name, title }) => ({ content, name, title })),
    };
  },
  storageContent: (id) => storageContent(self, id),
  proveShared: async (id) => checkShared(self, await activeStorage(self, id), false),
  changeStorage: (operation, request, author) =>
    operate(operation, async (watcher) => {
      if (request.kind === 'download' || request.kind === 'download-url')
        await downloadImage(self, request, author, watcher);
      else await changeStorage(self, request, author, watcher);
    }),
});

/** Rejects with a sentence when this node cannot use the storage now. */
export async function activeStorage(self: Node, id: string): Promise<FolderStorage> {
  refuseWithoutRoot(self);
  const storage = usableStorage(await storagesOf(self.tree), id, self.hostname);
  if (!storage.ok) throw new Error(storage.error);
  await spaceWhenActive(storage.value);
  return storage.value;
}

export const storageContent = async (self: Node, id: string): Promise<StoredVolume[]> =>
  volumesOn(await activeStorage(self, id), await guestFiles(self.tree, null));

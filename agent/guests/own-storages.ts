/**
 * Finds the disks of a guest that only its node has. While that node is off, no other node can start the guest. Pure.
 */
import { readGuest, type GuestConf } from './conf/guest-conf.ts';
import { readStorages, type Storage } from './conf/storage-conf.ts';
import { namedVolumes } from './conf/named-volumes.ts';
import type { GuestKind } from './guest-files.ts';

/** Names the storages, and the paths outside of any storage, once each. */
export function ownStorages(conf: GuestConf, kind: GuestKind, storages: readonly Storage[]): string[] {
  const found = namedVolumes(conf, kind).flatMap(({ isCdrom, isSharedPath, slot, volume }) => {
    if (isCdrom || isSharedPath || volume === 'cdrom' || slot.startsWith('unused')) return [];
    if (volume.startsWith('/')) return [volume];
    const [id = ''] = volume.split(':');
    const storage = storages.find((one) => one.id === id);
    const isElsewhere = storage?.isShared === true && storage.nodes.length !== 1;
    return isElsewhere ? [] : [id];
  });
  return [...new Set(found)];
}

/** Does the same with the texts of the guest's file and of storage.cfg. */
export const ownStoragesIn = (guest: string, kind: GuestKind, storageCfg: string): string[] =>
  ownStorages(readGuest(guest), kind, readStorages(storageCfg));

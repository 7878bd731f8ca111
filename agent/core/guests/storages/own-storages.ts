/**
 * Finds the disks of a guest that only its node has. While that node is off, no other node can start the guest. Pure.
 */
import { readGuest, type GuestConf } from '../conf/guest-conf.ts';
import type { GuestKind } from '../conf/guest-file.ts';
import { readStorages, type Storage } from '../conf/storage-conf.ts';
import { namedVolumes, snapshotVolumes } from '../conf/named-volumes.ts';

/** The volumes without which the guest does not start, unless all nodes have their paths. */
const disksOf = (conf: GuestConf, kind: GuestKind): string[] =>
  namedVolumes(conf, kind).flatMap(({ isCdrom, isSharedPath, slot, volume }) =>
    isCdrom || isSharedPath || volume === 'cdrom' || slot.startsWith('unused') ? [] : volume,
  );

function localStorages(volumes: readonly string[], storages: readonly Storage[]): string[] {
  const found = volumes.flatMap((volume) => {
    if (volume.startsWith('/')) return [volume];
    const [id = ''] = volume.split(':');
    const storage = storages.find((one) => one.id === id);
    const isElsewhere = storage?.isShared === true && storage.nodes.length !== 1;
    return isElsewhere ? [] : [id];
  });
  return [...new Set(found)];
}

/** A migration copies volumes from these storages. Unlike a start, it also needs the unused disks and those of snapshots. */
export function copiedStorages(conf: GuestConf, kind: GuestKind, storages: readonly Storage[]): string[] {
  const all = [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)];
  const disks = all.filter(({ isCdrom, isSharedPath, volume }) => !isCdrom && !isSharedPath && volume !== 'cdrom');
  return localStorages(
    disks.map(({ volume }) => volume),
    storages,
  );
}

/** Names the storages, and the paths outside of any storage, once each. */
export const ownStorages = (conf: GuestConf, kind: GuestKind, storages: readonly Storage[]): string[] =>
  localStorages(disksOf(conf, kind), storages);

/** Does the same with the texts of the guest's file and of storage.cfg. */
export const ownStoragesIn = (guest: string, kind: GuestKind, storageCfg: string): string[] =>
  ownStorages(readGuest(guest), kind, readStorages(storageCfg));

/** Those of these other nodes on which the guest finds all its disks. */
export function nodesWithDisks(
  guest: string,
  kind: GuestKind,
  storageCfg: string,
  others: readonly string[],
): string[] {
  const shared = readStorages(storageCfg).filter(({ isDisabled, isShared }) => isShared && !isDisabled);
  const has = (node: string, volume: string): boolean =>
    shared.some(({ id, nodes }) => volume.startsWith(`${id}:`) && (nodes.length === 0 || nodes.includes(node)));
  const disks = disksOf(readGuest(guest), kind);
  return others.filter((node) => disks.every((volume) => has(node, volume)));
}

/** The checks and sentences for guests that a joining host brings along, with our agent and on Proxmox VE. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { GuestConf } from '../../guests/conf/guest-conf.ts';
import type { GuestKind } from '../../guests/conf/guest-file.ts';
import { namedVolumes } from '../../guests/conf/named-volumes.ts';
import type { Storage } from '../../guests/conf/storage-conf.ts';

export const describeGuests = (ids: readonly number[]): string =>
  `${ids.length === 1 ? 'guest' : 'guests'} ${listed(ids.map(String))}`;

export const describeImport = (host: string, ids: readonly number[]): string =>
  `${host} has ${describeGuests(ids)}, which will be imported during the join.`;

export const describeDiskInUse = (volume: string): string => `a guest in the cluster uses its disk ${volume}`;

/** Two guests that name one of these volumes would write to the same disk. */
export const listSharedDisks = (
  conf: GuestConf,
  kind: GuestKind,
  storages: readonly Pick<Storage, 'id' | 'isShared'>[],
): string[] =>
  namedVolumes(conf, kind)
    .filter(
      ({ isCdrom, volume }) => !isCdrom && storages.some(({ id, isShared }) => isShared && volume.startsWith(`${id}:`)),
    )
    .map(({ volume }) => volume);

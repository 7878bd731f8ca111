/** Lists the storages of this node and the images in them, from which new guests can be made. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../core/result.ts';
import {
  folderOf,
  storageNotes,
  usableStorage,
  type Content,
  type FolderStorage,
  type Storage,
} from '../../core/guests/conf/storage-conf.ts';
import type { FoundStorage, FoundVolume, GuestMaterial } from '../../core/guests/reports/report-schemas.ts';
import { capitalizeCommonWord, withFullStop } from '../../core/typography.ts';
import { filesOn } from './content.ts';
import { spaceWhenActive } from './status.ts';

type VolumeKind = FoundVolume['kind'];

interface Place {
  readonly name: Content;
  readonly kindOf: (file: string) => VolumeKind | null;
}

const PLACES: readonly Place[] = [
  {
    name: 'iso',
    kindOf: (file) => (/\.iso$/i.test(file) ? 'iso' : /\.(?:img|qcow2|raw|vmdk)$/i.test(file) ? 'disk' : null),
  },
  { name: 'import', kindOf: (file) => (/\.(?:img|qcow2|raw|vmdk)$/i.test(file) ? 'disk' : null) },
  {
    name: 'vztmpl',
    kindOf: (file) => (/\.tar(?:\.(?:gz|xz|zst|bz2))?$/.test(file) ? 'template' : null),
  },
  {
    name: 'backup',
    kindOf: (file) => (/^vzdump-(?:qemu|lxc)-.*\.(?:tar|vma)(?:\.(?:gz|zst|lzo))?$/.test(file) ? 'backup' : null),
  },
];

export async function guestMaterial(storages: readonly Storage[], node: string): Promise<GuestMaterial> {
  const usable = storages.flatMap(({ id }) => {
    const found = usableStorage(storages, id, node);
    return found.ok ? [found.value] : [];
  });
  const read = await Promise.all(usable.map(contentsOf));
  return {
    storages: read.flatMap((one) => ('storage' in one ? [one.storage] : [])),
    volumes: read.flatMap((one) => ('storage' in one ? one.volumes : [])),
    missing: [...read.flatMap((one) => ('missing' in one ? [one.missing] : [])), ...storageNotes(storages)],
    bridges: bridges(),
  };
}

type Read = { readonly storage: FoundStorage; readonly volumes: readonly FoundVolume[] } | { readonly missing: string };

async function contentsOf(storage: FolderStorage): Promise<Read> {
  const { content, id, isShared } = storage;
  try {
    const { free, total } = await spaceWhenActive(storage);
    const files = await filesOn(
      storage,
      PLACES.map(({ name }) => name),
    );
    const volumes = PLACES.flatMap(({ kindOf, name: place }) =>
      files.flatMap(({ changedMs, content: own, name, size }) => {
        const kind = own === place ? kindOf(name) : null;
        return kind === null ? [] : [{ volume: `${id}:${place}/${name}`, kind, size, changedMs }];
      }),
    );
    const folders = { import: folderOf(storage, 'import'), vztmpl: folderOf(storage, 'vztmpl') };
    return { storage: { id, isShared, content, free, total, isoFolder: folderOf(storage, 'iso'), folders }, volumes };
  } catch (error) {
    return { missing: withFullStop(capitalizeCommonWord(messageOf(error))) };
  }
}

const DEVICES = '/sys/class/net';

/** The bridges of this node, without those that the agent makes for VLANs (network.ts). */
const bridges = (): string[] =>
  (existsSync(DEVICES) ? readdirSync(DEVICES) : [])
    .filter((name) => existsSync(join(DEVICES, name, 'bridge')) && !/^vmbr[0-9]+v[0-9]+$/.test(name))
    .sort();

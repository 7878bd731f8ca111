/** Lists the storages of this node and the images in them, from which new guests can be made. */
import { existsSync, readdirSync } from 'node:fs';
import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { withinOr } from '../os/wait.ts';
import { messageOf } from '../result.ts';
import {
  folderOf,
  storageNotes,
  usableStorage,
  type Content,
  type FolderStorage,
  type Storage,
} from './conf/storage-conf.ts';
import type { FoundStorage, FoundVolume, GuestMaterial } from './report-schemas.ts';
import { activate } from './storage.ts';

export type VolumeKind = FoundVolume['kind'];

interface Place {
  readonly name: Content;
  readonly kindOf: (file: string) => VolumeKind | null;
}

const PLACES: readonly Place[] = [
  {
    name: 'iso',
    kindOf: (file) => (/\.iso$/i.test(file) ? 'iso' : /\.(?:img|qcow2|raw|vmdk)$/i.test(file) ? 'disk' : null),
  },
  {
    name: 'vztmpl',
    kindOf: (file) => (/\.tar(?:\.(?:gz|xz|zst|bz2))?$/.test(file) ? 'template' : null),
  },
  {
    name: 'backup',
    kindOf: (file) => (/^vzdump-(?:qemu|lxc)-.*\.(?:tar|vma)(?:\.(?:gz|zst|lzo))?$/.test(file) ? 'backup' : null),
  },
];

/** Stop waiting for a storage after this time, so that a dead server does not hide the other storages. Milliseconds. */
const ANSWERS_WITHIN_MS = 5_000;

export async function guestMaterial(storages: readonly Storage[], node: string): Promise<GuestMaterial> {
  const usable = storages.flatMap(({ id }) => {
    const found = usableStorage(storages, id, node);
    return found.ok ? [found.value] : [];
  });
  const read = await Promise.all(
    usable.map((storage) => withinOr(contentsOf(storage), ANSWERS_WITHIN_MS, tooLate(storage))),
  );
  return {
    storages: read.flatMap((one) => ('storage' in one ? [one.storage] : [])),
    volumes: read.flatMap((one) => ('storage' in one ? one.volumes : [])),
    missing: [...read.flatMap((one) => ('missing' in one ? [one.missing] : [])), ...storageNotes(storages)],
    bridges: bridges(),
  };
}

type Read = { readonly storage: FoundStorage; readonly volumes: readonly FoundVolume[] } | { readonly missing: string };

async function contentsOf(storage: FolderStorage): Promise<Read> {
  const { content, id, isShared, path } = storage;
  try {
    await activate(storage);
    const volumes = await Promise.all(PLACES.map((place) => volumesIn(storage, place)));
    const facts = { id, isShared, content, ...(await spaceIn(path)), isoFolder: folderOf(storage, 'iso') };
    return { storage: facts, volumes: volumes.flat() };
  } catch (error) {
    return { missing: `The storage ${id} cannot be read: ${messageOf(error)}` };
  }
}

const tooLate = ({ id }: Storage): Read => ({ missing: `The storage ${id} does not answer.` });

async function volumesIn(storage: FolderStorage, { kindOf, name }: Place): Promise<FoundVolume[]> {
  const [id, at] = [storage.id, folderOf(storage, name)];
  const files = (await unlessMissing(readdir(at))) ?? [];
  const found = await Promise.all(
    files.sort().map(async (file): Promise<FoundVolume[]> => {
      const kind = kindOf(file);
      const facts = kind === null ? null : await unlessMissing(stat(join(at, file)));
      if (kind === null || facts?.isFile() !== true) return [];
      return [{ volume: `${id}:${name}/${file}`, kind, size: facts.size, changedMs: Math.round(facts.mtimeMs) }];
    }),
  );
  return found.flat();
}

async function unlessMissing<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/**
 * Reads the free space of a storage. Its folder is made with the first disk; until then the folder above it answers.
 */
async function spaceIn(path: string): Promise<Pick<FoundStorage, 'free' | 'total'>> {
  const facts = await unlessMissing(statfs(path));
  if (facts === null) return spaceIn(join(path, '..'));
  return { free: facts.bavail * facts.bsize, total: facts.blocks * facts.bsize };
}

const DEVICES = '/sys/class/net';

/** The bridges of this node, without those that the agent makes for VLANs (network.ts). */
const bridges = (): string[] =>
  (existsSync(DEVICES) ? readdirSync(DEVICES) : [])
    .filter((name) => existsSync(join(DEVICES, name, 'bridge')) && !/^vmbr[0-9]+v[0-9]+$/.test(name))
    .sort();

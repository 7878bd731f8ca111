/** Lists what is on a storage, with the names and formats of Proxmox VE (pve-storage, Plugin.pm, list_volumes). */
import { readScript } from '../../os/read-script.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import {
  contentOf,
  folderOf,
  locateVolume,
  type Content,
  type FolderStorage,
} from '../../core/guests/conf/storage-conf.ts';
import { onStorage } from './limited-script.ts';
import type { StoredVolume } from '../../core/guests/storages/schemas.ts';

export interface StoredFile {
  readonly content: Content;
  /** Below the folder of its content. */
  readonly name: string;
  readonly size: number;
  readonly changedMs: number;
}

const LIST = readScript('list-content.sh', import.meta.url);

const LIST_MS = 20_000;

/** Sorted by name. Call it after the storage has answered. */
export async function filesOn(storage: FolderStorage, contents: readonly Content[]): Promise<StoredFile[]> {
  const folders = contents.flatMap((content) => [content, folderOf(storage, content)]);
  const records = (await onStorage(storage.id, LIST, folders, LIST_MS)).split('\0');
  const files = records.flatMap((record) => {
    const [virtual = '', word, type, size, seconds, ...parts] = record.split('|');
    const content = contents.find((one) => one === word);
    const name = parts.join('|');
    const isSubvolume = type === 'd' && content === 'images' && name.endsWith('.subvol');
    if (content === undefined || name.startsWith('.') || (type !== 'f' && !isSubvolume)) return [];
    const bytes = isSubvolume ? 0 : Number(virtual.trim() || size);
    return [{ content, name, size: bytes, changedMs: Math.max(0, Math.round(Number(seconds) * 1000)) }];
  });
  return files.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The first group is the format. */
const FORMATS: Readonly<Record<Content, RegExp>> = {
  images: /^[1-9][0-9]*\/.+\.(raw|qcow2|vmdk|subvol)$/s,
  iso: /\.(iso|img|qcow2|raw|vmdk)$/i,
  vztmpl: /\.(tar(?:\.(?:gz|xz|zst|bz2))?)$/i,
  backup: /\.(tgz|(?:tar|vma)(?:\.(?:gz|zst|lzo|bz2))?)$/,
  snippets: /()$/,
  import: /\.(ova|ovf|img|qcow2|raw|vmdk)$/i,
};

/** Null for a file that is no volume. */
export function formatOfFile({ content, name }: Pick<StoredFile, 'content' | 'name'>): string | null {
  const format = FORMATS[content].exec(name)?.[1]?.toLowerCase() ?? null;
  if (content === 'snippets') return 'snippet';
  if (content === 'iso' && format === 'img') return 'iso';
  return content === 'vztmpl' ? (format?.replace('tar.', 't') ?? null) : format;
}

const CONTENTS = Object.keys(FORMATS) as Content[];

/** `guests`: those of all nodes. Their files tell which disks are of containers, and which are linked clones. */
export async function volumesOn(storage: FolderStorage, guests: readonly GuestFile[]): Promise<StoredVolume[]> {
  const taken = contentOf(storage).map((one) => (one === 'rootdir' ? 'images' : one));
  const files = await filesOn(
    storage,
    CONTENTS.filter((one) => taken.includes(one)),
  );
  const containers = new Set(guests.flatMap(({ kind, vmid }) => (kind === 'container' ? [vmid] : [])));
  const linked = new Map<string, string>();
  for (const { conf, kind } of guests)
    for (const { volume } of [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)]) {
      const found = locateVolume([storage], volume);
      if (found !== null && found.base !== null) linked.set(found.path, volume);
    }
  return files.flatMap((file): StoredVolume[] => {
    const { changedMs, content, name, size } = file;
    const format = formatOfFile(file);
    if (format === null) return [];
    if (content !== 'images') {
      const digits = content === 'backup' ? /^vzdump-[a-z]+-([1-9][0-9]*)-/.exec(name)?.[1] : undefined;
      const vmid = digits === undefined ? null : Number(digits);
      return [{ volume: `${storage.id}:${content}/${name}`, content, format, size, changedMs, vmid }];
    }
    const vmid = Number.parseInt(name, 10);
    const volume = linked.get(`${folderOf(storage, 'images')}/${name}`) ?? `${storage.id}:${name}`;
    const isRoot = containers.has(vmid) || format === 'subvol';
    return [{ volume, content: isRoot ? 'rootdir' : 'images', format, size, changedMs, vmid }];
  });
}

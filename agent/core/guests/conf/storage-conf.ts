/**
 * Reads the storages of a cluster, /etc/pve/storage.cfg, and finds their volumes on a node. conf/storage-kinds.ts says which types can
 * be used here. The others stay in the file, and an error names one when a guest needs it. tables/storage-table.ts lists the options.
 */
import { abilitiesOf, USABLE_KINDS, type Abilities } from '../../conf/storage-kinds.ts';
import { err, ok, type Result } from '../../result.ts';
import { listed } from './lines.ts';
import { isOn } from './properties.ts';
import { readSections, type Section } from './sections.ts';
import { wordsOf } from './tables/checks.ts';
import { CONTENT_FOLDERS, STORAGE_TABLE } from './tables/storage-table.ts';
import { Reading } from './tables/table.ts';

export type Content = keyof typeof CONTENT_FOLDERS;

export interface Storage {
  readonly id: string;
  /** As it is written, for messages and for the file. Decisions read `abilities`. */
  readonly type: string;
  readonly abilities: Abilities;
  /** Null for a type that cannot be used here. */
  readonly path: string | null;
  /** The folder of each kind of content, below `path`. */
  readonly folders: Readonly<Record<Content, string>>;
  /** images, rootdir, iso, vztmpl, backup; an empty list allows all of them. */
  readonly content: readonly string[];
  /** Every node sees the same files. */
  readonly isShared: boolean;
  readonly isDisabled: boolean;
  /** The storage is used only while a file system is mounted here; null when it needs none. */
  readonly mountPoint: string | null;
  /** Its folder may be made when it is missing. */
  readonly makesFolder: boolean;
  /** Names of the nodes that have it; empty for all. */
  readonly nodes: readonly string[];
  /** The format of new disks of machines; null for the usual one. */
  readonly format: string | null;
  /** The retention of backups, such as keep-last=3. Null keeps all. */
  readonly pruneBackups: string | null;
  /** The server and folder of NFS. */
  readonly nfs: { readonly server: string; readonly export: string; readonly options: string | null } | null;
  /** Its options as they are written. */
  readonly options: ReadonlyMap<string, string>;
  /** Why its section is wrong, so that nothing uses it; null when it is right. */
  readonly fault: string | null;
  /** Its options that have no effect here. */
  readonly ignored: readonly string[];
  /** The lines of the whole file that cannot be read. They may have been meant for this storage. */
  readonly unread: string | null;
}

/** The storage `local`, which Proxmox VE assumes when the file does not name it. */
const LOCAL = { type: 'dir', id: 'local', options: new Map([['path', '/var/lib/vz']]) };

export function readStorages(text: string): Storage[] {
  const { sections, unread } = readSections(text);
  const all = sections.some(({ id }) => id === LOCAL.id) ? sections : [LOCAL, ...sections];
  return all.map((section) => storageOf(section, unread));
}

function storageOf({ id, options, type }: Pick<Section, 'id' | 'options' | 'type'>, unread: string | null): Storage {
  const reading = new Reading(STORAGE_TABLE, options);
  const abilities = abilitiesOf(type);
  const { isAlwaysShared, isUsable, mountsExport } = abilities;
  const nfs = mountsExport ? nfsIn(reading) : null;
  const path = reading.text('path')?.replace(/(?<=[^/])\/+$/, '') ?? (mountsExport ? `/mnt/pve/${id}` : null);
  if (path === null && reading.faults.length === 0) reading.fault('it has no path');
  const mounted = reading.text('is_mountpoint');
  const count = reading.number('maxfiles');
  const folders = reading.parts('content-dirs');
  const folderOf = ([content, usual]: [string, string]): [string, string] => [content, folders.text(content) ?? usual];
  return {
    id,
    type,
    abilities,
    nfs,
    options,
    unread,
    path: isUsable ? path : null,
    folders: Object.fromEntries(Object.entries(CONTENT_FOLDERS).map(folderOf)) as Storage['folders'],
    content: wordsOf(reading.text('content') ?? ''),
    nodes: wordsOf(reading.text('nodes') ?? ''),
    isShared: reading.isOn('shared') || isAlwaysShared,
    isDisabled: reading.isOn('disable'),
    mountPoint: mounted?.startsWith('/') === true ? mounted : isOn(mounted ?? '') ? path : null,
    makesFolder: reading.isOn('create-base-path', reading.isOn('mkdir', true)),
    format: reading.text('format'),
    pruneBackups: reading.text('prune-backups') ?? (count === null ? null : `keep-last=${count}`),
    fault: isUsable ? (reading.faults[0] ?? null) : null,
    ignored: isUsable ? reading.unused() : [],
  };
}

export const ALL_CONTENT = ['images', 'rootdir', 'iso', 'vztmpl', 'backup', 'snippets', 'import'];

/** The content that the storage takes. */
export const contentOf = ({ content, path }: Storage): readonly string[] =>
  content.length === 0 && path !== null ? ALL_CONTENT : content.filter((one) => one !== 'none');

function nfsIn(reading: Reading): Storage['nfs'] {
  const server = reading.text('server');
  const folder = reading.text('export');
  if (server !== null && folder !== null) return { server, export: folder, options: reading.text('options') };
  reading.fault('an NFS storage requires the options "server" and "export"');
  return null;
}

/** Sentences about all that storage.cfg says of these storages and that has no effect. */
export function storageNotes(storages: readonly Storage[]): string[] {
  const unread = storages[0]?.unread ?? null;
  return [
    ...(unread === null
      ? []
      : [`storage.cfg: ${unread} cannot be parsed: nothing will be deleted until this is fixed`]),
    ...storages.flatMap(({ fault, id, ignored }) => [
      ...(fault === null ? [] : [`storage.cfg: ${id}: ${fault}`]),
      ...(ignored.length === 0 ? [] : [`storage.cfg: ${id}: ${listed(ignored)} has no effect here`]),
    ]),
  ];
}

/** A volume as guests name it: STORAGE:100/vm-100-disk-0.qcow2, STORAGE:iso/debian.iso, or an absolute path. */
export interface Volume {
  readonly path: string;
  /** Null for a path that no storage has. */
  readonly storage: Storage | null;
  /** The part after the colon. */
  readonly name: string;
  /** The guest in whose folder it lies; null for other content. */
  readonly owner: number | null;
  /** The path of the template's disk on which this linked clone rests; null for a whole disk. */
  readonly base: string | null;
}

export type FolderStorage = Storage & { readonly path: string };

export const folderOf = ({ folders, path }: FolderStorage, content: Content): string =>
  `${path}/${folders[content].replace(/^\/+/, '')}`;

const VOLUME = /^([A-Za-z0-9_][A-Za-z0-9_.-]*):(.+)$/s;

/** Fails with a sentence. `node`: the node that is to use it. */
export function findVolume(storages: readonly Storage[], id: string, node: string): Result<Volume, string> {
  if (id.split('/').includes('..')) return err(`${id} points outside its directory`);
  if (id.startsWith('/')) return ok({ path: id, storage: null, name: id, owner: null, base: null });
  const [, storageId = '', name = ''] = VOLUME.exec(id) ?? [];
  if (name === '') return err(`"${id}" is neither a volume like local:100/vm-100-disk-0.qcow2 nor a path`);
  const storage = usableStorage(storages, storageId, node);
  if (!storage.ok) return storage;
  const volume = volumeIn(storage.value, name);
  if (volume === null) return err(`${id} is not a valid volume name for directory storage`);
  const { content } = storage.value;
  const takesDisks = content.length === 0 || content.includes('images') || content.includes('rootdir');
  return volume.owner === null || takesDisks ? ok(volume) : err(wrongContent(storage.value, 'images'));
}

export const wrongContent = ({ content, id }: Storage, wanted: string): string =>
  `storage '${id}' does not support content-type '${wanted}': storage.cfg has "content ${content.join(',')}"`;

/** Finds the place that a volume names, also on a storage that cannot be used now. Null when it names none. */
export function locateVolume(storages: readonly Storage[], id: string): Volume | null {
  if (id.startsWith('/')) return { path: id, storage: null, name: id, owner: null, base: null };
  const [, storageId, name = ''] = VOLUME.exec(id) ?? [];
  const storage = storages.find((one) => one.id === storageId);
  return storage === undefined || storage.path === null ? null : volumeIn({ ...storage, path: storage.path }, name);
}

function volumeIn(storage: FolderStorage, name: string): Volume | null {
  const [first = '', ...rest] = name.split('/');
  if (rest.length === 0 || rest.includes('')) return null;
  const content = (Object.keys(CONTENT_FOLDERS) as Content[]).find((one) => one === first && one !== 'images');
  if (content !== undefined)
    return { path: `${folderOf(storage, content)}/${rest.join('/')}`, storage, name, owner: null, base: null };
  if (!/^[1-9][0-9]*$/.test(first)) return null;
  const images = folderOf(storage, 'images');
  // A linked clone: 9000/base-9000-disk-0.qcow2/100/vm-100-disk-0.qcow2
  const [, base, owner, file] = /^([0-9]+\/[^/]+)\/([1-9][0-9]*)\/([^/]+)$/.exec(name) ?? [];
  return base === undefined
    ? { path: `${images}/${name}`, storage, name, owner: Number(first), base: null }
    : { path: `${images}/${owner}/${file}`, storage, name, owner: Number(owner), base: `${images}/${base}` };
}

/** Fails with a sentence when the node cannot use the storage. */
export function usableStorage(storages: readonly Storage[], id: string, node: string): Result<FolderStorage, string> {
  const storage = storages.find((one) => one.id === id);
  if (storage === undefined) {
    const unread = storages[0]?.unread ?? null;
    const hint = unread === null ? '' : `. In that file, ${unread} cannot be read`;
    return err(
      `there is no storage "${id}" in storage.cfg. Defined storages: ${listed(storages.map((one) => one.id))}${hint}`,
    );
  }
  const { fault, isDisabled, nodes, path, type } = storage;
  if (fault !== null) return err(`the storage ${id} is misconfigured in storage.cfg: ${fault}`);
  if (isDisabled) return err(`the storage ${id} is disabled`);
  if (nodes.length > 0 && !nodes.includes(node)) return err(`the storage ${id} is restricted to ${nodes.join(', ')}`);
  return path === null
    ? err(`the storage ${id} has the unsupported type ${type}. Supported types: ${USABLE_KINDS.join(' and ')}`)
    : ok({ ...storage, path });
}

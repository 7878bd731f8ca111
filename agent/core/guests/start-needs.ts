/** Says what a guest of Proxmox VE needs on a node in order to start, and what a node lacks of that. HA checks none of it. Pure. */
import type { GuestConf } from './conf/guest-conf.ts';
import type { GuestKind } from './conf/guest-file.ts';
import { isUnusedSlot, namedVolumes } from './conf/named-volumes.ts';
import { readProperties } from './conf/properties.ts';
import { judgeLines, needsOf } from './conf/proxmox-lines.ts';
import type { Storage } from './conf/storage-conf.ts';

interface StorageNeed {
  readonly id: string;
  /** The nodes on which it is enabled; empty for all. */
  readonly nodes: readonly string[];
  /** No node can use it for the guest. */
  readonly fault?: 'undefined' | 'disabled' | 'content';
  /** With the fault `content`: the content type that it does not allow. */
  readonly content?: string;
}

export interface StartNeeds {
  readonly storages: readonly StorageNeed[];
  readonly bridges: readonly string[];
  /** The volumes that are plain files, and the paths outside of any storage. */
  readonly files: readonly { readonly slot: string; readonly name: string }[];
  /** One entry for each device, such as `pci:gpu`, `usb:dongle` or `directory:media`. */
  readonly mappings: readonly string[];
  /** In bytes. `most` is allocated at the start, and ballooning leaves it `least`. A container has only a limit, so both are 0. */
  readonly memory: { readonly least: number; readonly most: number };
  readonly processors: number;
  /** The keys of the lines that may depend on the node in another way. */
  readonly unchecked: readonly string[];
}

/** What a node has for guests. A missing field or entry is unknown. */
export interface NodeMeans {
  /** Whether each storage is active. */
  readonly storages?: Readonly<Record<string, boolean>>;
  readonly bridges?: readonly string[];
  /** Whether each file exists. */
  readonly files?: Readonly<Record<string, boolean>>;
  /** The number of free devices of each mapping. */
  readonly mappings?: Readonly<Record<string, number>>;
  /** Memory and swap, in bytes. */
  readonly allMemory?: number;
  readonly processors?: number;
}

export type Lack =
  | { readonly kind: 'storage'; readonly storage: StorageNeed }
  | { readonly kind: 'inactive' | 'bridge' | 'disk' | 'image' | 'file' | 'mapping'; readonly name: string }
  | { readonly kind: 'size' | 'processors' };

/** qm.conf(5) and pct.conf(5) have the same default. */
const USUAL_MEMORY_MIB = 512;

/** Bytes. */
export const memoryOf = ({ options }: GuestConf): number =>
  (Number(readProperties(options.get('memory') ?? '', 'current').get('current')) || USUAL_MEMORY_MIB) * 2 ** 20;

export const storageOf = (volume: string): string => volume.slice(0, volume.indexOf(':'));

/**
 * `disks`: the content type that the storage of a disk must allow, or null if Proxmox VE does not check it. The start of a VM does:
 * check_volume_storage_type in src/PVE/QemuServer.pm.
 */
export function listStorageNeeds(
  volumes: readonly string[],
  storages: readonly Storage[],
  disks: 'images' | 'rootdir' | null,
): StorageNeed[] {
  const byStorage = Map.groupBy(
    volumes.filter((volume) => /^[^/]+:/.test(volume)),
    storageOf,
  );
  return [...byStorage].map(([id, own]): StorageNeed => {
    const storage = storages.find((one) => one.id === id);
    if (storage === undefined) return { id, nodes: [], fault: 'undefined' };
    const { content: allowed, isDisabled, nodes } = storage;
    if (isDisabled) return { id, nodes, fault: 'disabled' };
    const content = own
      .map((volume) => /:(iso|snippets)\//.exec(volume)?.[1] ?? disks)
      .find((type) => type !== null && type !== 'snippets' && allowed.length > 0 && !allowed.includes(type));
    return { id, nodes, ...(content && { fault: 'content', content }) };
  });
}

const MAPPED = { hostpci: 'pci', usb: 'usb', virtiofs: 'directory' } as const;

export const listMappings = ({ options }: Pick<GuestConf, 'options'>): string[] =>
  [...options].flatMap(([key, value]) => {
    const [, kind] = Object.entries(MAPPED).find(([family]) => key.replace(/\d+$/, '') === family) ?? [];
    if (kind === undefined) return [];
    const id =
      kind === 'directory' ? readProperties(value, 'dirid').get('dirid') : readProperties(value, 'host').get('mapping');
    return id === undefined ? [] : `${kind}:${id}`;
  });

export function readStartNeeds(conf: GuestConf, kind: GuestKind, storages: readonly Storage[]): StartNeeds {
  const { options } = conf;
  const { bridges, paths, volumes } = needsOf(conf, kind);
  // A start creates the cloud-init drive, and needs its storage for that.
  const drives = namedVolumes(conf, kind).filter(({ slot }) => !isUnusedSlot(slot));
  const isVm = kind === 'vm';
  const most = isVm ? memoryOf(conf) : 0;
  const count = (key: string): number => Number(options.get(key)) || 1;
  return {
    storages: listStorageNeeds(
      [...drives, ...volumes].map(({ volume }) => volume),
      storages,
      isVm ? 'images' : null,
    ),
    bridges,
    files: [
      ...volumes.flatMap(({ slot, volume }) => (/:(iso|snippets|\d+)\//.test(volume) ? { slot, name: volume } : [])),
      ...paths.flatMap(({ path, slot }) => (drives.some(({ volume }) => volume === path) ? { slot, name: path } : [])),
    ],
    mappings: listMappings(conf),
    memory: { most, least: Math.min(most, Number(options.get('balloon')) * 2 ** 20 || most) },
    processors: isVm ? count('sockets') * count('cores') : 0,
    unchecked: [
      ...judgeLines(conf, kind).unchecked.filter((key) => key !== 'hookscript'),
      ...drives.flatMap(({ slot, volume }) => (volume === 'cdrom' ? slot : [])),
    ],
  };
}

function toFileLack(name: string): Lack {
  if (/^[^/]+:\d+\//.test(name)) return { kind: 'disk', name: storageOf(name) };
  return { kind: /^[^/]+:iso\//.test(name) ? 'image' : 'file', name };
}

/** The first thing that the node is known to lack. */
export function findLack(needs: Partial<StartNeeds>, node: string, means: NodeMeans): Lack | null {
  const { bridges = [], files = [], mappings = [], memory, processors = 0, storages = [] } = needs;
  const storage = storages.find(
    ({ fault, nodes }) => fault !== undefined || (nodes.length > 0 && !nodes.includes(node)),
  );
  if (storage !== undefined) return { kind: 'storage', storage };
  const inactive = storages.find(({ id }) => means.storages?.[id] === false);
  if (inactive !== undefined) return { kind: 'inactive', name: inactive.id };
  const file = files.find(({ name }) => means.files?.[name] === false);
  if (file !== undefined) return toFileLack(file.name);
  const bridge = bridges.find((name) => means.bridges?.includes(name) === false);
  if (bridge !== undefined) return { kind: 'bridge', name: bridge };
  const mapping = mappings.find((name) => means.mappings?.[name] === 0);
  if (mapping !== undefined) return { kind: 'mapping', name: mapping };
  if ((memory?.most ?? 0) > (means.allMemory ?? Infinity)) return { kind: 'size' };
  return processors > (means.processors ?? Infinity) ? { kind: 'processors' } : null;
}

export const nameMapping = (mapping: string): string =>
  mapping.replace(/^(\w+):/, (_, kind: string) => `the ${kind === 'directory' ? kind : kind.toUpperCase()} mapping `);

/** The first thing that the node has not reported, in words; null when all is known. */
export function findUnreported(needs: StartNeeds, means: NodeMeans): string | null {
  if (means.bridges === undefined || means.allMemory === undefined) return 'its bridges and memory';
  const storage = needs.storages.find(({ id }) => means.storages?.[id] === undefined);
  if (storage !== undefined) return `whether the storage ${storage.id} is active`;
  if (needs.files.some(({ name }) => means.files?.[name] === undefined)) return 'whether the files of the guest exist';
  const mapping = needs.mappings.find((name) => means.mappings?.[name] === undefined);
  return mapping === undefined ? null : `the devices of ${nameMapping(mapping)}`;
}

function describeStorage({ content, fault, id }: StorageNeed): string {
  if (fault === 'content') return `the storage ${id} does not allow the content type ${content}`;
  return `the storage ${id} is ${fault === 'undefined' ? 'not defined' : (fault ?? 'not enabled')}`;
}

/** A clause that holds on the node. */
export function describeLack(lack: Lack): string {
  switch (lack.kind) {
    case 'storage':
      return describeStorage(lack.storage);
    case 'inactive':
      return `the storage ${lack.name} is not active`;
    case 'bridge':
      return `the bridge ${lack.name} is missing`;
    case 'disk':
      return `its disk is missing from the storage ${lack.name}`;
    case 'image':
      return `the ISO image ${lack.name} is missing`;
    case 'file':
      return `${lack.name} is missing`;
    case 'mapping':
      return `${nameMapping(lack.name)} has no usable ${lack.name.startsWith('directory:') ? 'path' : 'device'}`;
    case 'size':
      return 'the node has less memory than the guest';
    case 'processors':
      return 'the node has fewer processors than the guest';
  }
}

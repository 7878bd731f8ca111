/** Reads from the file of a guest of Proxmox VE what it needs on a node in order to start. HA checks none of it. Pure. */
import { storageOf, type StartNeeds, type StorageNeed } from '../health/observation/guest-needs.ts';
import type { GuestConf } from './conf/guest-conf.ts';
import type { GuestKind } from './conf/guest-file.ts';
import { isUnusedSlot, namedVolumes } from './conf/named-volumes.ts';
import { isOff, readProperties } from './conf/properties.ts';
import { judgeLines, needsOf } from './conf/proxmox-lines.ts';
import type { Storage } from './conf/storage-conf.ts';

/** qm.conf(5) and pct.conf(5) have the same default. */
const USUAL_MEMORY_MIB = 512;

/** Bytes. */
export const memoryOf = ({ options }: GuestConf): number =>
  (Number(readProperties(options.get('memory') ?? '', 'current').get('current')) || USUAL_MEMORY_MIB) * 2 ** 20;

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

/** Proxmox VE lets QEMU enforce the features of a type, unless the VM is emulated (get_cpu_options in src/PVE/QemuServer/CPUConfig.pm). */
function readCpu({ options }: GuestConf): Pick<StartNeeds, 'cpu'> {
  const parts = readProperties(options.get('cpu') ?? '', 'cputype');
  const type = parts.get('cputype') ?? 'kvm64';
  const added = parts.get('flags')?.match(/\+[^;]+/g) ?? [];
  const isAnywhere = /^(host|max)$/.test(type) || (/^(kvm|qemu)(32|64)$/.test(type) && added.length === 0);
  return isAnywhere || isOff(options.get('kvm') ?? '1') ? {} : { cpu: [type, ...added].join(' ') };
}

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
    ...(isVm && readCpu(conf)),
    unchecked: [
      ...judgeLines(conf, kind).unchecked.filter((key) => key !== 'hookscript'),
      ...drives.flatMap(({ slot, volume }) => (volume === 'cdrom' ? slot : [])),
    ],
  };
}

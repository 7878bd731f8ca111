/** Reads the storages, bridges and memory of a Proxmox VE node, without touching a storage. Pure. */
import { readScript } from '../../../os/read-script.ts';
import { readStorages, type Storage } from '../../guests/conf/storage-conf.ts';
import { STATUS_SILENT_S, type NodeStatus, type StorageStatus } from '../../health/observation/proxmox-status.ts';

/** Two rounds of pvestatd. */
const MISSED_S = 15;

/**
 * pvestatd reports its node and then each active storage, with the time (update_status in PVE/Service/pvestatd.pm). pmxcfs keeps a
 * report for five minutes, and /cluster/resources ignores its time.
 */
export const NODE_STATUS_SHELL = readScript('proxmox-status.sh', import.meta.url);

/** pvestatd cannot tell an empty mount point from a storage, unless it has the option is_mountpoint. */
const findUnmounted = ({ abilities, isShared, path }: Storage, unmounted: readonly string[]): string | undefined =>
  isShared && abilities.isSharedByHand ? unmounted.find((point) => `${path}/`.startsWith(`${point}/`)) : undefined;

/** `mounts`: the read-only mounts and all mounts inside them. The innermost decides. */
const isReadOnly = ({ path }: Storage, mounts: readonly RegExpExecArray[]): boolean =>
  mounts
    .filter(([, , point]) => `${path}/`.startsWith(`${point}/`))
    .toSorted(([a], [b]) => b.length - a.length)[0]?.[1] === 'ro';

export const hasSharedDisks = ({ abilities, content, isShared }: Storage): boolean =>
  isShared &&
  (content.length === 0 ? !abilities.isForBackupsOnly : content.some((type) => /^(images|rootdir)$/.test(type)));

export function readNodeStatus(text: string): NodeStatus {
  const numberOf = (pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? Number.NaN);
  const fieldOf = (name: string): number => numberOf(new RegExp(`^${name}: (\\d+)$`, 'm'));
  const changeOf = (name: string): number => numberOf(new RegExp(`^changed (\\d+) .*${name}$`, 'm'));
  const node = /^node (\S+)$/m.exec(text)?.[1];
  if (node === undefined || Number.isNaN(fieldOf('MemAvailable'))) throw new Error('the answer is incomplete');
  // A restart of pmxcfs loses all reports.
  const startS = Math.max(changeOf('pvestatd.service'), changeOf('pve-cluster.service') || 0);
  const isReporting = !Number.isNaN(startS + changeOf('.rrd'));
  // After an upgrade, a node has reports in two formats for a while.
  const nodeTimes = [...text.matchAll(/^pve[^/]*node[^/]*\/[^:]+:[^:]*:[^:]*:(\d+):/gm)].map(([, time]) =>
    Number(time),
  );
  const reports = [...text.matchAll(/^pve[^/]*storage[^/]*\/[^/]+\/([^:]+):(\d+):/gm)];
  const nodeS = Math.max(0, ...nodeTimes);
  const nowS = numberOf(/^now (\d+)$/m);
  const silentS = isReporting ? Math.max(0, nowS - Math.max(nodeS, startS)) : null;
  // All storages of a round have the same time. Without any, the next report of the node shows that the round has ended.
  const roundS = Math.max(nodeS - STATUS_SILENT_S, ...reports.map(([, , time]) => Number(time)));
  const rate = (id: string): boolean | undefined => {
    if (silentS === null || nowS - nodeS > STATUS_SILENT_S) return undefined;
    const lastS = Math.max(0, ...reports.flatMap(([, own, time]) => (own === id ? Number(time) : [])));
    if (lastS >= roundS) return true;
    if (roundS - Math.max(lastS, startS, changeOf('storage.cfg') || 0) >= MISSED_S) return false;
    return roundS - lastS < MISSED_S || undefined;
  };
  const unmounted = text.match(/(?<=^unmounted ).*/gm) ?? [];
  const mounts = [...text.matchAll(/^mount (ro|rw) (.+)$/gm)];
  const online = [...text.matchAll(/^\/run\/lvm\/pvs_online\/(\w+):vg:(.+)$/gm)];
  const cpuFlags = /^flags\s*: (.+)$/m.exec(text)?.[1]?.split(' ');
  const storages = readStorages(text.match(/(?<=^storage\.cfg:).*/gm)?.join('\n') ?? '')
    .filter(({ isDisabled, nodes }) => !isDisabled && (nodes.length === 0 || nodes.includes(node)))
    .map((storage): StorageStatus => {
      const { id } = storage;
      const point = findUnmounted(storage, unmounted);
      const isActive = point === undefined && rate(id);
      const physicalVolumes = online.flatMap(([, volume = '', group]) =>
        storage.isShared && group === storage.options.get('vgname') ? volume : [],
      );
      return {
        id,
        hasSharedDisks: hasSharedDisks(storage),
        ...(isActive !== undefined && { isActive }),
        ...(point !== undefined && { unmounted: point }),
        ...(isReadOnly(storage, mounts) && { isReadOnly: true }),
        ...(physicalVolumes.length > 0 && { physicalVolumes }),
      };
    });
  const cache = Math.max(0, fieldOf('arc_size') - fieldOf('arc_c_min') || 0);
  return {
    silentS,
    storages,
    bridges: text.match(/(?<=^interface ).*/gm) ?? [],
    memory: {
      available: fieldOf('MemAvailable') * 1024 + cache,
      all: (fieldOf('MemTotal') + fieldOf('SwapTotal')) * 1024,
    },
    processors: fieldOf('processors'),
    ...(cpuFlags && { cpuFlags }),
    ...(/^kvm$/m.test(text) && { hasKvm: true }),
  };
}

/** Reads the storages, bridges and memory of a Proxmox VE node, without touching a storage. Pure. */
import { readStorages, type Storage } from '../../guests/conf/storage-conf.ts';
import { STATUS_SILENT_S, type NodeStatus, type StorageStatus } from '../../health/observation/proxmox-status.ts';

/** Two rounds of pvestatd. */
const MISSED_S = 15;

/**
 * pvestatd reports its node and then each active storage, with the time (update_status in PVE/Service/pvestatd.pm). pmxcfs keeps a
 * report for five minutes, and /cluster/resources ignores its time.
 */
export const NODE_STATUS_SHELL = String.raw`cd /etc/pve && node=$(readlink local) || exit 1
node=${'$'}{node##*/}
echo "node $node"
date '+now %s'
stat -c 'changed %Y %n' .rrd storage.cfg /run/systemd/units/invocation:pve-cluster.service /run/systemd/units/invocation:pvestatd.service 2>/dev/null
grep -asE "^pve[^/]*(node|storage)[^/]*/$node(:|/)" .rrd
grep -sHE '^$|^[a-z]+:|^[[:space:]]+(shared|nodes|disable|path|content|vgname)([[:space:]]|$)' storage.cfg
grep -sH '^vg:' /run/lvm/pvs_online/*
for path in /sys/class/net/*; do
  case ${'$'}{path##*/} in tap[0-9]*i* | veth[0-9]*i* | fwbr[0-9]* | fwpr[0-9]* | fwln[0-9]*) ;; *) echo "interface ${'$'}{path##*/}" ;; esac
done
[ ! -c /dev/kvm ] || echo kvm
set -- /proc/meminfo /proc/cpuinfo /proc/mounts
for file in /etc/fstab /proc/spl/kstat/zfs/arcstats; do [ ! -e $file ] || set -- "$@" $file; done
awk 'FILENAME ~ /mounts/ { mounted[$2] = $4 ~ /^ro(,|$)/ ? "ro" : "rw"; next }
FILENAME ~ /fstab/ { sub("/+$", "", $2); if ($1 !~ /^#/ && $2 ~ "^/." && $4 !~ /noauto/ && !($2 in mounted)) print "unmounted", $2; next }
/^(MemTotal|MemAvailable|SwapTotal):/ { print $1, $2 }
/^(size|c_min) / { print "arc_" $1 ":", $3 }
/^processor/ { count++ }
/^flags/ && count == 1
END {
  print "processors:", count
  for (point in mounted) if (mounted[point] == "ro" && point !~ "^/(dev|proc|run|sys)?(/|$)")
    for (inner in mounted) if (index(inner "/", point "/") == 1) print "mount", mounted[inner], inner
}' "$@"`;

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

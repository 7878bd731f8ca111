/** Finds the volumes that a migration on Proxmox VE copies, and those that it refuses. Pure. */
import { abilitiesOf } from '../../conf/storage-kinds.ts';
import { isCloudInitDrive } from '../conf/cloud-init.ts';
import { readGuest, sectionsOf } from '../conf/guest-conf.ts';
import { isUnusedSlot, namedVolumes, type NamedVolume } from '../conf/named-volumes.ts';
import { isOff, readProperties } from '../conf/properties.ts';
import { readSections } from '../conf/sections.ts';
import { readSize } from '../conf/sizes.ts';
import { readStorages, type Storage } from '../conf/storage-conf.ts';
import type { GuestKind } from '../conf/guest-file.ts';

interface NamedGuest {
  readonly kind: GuestKind;
  readonly node: string;
  readonly vmid: number;
}

/** Files of /etc/pve by their paths. */
type Files = ReadonlyMap<string, string>;

const jobsOf = (files: Files, vmid: number) =>
  readSections(files.get('replication.cfg') ?? '').sections.filter(({ id }) => id.startsWith(`${vmid}-`));

/** The nodes that get a copy of the guest's local disks regularly. A migration there sends only the changes. */
const replicasOf = (files: Files, vmid: number): string[] =>
  jobsOf(files, vmid).flatMap(({ options }) =>
    options.has('remove_job') || !isOff(options.get('disable') ?? '0') ? [] : (options.get('target') ?? []),
  );

export interface GuestVolume extends NamedVolume {
  /** The id in front of the colon; null for a path, and for the node's own drive. */
  readonly storageId: string | null;
  readonly storage: Storage | undefined;
  /** The snapshot that names it; null for the guest as it is, and for a pending change. */
  readonly snapshot: string | null;
  readonly isReplicated: boolean;
  /** Its size; 0 when its line has none, like that of an unused disk. */
  readonly bytes: number;
}

/** Every volume of every section, as foreach_volid in src/PVE/QemuServer.pm walks them. */
export function volumesOf(files: Files, guest: NamedGuest): GuestVolume[] {
  const text = files.get(confOf(guest)) ?? '';
  const storages = readStorages(files.get('storage.cfg') ?? '');
  const hasReplica = replicasOf(files, guest.vmid).length > 0;
  const sections = sectionsOf(text).map(({ body, isSnapshot, name }) => ({ body, snapshot: isSnapshot ? name : null }));
  return [{ body: text, snapshot: null }, ...sections].flatMap(({ body, snapshot }) => {
    const conf = readGuest(body);
    return namedVolumes(conf, guest.kind).map((named) => {
      const [, storageId = null] = /^([^/:]+):/.exec(named.volume) ?? [];
      const storage = storages.find(({ id }) => id === storageId);
      const parts = readProperties(conf.options.get(named.slot) ?? '', 'file');
      const isWanted = !isOff(parts.get('replicate') ?? '1');
      const isReplicated = hasReplica && isWanted && !named.isCdrom && storage?.abilities.sendsSnapshots === true;
      return { ...named, storageId, storage, snapshot, isReplicated, bytes: readSize(parts.get('size') ?? '') ?? 0 };
    });
  });
}

export const isLocal = ({ storage }: GuestVolume): boolean => storage?.isShared !== true;

/** The nodes that have a replica of every local disk that the guest needs for its start. */
export function listFullReplicas(files: Files, guest: NamedGuest): string[] {
  const disks = volumesOf(files, guest).filter(
    (disk) =>
      isLocal(disk) && !disk.isCdrom && !disk.isSharedPath && disk.snapshot === null && !isUnusedSlot(disk.slot),
  );
  return disks.length > 0 && disks.every(({ isReplicated }) => isReplicated) ? replicasOf(files, guest.vmid) : [];
}

/** The bytes that a migration copies, by storage. A cloud-init drive has only 4 MiB. */
export function copiedBytes(volumes: readonly GuestVolume[]): Record<string, number> {
  const bytes = new Map<string, number>();
  // Snapshots name the same volume again.
  for (const [one] of Map.groupBy(volumes, ({ volume }) => volume).values())
    if (one?.storageId && isLocal(one) && !one.isCdrom && !one.isReplicated)
      bytes.set(one.storageId, (bytes.get(one.storageId) ?? 0) + one.bytes);
  return Object.fromEntries(bytes);
}

/**
 * Why Proxmox VE refuses to migrate the running guest to that node; null when its volumes are no reason. Follows prepare and
 * scan_local_volumes in src/PVE/QemuMigrate.pm, and prepare and phase1 in src/PVE/LXC/Migrate.pm.
 */
export function whyVolumesStay(files: Files, guest: NamedGuest, target: string): string | null {
  const refusal = volumesOf(files, guest)
    .map((volume) => whyRefused(volume, guest))
    .find((why) => why !== null);
  if (refusal !== undefined) return refusal;
  const jobs = jobsOf(files, guest.vmid);
  const job = jobs.find(({ options }) => options.get('target') === target);
  if (job?.options.has('remove_job') === true) return `Its replication job ${job.id} is being removed.`;
  // qm refuses any other node. HA forces the migration, copies the whole disk, and the replication fails from then on.
  const targets = jobs.flatMap(({ options }) => options.get('target') ?? []);
  return jobs.length === 0 || job !== undefined ? null : `It is replicated to ${targets.join(', ')} only.`;
}

function whyRefused(one: GuestVolume, { kind, node, vmid }: NamedGuest): string | null {
  const { isCdrom, isReplicated, isSharedPath, slot, snapshot, storage, storageId, volume } = one;
  const its = snapshot === null ? `Its ${slot}` : `The ${slot} of its snapshot ${snapshot}`;
  if (storageId === null) {
    const isIgnored = isSharedPath || (kind === 'container' && snapshot !== null);
    return isIgnored ? null : `${its} is ${isCdrom ? 'a drive' : volume} of ${node}.`;
  }
  // A pending disk such as "local:8" does not exist yet.
  if (!isLocal(one) || isCloudInitDrive(volume) || /:[\d.]+$/.test(volume)) return null;
  if (isCdrom) return `${its} has the local image ${volume}.${snapshot === null ? ' Eject it.' : ''}`;
  const type = storage?.type ?? 'dir';
  const { isCopiedByProxmox, sendsSnapshots } = abilitiesOf(type);
  if (!isCopiedByProxmox)
    return `${its} is on ${storageId}, and Proxmox VE cannot copy volumes from a storage of type ${type}.`;
  if (/[:/]base(vol)?-\d+-[^/]*\/(\d+\/)?(vm|subvol)-/.test(volume))
    return `${its} is a linked clone on the local storage ${storageId}.`;
  const [, folder, name] = /:(?:(\d+)\/|[a-z]+-(\d+)-)/.exec(volume) ?? [];
  if (Number(folder ?? name) !== vmid) return `${its} is ${volume}, which does not belong to this guest.`;
  if (snapshot === null || slot === 'vmstate') return null;
  const canCarry = kind === 'vm' ? isReplicated : sendsSnapshots;
  return canCarry
    ? null
    : `It has the snapshot ${snapshot} on the local storage ${storageId}, which Proxmox VE cannot migrate${kind === 'vm' ? ' while the VM is running' : ''}.`;
}

export const confOf = ({ kind, node, vmid }: NamedGuest): string =>
  `nodes/${node}/${kind === 'vm' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;

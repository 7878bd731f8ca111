/**
 * Plans what happens to each volume of a guest that migrates: volumes on shared storage stay, the others are copied. Errors have
 * Proxmox VE's words. Pure.
 */
import { err, ok, type Result } from '../../core/result.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { changeGuest, withRenamedVolumes, type GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import { readProperties } from '../../core/guests/conf/properties.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';

export interface MigratingVolume {
  readonly slot: string;
  /** The names of the volume in the guest's file, at the source and at the target. */
  readonly volume: string;
  readonly becomes: string;
  /** The paths of the volume, at the source and at the target. */
  readonly from: string;
  readonly to: string;
  readonly format: ImageFormat;
  /** The running machine uses the disk, so libvirt copies it. */
  readonly isAttached: boolean;
  /** The path of the base image of a linked clone. The target gets a whole disk, which needs none. */
  readonly base: string | null;
}

export interface MigrationPlan {
  readonly copied: readonly MigratingVolume[];
  /** Paths that must already exist at the target: shared disks, and discs. */
  readonly needed: readonly { readonly slot: string; readonly path: string }[];
  /** Volumes of shared storage that the guest writes to. */
  readonly shared: readonly { readonly path: string; readonly storage: Storage }[];
}

export interface MigrationRoute {
  readonly source: string;
  readonly target: string;
  /** A storage of the target for the copies; null for those of the same names. */
  readonly storage: string | null;
  readonly isLive: boolean;
}

/**
 * Disks that are copied as files even while the guest runs: the machine does not use them, or sends their contents with its
 * memory.
 */
const NOT_ATTACHED = /^(?:unused|efidisk|tpmstate|vmstate)/;

/** Rejects with a sentence when the guest cannot migrate. */
export function planVolumes(
  { conf, kind, vmid }: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>,
  storages: readonly Storage[],
  route: MigrationRoute,
): Result<MigrationPlan, string> {
  const copied: MigratingVolume[] = [];
  const needed: MigrationPlan['needed'][number][] = [];
  const shared: MigrationPlan['shared'][number][] = [];
  // A disk that only a snapshot has must come along too, and one that two drives name is copied once.
  const named = [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind).filter(({ isCdrom }) => !isCdrom)];
  const once = named.filter(({ volume }, index) => named.findIndex((one) => one.volume === volume) === index);
  for (const { format, isCdrom: isDisc, isSharedPath, slot, volume } of once) {
    // A cloud-init drive belongs to its guest, and travels like a disk.
    const isCdrom = isDisc && !isCloudInitDrive(volume);
    const refuse = (why: string): Result<never, string> => err(`can't migrate local disk '${volume}': ${why}`);
    if (volume === 'cdrom') return err("can't migrate local cdrom drive");
    if (volume.startsWith('/')) {
      if (kind === 'vm' && !isSharedPath) return refuse('local file/device');
      if (!isSharedPath) return err(`cannot migrate local bind mount point '${slot}'`);
      needed.push({ slot, path: volume });
      continue;
    }
    const here = findVolume(storages, volume, route.source);
    if (!here.ok) return err(`${slot}: ${here.error}`);
    const { base, name, owner, path, storage } = here.value;
    const isShared = storage?.isShared === true;
    const whole = base === null ? name : name.split('/').slice(-2).join('/');
    const becomes = isShared || isCdrom ? volume : `${route.storage ?? storage?.id}:${whole}`;
    const there = findVolume(storages, becomes, route.target);
    if (!there.ok) return err(`${slot}: ${there.error}`);
    if (isShared || isCdrom) {
      needed.push({ slot, path: there.value.path });
      if (storage !== null && !isCdrom) shared.push({ path, storage });
      continue;
    }
    if (base !== null && conf.snapshots.length > 0)
      return refuse(`it is a linked clone, and its snapshots depend on ${base}: delete the snapshots first`);
    if (owner !== vmid)
      return refuse(owner === null ? 'it is not a guest disk' : `owned by other VM (owner = VM ${owner})`);
    const isAttached = route.isLive && !NOT_ATTACHED.test(slot) && !isDisc;
    copied.push({ slot, volume, becomes, from: path, to: there.value.path, format, isAttached, base });
  }
  const disks = copied.filter(({ volume }) => !isCloudInitDrive(volume));
  const snapshots = conf.snapshots.length > 0 && disks.length > 0;
  if (snapshots && route.isLive) return err('online storage migration not possible if snapshot exists');
  // Saved memory names the paths of the machine's drives.
  if (copied.some(({ from, to }) => from !== to) && named.some(({ slot }) => slot === 'vmstate'))
    return err("can't migrate to another storage while a snapshot has saved memory: delete that snapshot first");
  const plain = disks.find(({ format, slot }) => format !== 'qcow2' && slot !== 'vmstate' && slot !== 'efidisk0');
  if (snapshots && plain !== undefined)
    return err(`can't migrate local disk '${plain.volume}': non-migratable snapshot exists`);
  return ok({ copied, needed, shared });
}

/** The snippets of cloud-init, without which the target could not start the guest. */
export function neededSnippets(conf: GuestConf, storages: readonly Storage[], target: string): MigrationPlan['needed'] {
  return [...readProperties(conf.options.get('cicustom') ?? '', 'user').values()].flatMap((volume) => {
    const found = findVolume(storages, volume, target);
    return found.ok ? [{ slot: 'cicustom', path: found.value.path }] : [];
  });
}

/**
 * Fits the plan to the running machine, whose disks may differ from its file since its start. `attached`: the paths that it uses.
 * Only libvirt can copy those: a plain copy would lose what the guest writes meanwhile.
 */
export function asItRuns(plan: MigrationPlan, attached: readonly string[]): Result<MigrationPlan, string> {
  const known = [...plan.copied.map(({ from }) => from), ...plan.needed.map(({ path }) => path)];
  const unknown = attached.find((path) => !known.includes(path));
  if (unknown !== undefined)
    return err(
      `the running guest uses ${unknown}, which is no longer in its configuration: restart the guest, then migrate it`,
    );
  // The machine only reads its cloud-init drive.
  const isWritten = ({ from }: MigratingVolume): boolean => attached.includes(from) && !isCloudInitDrive(from);
  return ok({ ...plan, copied: plan.copied.map((one) => ({ ...one, isAttached: isWritten(one) })) });
}

/** The lock in the file of a guest that migrates, as in Proxmox VE. Other commands refuse a locked guest. */
export const LOCK = 'migrate';
export const locked = (text: string): string => changeGuest(text, new Map([['lock', LOCK]]));

/**
 * The text of the guest's file at the end of its migration. `renamed`: volumes with a new name, which also changes in snapshots.
 */
export function released(text: string, conf: GuestConf, renamed: Readonly<Record<string, string>>): string {
  const open = conf.options.get('lock') === LOCK ? changeGuest(text, new Map([['lock', null]])) : text;
  return withRenamedVolumes(open, renamed);
}

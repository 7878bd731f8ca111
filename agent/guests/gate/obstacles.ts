/**
 * The rules by which a guest's file and state rule out an operation. The operation refuses by them, and the node's report gives them
 * to the app, which disables the button beforehand. Pure.
 */
import { isBaseImage } from '../clone/base-images.ts';
import { containerSettings } from '../../core/guests/conf/container-settings.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { listed } from '../../core/guests/conf/lines.ts';
import { firstPart, isUnusedSlot, namedVolumes } from '../../core/guests/conf/named-volumes.ts';
import { isOn, readProperties } from '../../core/guests/conf/properties.ts';
import { snapshotDisks } from '../../core/guests/conf/snapshots.ts';
import { locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { nameOf, toolOf } from '../guest-files.ts';
import { planVolumes } from '../migration/migration-volumes.ts';
import type { Intent, Operation } from './held-guest.ts';
import { whyRefused, type SeenGuest } from './rules.ts';

interface Obstacle {
  /** The error of a command, in Proxmox VE's words where it has some. */
  readonly refusal: string;
  /** The reason and the remedy, for the app. */
  readonly advice: string;
}

export function refuse(obstacle: Obstacle | null): void {
  if (obstacle !== null) throw new Error(obstacle.refusal);
}

type Guest = SeenGuest & Pick<GuestFile, 'node' | 'path'>;
type HaGuest = Guest & { readonly isInHa: boolean };

const SHUT_DOWN = 'The guest is running. Shut it down first.';
const LEAVE_HA = 'The guest is managed by HA. Remove it from HA first.';
const isTemplate = ({ conf }: Pick<Guest, 'conf'>): boolean => isOn(conf.options.get('template'));

/** A guest with a wrong option cannot start, and cannot be backed up. */
export function settingsObstacle({ conf, kind, path }: Pick<Guest, 'conf' | 'kind' | 'path'>): Obstacle | null {
  const read = kind === 'vm' ? vmSettings(conf) : containerSettings(conf);
  if (read.ok) return null;
  return {
    refusal: `${path}: ${read.error}`,
    advice: `The guest's configuration file has an error: ${read.error}. Correct ${path}.`,
  };
}

export function snapshotObstacle(guest: Guest, storages: readonly Storage[]): Obstacle | null {
  const { conf, isOff, kind, vmid } = guest;
  if (kind !== 'vm')
    return {
      refusal: 'container snapshots are not supported',
      advice: 'Container snapshots are not supported. Create a backup instead.',
    };
  if (isTemplate(guest))
    return {
      refusal: "you can't take a snapshot if it's a template",
      advice: 'A template cannot be changed. Clone it instead.',
    };
  const settings = vmSettings(conf);
  if (!settings.ok) return settingsObstacle(guest);
  for (const { format, slot, volume } of snapshotDisks(conf)) {
    const lacks = `snapshot feature is not available: ${slot} (${volume})`;
    // A rollback would change the data of others.
    const isOwn = locateVolume(storages, volume)?.owner === vmid;
    if (format !== 'qcow2')
      return {
        refusal: `${lacks} is a ${format} disk, and only qcow2 supports snapshots`,
        advice: `${slot} is a ${format} disk, and only qcow2 supports snapshots. ${isOwn ? 'Convert it to qcow2 from the disk menu' : 'Detach it'}, or make a backup instead.`,
      };
    if (!isOwn)
      return {
        refusal: `${lacks} is not a disk of VM ${vmid}`,
        advice: `${slot} does not belong to this VM. Detach it, or make a backup instead.`,
      };
  }
  // QEMU can change no image that the machine only reads.
  const fixed = settings.value.disks.find((one) => !one.isCdrom && (one.isReadOnly || one.isTransient));
  if (fixed === undefined || isOff) return null;
  return {
    refusal: `${fixed.slot} of ${nameOf(guest)} is read-only or transient: shut down the VM before taking the snapshot`,
    advice: `The disk ${fixed.slot} is read-only or transient. Shut down the VM before taking the snapshot.`,
  };
}

export function templateObstacle(guest: HaGuest): Obstacle | null {
  const name = nameOf(guest);
  if (guest.conf.snapshots.length > 0)
    return {
      refusal: `unable to create template, because ${name} contains snapshots`,
      advice: 'The guest has snapshots. Delete them first, or convert a clone.',
    };
  if (guest.isInHa)
    return {
      refusal: `Pacemaker manages ${name} (HA), but a template cannot be started: remove it from HA with "pvecm ha remove ${guest.vmid}"`,
      advice: LEAVE_HA,
    };
  return guest.isOff
    ? null
    : { refusal: `you can't convert ${name} to a template while it is running`, advice: SHUT_DOWN };
}

export function destroyObstacle(guest: HaGuest, storages: readonly Storage[]): Obstacle | null {
  const name = nameOf(guest);
  if (guest.isInHa)
    return {
      refusal: `can't remove ${name} - Pacemaker manages it (HA): remove it from HA with "pvecm ha remove ${guest.vmid}"`,
      advice: LEAVE_HA,
    };
  const unreadable = whyUnreadable(guest, storages);
  if (unreadable !== null) return { refusal: unreadable, advice: `${unreadable}.` };
  return guest.isOff ? null : { refusal: `${name} is running - destroy failed`, advice: SHUT_DOWN };
}

export function cloneObstacle({ conf, isOff, kind, path, vmid }: Guest): Obstacle | null {
  if (conf.unread.length > 0) {
    const refusal = `${path}: ${listed(conf.unread)} cannot be parsed and would be missing from the clone: correct the file first`;
    return { refusal, advice: `${refusal}.` };
  }
  const foreign = namedVolumes(conf, kind).find(
    ({ isCdrom, slot, volume }) => !isCdrom && !isUnusedSlot(slot) && slot !== 'vmstate' && volume.startsWith('/'),
  );
  if (foreign !== undefined)
    return {
      refusal: `unable to clone ${foreign.slot}: ${foreign.volume} is a file, directory or device on the host`,
      advice: `${foreign.slot} is a file, directory or device on the host. Detach it first.`,
    };
  return kind === 'vm' || isOff
    ? null
    : { refusal: `CT ${vmid} is running: shut it down to clone it`, advice: SHUT_DOWN };
}

export function resizeObstacle(guest: Guest, slot: string): Obstacle | null {
  const { conf, isOff, kind } = guest;
  const parts = readProperties(conf.options.get(slot) ?? '', firstPart(kind));
  if (parts.get('media') === 'cdrom') return { refusal: "can't resize a cdrom", advice: 'A CD/DVD cannot be resized.' };
  if (isBaseImage(parts.get(firstPart(kind)) ?? ''))
    return {
      refusal: `can't resize ${slot}: a base image is read-only. Enlarge the disks of its clones instead`,
      advice: 'The disk of a template is read-only. Enlarge the disks of its clones instead.',
    };
  return kind === 'vm' || isOff
    ? null
    : { refusal: `${nameOf(guest)} is running: shut it down to enlarge its file system`, advice: SHUT_DOWN };
}

/** The removal of `unusedN` deletes the disk. */
export const removalObstacle = (guest: Guest, slot: string): Obstacle | null =>
  guest.isOff || !isUnusedSlot(slot)
    ? null
    : {
        refusal: `${nameOf(guest)} is running and may still be using ${slot}: shut it down first`,
        advice: 'The guest is running and may still be using this disk. Shut down the guest first.',
      };

/** A copy that takes the place of its original would lack all that a running machine writes until its next start. */
export const conversionObstacle = (guest: Guest, slot: string): Obstacle | null =>
  guest.isOff
    ? null
    : { refusal: `${nameOf(guest)} is running and writing to ${slot}: shut it down first`, advice: SHUT_DOWN };

function gateAdvice(intent: Intent, guest: Guest): string | null {
  const refusal = whyRefused(intent, guest);
  if (refusal === null) return null;
  if (whyRefused({ ...intent, skipLock: true }, guest) !== null)
    return 'The guest is protected. Disable protection in its options first.';
  if (guest.conf.options.has('vmstate') && intent.operation === 'start') return `${refusal}.`;
  return (
    `The guest is locked (${guest.conf.options.get('lock') ?? ''}). Wait for that operation to finish. ` +
    `If no operation is running, run "${toolOf(guest)} unlock ${guest.vmid}" on ${guest.node}.`
  );
}

function migrationAdvice(guest: Guest, storages: readonly Storage[], target: string): string | null {
  const plan = (isLive: boolean) => planVolumes(guest, storages, { source: guest.node, target, storage: null, isLive });
  const whileOff = plan(false);
  if (!whileOff.ok)
    return `The guest's disks cannot be migrated (${whileOff.error}). Change the disk or its storage first.`;
  if (guest.kind !== 'vm' || guest.isOff || plan(true).ok) return null;
  return 'The guest has snapshots on local storage, which prevents live migration. Shut it down, or delete the snapshots.';
}

const POWER: readonly Operation[] = ['shutdown', 'stop', 'resume'];

/**
 * The reason and the remedy for each operation that would be refused now. A key such as `resize scsi0` or `migrate pve2` holds for one
 * disk or one target. `noRunner`: why this node runs no guests of the kind.
 */
export function obstaclesOf(
  guest: HaGuest,
  node: {
    readonly storages: readonly Storage[];
    readonly targets: readonly string[];
    readonly noRunner: string | null;
  },
): Record<string, string> {
  const { noRunner, storages, targets } = node;
  const found: Record<string, string> = {};
  const note = (key: string, advice: string | null | undefined): void => {
    if (typeof advice === 'string') found[key] = advice;
  };
  const noStart = settingsObstacle(guest)?.advice;
  const own: readonly (readonly [Operation, (string | null | undefined)?])[] = [
    guest.isOff ? ['start', noStart ?? (noRunner && `${noRunner}.`)] : ['reboot', noStart],
    ...(guest.isOff ? [] : POWER.map((operation) => [operation] as const)),
    ['set'],
    ['resize'],
    ['rollback'],
    ['delsnapshot'],
    ['backup', noStart],
    ['migrate', migrationAdvice(guest, storages, guest.node)],
    ['snapshot', snapshotObstacle(guest, storages)?.advice],
    ['template', templateObstacle(guest)?.advice],
    ['clone', cloneObstacle(guest)?.advice],
    ['destroy', destroyObstacle(guest, storages)?.advice],
  ];
  for (const [operation, advice] of own) note(operation, gateAdvice({ operation }, guest) ?? advice);
  // Targets differ only by the storages that some nodes lack.
  if (found['migrate'] === undefined && storages.some(({ nodes }) => nodes.length > 0))
    for (const target of targets) note(`migrate ${target}`, migrationAdvice(guest, storages, target));
  for (const { format, isCdrom, slot } of namedVolumes(guest.conf, guest.kind)) {
    if (isCdrom) continue;
    const removal = gateAdvice({ operation: 'set', removesDisk: slot }, guest) ?? removalObstacle(guest, slot)?.advice;
    note(`remove ${slot}`, removal);
    if (isUnusedSlot(slot)) continue;
    note(`resize ${slot}`, resizeObstacle(guest, slot)?.advice);
    if (guest.kind === 'vm' && format !== 'qcow2') note(`convert ${slot}`, conversionObstacle(guest, slot)?.advice);
  }
  return found;
}

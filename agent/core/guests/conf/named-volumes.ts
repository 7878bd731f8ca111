/** Lists the volumes that a guest's file names, also when the file has faults. Pure. */
import { isCloudInitDrive } from './cloud-init.ts';
import type { GuestConf } from './guest-conf.ts';
import type { GuestKind } from './guest-file.ts';
import { isOff, isOn, readProperties } from './properties.ts';
import { formatOf, type ImageFormat } from './vm-disks.ts';

export interface NamedVolume {
  readonly slot: string;
  readonly volume: string;
  readonly format: ImageFormat;
  readonly isCdrom: boolean;
  /** The administrator has declared that this folder has the same contents on all nodes. */
  readonly isSharedPath: boolean;
  /** Backups contain it. */
  readonly isBackedUp: boolean;
}

const SLOTS: Readonly<Record<GuestKind, RegExp>> = {
  vm: /^(?:(?:scsi|virtio|sata|ide|unused)[0-9]+|efidisk0|tpmstate0|vmstate)$/,
  container: /^(?:rootfs|(?:mp|unused)[0-9]+)$/,
};

export const isUnusedSlot = (slot: string): boolean => /^unused[0-9]+$/.test(slot);

/** The key of the part that names the volume. */
export const firstPart = (kind: GuestKind): 'file' | 'volume' => (kind === 'vm' ? 'file' : 'volume');

export function volumesAmong(options: Iterable<readonly [string, string]>, kind: GuestKind): NamedVolume[] {
  return [...options].flatMap(([slot, value]) => {
    if (!SLOTS[kind].test(slot)) return [];
    const part = readProperties(value, firstPart(kind));
    const volume = part.get('file') ?? part.get('volume');
    if (volume === undefined || volume === 'none') return [];
    const isCdrom = part.get('media') === 'cdrom' || isCloudInitDrive(volume);
    const isWanted = slot.startsWith('mp') ? isOn(part.get('backup')) : !isOff(part.get('backup'));
    const isBackedUp = isWanted && !isCdrom && !isUnusedSlot(slot) && slot !== 'vmstate';
    return [
      {
        slot,
        volume,
        isCdrom,
        isBackedUp,
        format: formatOf(volume, part.get('format')),
        isSharedPath: isOn(part.get('shared')),
      },
    ];
  });
}

/** Those of the guest as it is now. */
export const namedVolumes = ({ options }: GuestConf, kind: GuestKind): NamedVolume[] => volumesAmong(options, kind);

/** Those of its snapshots, and of changes that are pending. */
export const snapshotVolumes = ({ inSections }: GuestConf, kind: GuestKind): NamedVolume[] =>
  volumesAmong(inSections, kind);

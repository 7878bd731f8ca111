/** Keeps disks that lose their place in a guest's file as `unusedN`, so that nothing but a person's word deletes them. Pure. */
import { isCloudInitDrive } from './cloud-init.ts';
import { changeGuest, readGuest, sectionsOf, type GuestConf } from './guest-conf.ts';
import type { GuestFile, GuestKind } from './guest-file.ts';
import {
  firstPart,
  isUnusedSlot,
  namedVolumes,
  snapshotVolumes,
  volumesAmong,
  type NamedVolume,
} from './named-volumes.ts';
import { diskValue, newDisk } from './new-disk.ts';
import { isOn, readProperties } from './properties.ts';
import { writeSize } from './sizes.ts';

const isDiskOfStorage = ({ isCdrom, volume }: NamedVolume): boolean => !isCdrom && !volume.startsWith('/');

/** Adds `unusedN` for each of these volumes that the text does not name, and removes it where a drive has its volume again. */
export function withUnused(kind: GuestKind, text: string, volumes: readonly string[]): string {
  const conf = readGuest(text);
  const present = namedVolumes(conf, kind);
  const attached = new Set(present.filter(({ slot }) => !isUnusedSlot(slot)).map(({ volume }) => volume));
  const changes = new Map<string, string | null>();
  for (const { slot, volume } of present) if (isUnusedSlot(slot) && attached.has(volume)) changes.set(slot, null);
  let index = 0;
  for (const volume of new Set(volumes)) {
    if (present.some((one) => one.volume === volume)) continue;
    while (conf.options.has(`unused${index}`)) index++;
    changes.set(`unused${index++}`, volume);
  }
  return changeGuest(text, changes);
}

/** Sets and removes options. `freed`: the volumes of removed `unusedN` and cloud-init drives, unless the file still names them. */
export function withChange(
  { kind }: { readonly kind: GuestKind },
  text: string,
  set: ReadonlyMap<string, string>,
  remove: readonly string[],
): { readonly text: string; readonly freed: readonly string[] } {
  const all = namedVolumes(readGuest(text), kind);
  const before = all.filter(isDiskOfStorage);
  const isNamed = ({ slot }: NamedVolume): boolean => isUnusedSlot(slot) && remove.includes(slot);
  const changed = changeGuest(text, new Map([...set, ...remove.map((name) => [name, null] as const)]));
  const next = withUnused(
    kind,
    changed,
    before.filter((one) => !isNamed(one)).map(({ volume }) => volume),
  );
  const conf = readGuest(next);
  const left = new Set([...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)].map(({ volume }) => volume));
  return {
    text: next,
    freed: [...before.filter(isNamed), ...all.filter(({ volume }) => isCloudInitDrive(volume))]
      .map(({ volume }) => volume)
      .filter((volume) => !left.has(volume)),
  };
}

/**
 * Tutorials attach an imported disk by the name that it has on their storage: local:vm-9000-disk-0, or with the ending of another
 * format. Returns the options with the guest's own disk of that name in the place of such a volume, and a sentence for each.
 */
export function withMeantDisks(
  options: ReadonlyMap<string, string>,
  conf: GuestConf,
  exists: (volume: string) => boolean,
): { readonly options: ReadonlyMap<string, string>; readonly notes: readonly string[] } {
  const stemOf = (volume: string): string => volume.replace(/:[0-9]+\//, ':').replace(/\.(?:raw|qcow2|vmdk)$/, '');
  const present = namedVolumes(conf, 'vm');
  const meant: Map<string, string> = new Map(options);
  const notes: string[] = [];
  for (const { slot, volume } of volumesAmong(options, 'vm')) {
    const own = present.find(
      (one) => (isUnusedSlot(one.slot) || one.slot === slot) && stemOf(one.volume) === stemOf(volume),
    )?.volume;
    if (own === undefined || own === volume || exists(volume)) continue;
    meant.set(slot, options.get(slot)?.replace(volume, () => own) ?? own);
    notes.push(`${slot}: the specified disk has a different volume ID on this node, so ${own} is used instead`);
  }
  return { options: meant, notes };
}

/**
 * `--scsi1 local:8` asks for a new disk. A slot that has such a disk keeps it, so that a script that runs again does not give the guest
 * an empty disk in the place of its data. Returns the options with the volumes of those disks, and a sentence for each.
 */
export function withKeptDisks(
  { conf, kind, vmid }: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>,
  options: ReadonlyMap<string, string>,
  exists: (volume: string) => boolean,
): { readonly options: ReadonlyMap<string, string>; readonly notes: readonly string[] } {
  const first = firstPart(kind);
  const kept: Map<string, string> = new Map(options);
  const notes: string[] = [];
  for (const { slot, volume } of namedVolumes(conf, kind).filter(isDiskOfStorage)) {
    const read = newDisk(slot, options.get(slot) ?? '', first);
    const wanted = read.ok ? read.value : null;
    if (wanted === null || wanted.importFrom !== null || !volume.startsWith(`${wanted.storage}:${vmid}/`)) continue;
    const has = readProperties(conf.options.get(slot) ?? '', first);
    const size = has.get('size') ?? null;
    // The firmware decides the size of its variables, whatever the number says.
    const fits =
      slot === 'efidisk0'
        ? (wanted.parts.get('efitype') ?? '4m') === (has.get('efitype') ?? '2m') &&
          isOn(wanted.parts.get('pre-enrolled-keys')) === isOn(has.get('pre-enrolled-keys'))
        : size === (wanted.size === 0 ? null : writeSize(wanted.size));
    if (!fits || (wanted.format !== null && !volume.endsWith(`.${wanted.format}`)) || !exists(volume)) continue;
    const parts = new Map(wanted.parts);
    if (has.has('efitype')) parts.set('efitype', has.get('efitype') ?? '');
    kept.set(slot, diskValue({ parts }, first, volume, size));
    notes.push(
      `${slot}: the existing disk ${volume} is reused. To replace it with an empty disk, use "--delete ${slot}" first`,
    );
  }
  return { options: kept, notes };
}

export interface Restored {
  /** The guest's file, with its new disks. */
  readonly text: string;
  /** The volumes from which the backup took its data, by their slots. */
  readonly sources: ReadonlyMap<string, string>;
}

/**
 * Puts a restored guest in the place of `former`. `replaced`: the disks whose backup was restored. Every other disk of the former
 * guest stays as `unusedN`, and so does one that a snapshot of it needs. Its snapshots stay too.
 */
export function overFormer(
  kind: GuestKind,
  former: string,
  { sources, text }: Restored,
): { readonly text: string; readonly replaced: readonly string[]; readonly kept: readonly string[] } {
  const conf = readGuest(former);
  const present = namedVolumes(conf, kind);
  const inSnapshots = snapshotVolumes(conf, kind);
  const stays = new Set([...inSnapshots, ...namedVolumes(readGuest(text), kind)].map(({ volume }) => volume));
  const isReplaced = ({ isBackedUp, slot, volume }: NamedVolume): boolean =>
    isBackedUp && sources.get(slot) === volume && !stays.has(volume);
  const replaced = [
    ...new Set(
      present
        .filter(isDiskOfStorage)
        .filter(isReplaced)
        .map(({ volume }) => volume),
    ),
  ];
  const all = [...present, ...inSnapshots.filter(({ slot }) => slot !== 'vmstate')]
    .filter(isDiskOfStorage)
    .map(({ volume }) => volume);
  const kept = [...new Set(all)].filter((volume) => !replaced.includes(volume));
  const snapshots = sectionsOf(former).flatMap(({ body, isSnapshot, name }) =>
    isSnapshot ? `\n[${name}]\n${body.trimEnd()}\n` : [],
  );
  return { text: withUnused(kind, text, kept) + snapshots.join(''), replaced, kept };
}

/**
 * Finds the disks that a backup names and does not hold. They belong to the original, so only a guest that is restored over it keeps
 * them. `filled`: the slots that get a new disk. A container's folders of the node are not disks, and stay.
 */
export function withoutData(
  kind: GuestKind,
  archived: string,
  filled: readonly string[],
  former: string | null,
): NamedVolume[] {
  const own = namedVolumes(readGuest(former ?? ''), kind).map(({ volume }) => volume);
  return namedVolumes(readGuest(archived), kind).filter(
    ({ isCdrom, slot, volume }) =>
      !isCdrom && !filled.includes(slot) && !own.includes(volume) && (kind === 'vm' || !volume.startsWith('/')),
  );
}

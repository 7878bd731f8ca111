/** Checks options before they are written: what `create` and `set` accept, `start` can run. */
import { readFileOrNull } from '../../os/durable-file.ts';
import { containerSettings, whyNoFeatures } from '../../core/guests/conf/container-settings.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../core/guests/conf/guest-file.ts';
import { optionOf, whyNotSet } from '../../core/guests/conf/guest-options.ts';
import { firstPart } from '../../core/guests/conf/named-volumes.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { withoutEffect } from '../guest-runner.ts';
import { whyNoBridge } from '../network.ts';
import { asRawFirmwareDisk } from '../disks/firmware-disk.ts';
import { wantedDisk, isDiskSlot, type DiskPlace } from '../disks/new-disks.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { readProperties } from '../../core/guests/conf/properties.ts';
import { findVolume, usableStorage } from '../../core/guests/conf/storage-conf.ts';
import { activate } from '../storages/storage.ts';
import { exists } from '../storages/storage-files.ts';

export interface NodeFacts {
  /** Mebibytes that a guest can have at most. */
  readonly memory: number;
  readonly whyNoBridge: typeof whyNoBridge;
}

/**
 * Reads the file as the start of the guest will read it. `set`: the options that a person sets now. Returns sentences about those
 * that have no effect; throws a sentence about one that the guest needs and cannot get.
 */
export function checkOptions(kind: GuestKind, text: string, set: readonly string[], node: NodeFacts): string[] {
  // A new disk has no volume yet, so this check gives it a made-up name.
  const later = [...readGuest(text).options].flatMap(([slot, value]) => {
    const disk = wantedDisk(kind, slot, value);
    if (disk === null)
      return slot === 'efidisk0' && set.includes(slot) ? [[slot, asRawFirmwareDisk(value)] as const] : [];
    const parts = [...disk.parts].map(([key, part]) => `${key}=${part}`);
    return [[slot, [`${firstPart(kind)}=${disk.storage}:0/new.${disk.format ?? 'raw'}`, ...parts].join(',')] as const];
  });
  const conf = readGuest(changeGuest(text, new Map(later)));
  const read = kind === 'vm' ? vmSettings(conf) : containerSettings(conf);
  if (!read.ok) throw new Error(read.error);
  const wrongFeatures = kind === 'container' && set.includes('features') ? whyNoFeatures(conf) : null;
  if (wrongFeatures !== null) throw new Error(wrongFeatures);
  const isOpen = 'idMap' in read.value && read.value.idMap.length === 0 && read.value.allowsNesting;
  const { ignored, memory, networks } = read.value;
  const own = ignored.filter((name) => set.includes(optionOf(name)));
  const [refusal] = own.flatMap((name) => whyNotSet(kind, name) ?? []);
  if (refusal !== undefined) throw new Error(refusal);
  const noBridge = node.whyNoBridge(networks.filter(({ slot }) => set.includes(slot)));
  const isTooMuch = set.includes('memory') && memory > node.memory;
  const tooMuch = isTooMuch ? `memory: ${memory} MiB is more than the ${node.memory} MiB that this node has` : null;
  if (tooMuch !== null && kind === 'vm')
    throw new Error(`${tooMuch}, so the VM would not be able to start. Nothing was changed`);
  return [
    ...own.map(withoutEffect),
    ...(isOpen && set.includes('features')
      ? ['features: with nesting=1, root in a privileged container can take over the node']
      : []),
    ...(tooMuch === null ? [] : [`${tooMuch}, so this limit has no effect`]),
    ...(noBridge === null ? [] : [`${noBridge}. The guest cannot start here until the bridge exists`]),
  ];
}

/** The kernel refuses QEMU more than the memory and the swap together (proc(5), overcommit_memory). */
export function nodeFacts(): NodeFacts {
  const facts = readFileOrNull('/proc/meminfo')?.toString('utf8') ?? '';
  const sizes = [...facts.matchAll(/^(?:MemTotal|SwapTotal):\s+(\d+) kB$/gm)].map(([, kibibytes]) => Number(kibibytes));
  const most = Math.floor(sizes.reduce((sum, size) => sum + size, 0) / 1024);
  return { memory: most > 0 ? most : Infinity, whyNoBridge };
}

/**
 * Checks, before anything is changed, that the volumes named in the options exist.
 * Rejects with a sentence that names the slot.
 */
export async function checkVolumes(
  { kind, node, storages }: Pick<DiskPlace, 'kind' | 'node' | 'storages'>,
  options: ReadonlyMap<string, string>,
): Promise<void> {
  for (const [slot, value] of options) {
    if (!isDiskSlot(kind, slot)) continue;
    const disk = wantedDisk(kind, slot, value);
    const volume = disk === null ? readProperties(value, firstPart(kind)).get(firstPart(kind)) : disk.importFrom;
    if (disk !== null) {
      const storage = usableStorage(storages, disk.storage, node);
      if (!storage.ok) throw new Error(`${slot}: ${storage.error}`);
      await activate(storage.value);
    }
    if (volume === null || volume === undefined || volume === 'none' || volume === 'cdrom') continue;
    if (isCloudInitDrive(volume)) {
      if (kind !== 'vm') throw new Error(`${slot}: cloud-init drives are supported only for virtual machines`);
      const storage = usableStorage(storages, volume.split(':')[0] ?? '', node);
      if (!storage.ok) throw new Error(`${slot}: ${storage.error}`);
      continue;
    }
    const found = findVolume(storages, volume, node);
    if (!found.ok) throw new Error(`${slot}: ${found.error}`);
    if (found.value.storage !== null) await activate(found.value.storage);
    if (!(await exists(found.value.path))) throw new Error(`${slot}: ${found.value.path} does not exist on ${node}`);
  }
}

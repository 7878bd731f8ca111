/** Checks, before anything is changed, that the volumes named in the options exist. */
import { isCloudInitDrive } from '../conf/cloud-init.ts';
import { firstPart } from '../conf/named-volumes.ts';
import { readProperties } from '../conf/properties.ts';
import { findVolume, usableStorage } from '../conf/storage-conf.ts';
import { activate } from '../storages/storage.ts';
import { exists } from '../storages/storage-files.ts';
import { isDiskSlot, wantedDisk, type DiskPlace } from '../disks/new-disks.ts';

/** Rejects with a sentence that names the slot. */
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
      if (kind !== 'vm') throw new Error(`${slot}: cloud-init drives are for virtual machines`);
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

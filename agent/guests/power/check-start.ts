/** Tells, before a guest of this node is stopped, whether it would start again with the file that it has now. */
import { messageOf } from '../../core/result.ts';
import { refuseUsedBases, volumesOf } from '../clone/base-images.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { locateVolume } from '../../core/guests/conf/storage-conf.ts';
import { storagesOf, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { exists } from '../storages/storage-files.ts';

/** Resolves to the reason as a clause, or to null. It starts and writes nothing. */
export async function whyNoRestart(ports: GuestPorts, guest: GuestFile): Promise<string | null> {
  const runner = ports.runners[guest.kind];
  try {
    const missing = runner.whyNot();
    if (missing !== null) return missing;
    await refuseUsedBases(ports, volumesOf(guest), `start ${nameOf(guest)}`);
    await runner.checkStart(guest);
    // A linked clone runs on with a base image that was deleted, because QEMU keeps it open.
    const storages = await storagesOf(ports.tree);
    for (const volume of volumesOf(guest)) {
      const base = locateVolume(storages, volume)?.base ?? null;
      if (base !== null && !(await exists(base))) return `${base}, the base image of ${volume}, does not exist`;
    }
    return null;
  } catch (error) {
    return messageOf(error);
  }
}

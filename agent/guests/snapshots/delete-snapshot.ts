/** Deletes a snapshot of a virtual machine of this node. The machine keeps its present data. */
import { changeSnapshot, findSnapshot, withoutSnapshot } from '../../core/guests/conf/snapshots.ts';
import { locateVolume } from '../../core/guests/conf/storage-conf.ts';
import { quote } from '../../core/shell-word.ts';
import { deleteVolumes } from '../deletion/delete.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { whileLocked } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import { storagesOf, type NamedGuest, nameOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { ensureGuestService } from '../service/ensure-service.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { forgetUnfinished, noteUnfinished } from '../disks/unfinished-disks.ts';
import type { Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { openImages } from './disk-snapshots.ts';
import { deleteFromDisks, snapshotPaths } from './finish-snapshots.ts';

export interface DeleteSnapshotRequest {
  readonly name: string;
  /** Remove it from the guest's file even when a disk keeps it. */
  readonly force?: boolean | undefined;
  readonly by?: string | undefined;
}

export function deleteSnapshot(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  { by, force = false, name }: DeleteSnapshotRequest,
  watcher: Watcher,
): Promise<void> {
  const { vmid } = named;
  const title = `Delete the snapshot ${name} of ${nameOf(named)}`;
  const command = `qm delsnapshot ${vmid} ${quote(name)}`;
  return stepThroughGate(
    ports,
    named,
    { operation: 'delsnapshot', title, command, by },
    watcher,
    async (guest, say) => {
      if (named.kind !== 'vm') throw new Error('container snapshots are not supported');
      await ensureGuestService(self);
      const found = findSnapshot(guest.text, name);
      if (!found.ok) throw new Error(found.error);
      const snapshot = found.value;
      const storages = await storagesOf(ports.tree);
      const unreadable = whyUnreadable(guest, storages);
      if (unreadable !== null) throw new Error(unreadable);
      if (!force) await snapshotPaths(ports, snapshot);
      // A refusal after the lock would leave the snapshot incomplete.
      if (!force && (await runs(ports, guest))) await openImages(vmid);
      const paths = [locateVolume(storages, snapshot.vmstate ?? '')?.path ?? []].flat();
      for (const path of paths) await noteUnfinished(ports, vmid, path);
      try {
        await whileLocked(ports, guest, {
          lock: 'snapshot-delete',
          begun: changeSnapshot(guest.text, name, new Map([['snapstate', 'delete']])),
          work: () =>
            deleteFromDisks(ports, guest, snapshot).catch((error: unknown) => {
              if (!force) throw error;
              say(`the snapshot may remain on a disk: ${messageOf(error)}`);
            }),
          end: (locked) => withoutSnapshot(locked, snapshot),
        });
      } finally {
        // The memory stays while the file names it.
        await deleteVolumes(ports, { vmid, paths, cause: 'removed' }, say);
        await forgetUnfinished(ports, paths);
      }
    },
  );
}

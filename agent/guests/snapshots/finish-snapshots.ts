/** The last steps of a rollback and of the deletion of a snapshot. The node's service repeats them after an interruption. */
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import {
  findSnapshot,
  snapshotDisks,
  snapshotsIn,
  withoutSnapshot,
  type Snapshot,
} from '../../core/guests/conf/snapshots.ts';
import { findVolume, locateVolume } from '../../core/guests/conf/storage-conf.ts';
import { storagesOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { ABANDONED } from '../gate/old-locks.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { activate, pathsOf } from '../storages/storage.ts';
import { exists } from '../storages/storage-files.ts';
import { noteUnfinished } from '../disks/unfinished-disks.ts';
import { applyDiskSnapshots, deleteDiskSnapshots, openImages } from './disk-snapshots.ts';

type Ports = Pick<GuestPorts, 'node' | 'runners' | 'tree'>;

/** The paths of all disks of the snapshot. Rejects when one is missing. */
export async function snapshotPaths({ node, tree }: Ports, { conf }: Pick<Snapshot, 'conf'>): Promise<string[]> {
  return [...(await pathsOf(await storagesOf(tree), node, snapshotDisks(conf))).values()];
}

/** Deletes a snapshot from those of its disks that still exist. */
export async function deleteFromDisks(ports: Ports, guest: GuestFile, { conf, name }: Snapshot): Promise<void> {
  const storages = await storagesOf(ports.tree);
  const paths: string[] = [];
  for (const { format, slot, volume } of snapshotDisks(conf)) {
    const found = findVolume(storages, volume, ports.node);
    if (!found.ok) throw new Error(`${slot}: ${found.error}`);
    if (found.value.storage !== null) await activate(found.value.storage);
    if (format === 'qcow2' && (await exists(found.value.path))) paths.push(found.value.path);
  }
  const open = (await runs(ports, guest)) ? await openImages(guest.vmid) : new Map<string, string>();
  await deleteDiskSnapshots({ vmid: guest.vmid, name, paths, open });
}

/** Deletes the snapshots that are not whole. Resolves to the guest's file without them. */
export async function withoutHalfSnapshots(ports: Ports, guest: GuestFile): Promise<string> {
  let { text } = guest;
  for (;;) {
    const half = snapshotsIn(text).find(({ state }) => state !== null);
    if (half === undefined) return text;
    await deleteFromDisks(ports, guest, half);
    const memory = locateVolume(await storagesOf(ports.tree), half.vmstate ?? '');
    if (memory !== null) await noteUnfinished(ports, guest.vmid, memory.path, ABANDONED);
    text = withoutSnapshot(text, half);
  }
}

/** Rolls all disks back. A rollback writes the file first, so its `parent` names the snapshot. */
export async function finishRollback(ports: Ports, { conf, text }: GuestFile): Promise<void> {
  const snapshot = findSnapshot(text, conf.options.get('parent') ?? '');
  if (!snapshot.ok) throw new Error(snapshot.error);
  await applyDiskSnapshots({ name: snapshot.value.name, paths: await snapshotPaths(ports, snapshot.value) });
}

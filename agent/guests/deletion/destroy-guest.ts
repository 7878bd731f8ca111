/** Destroys a guest of this node, with its disks. */
import { dirname, join } from 'node:path';
import { noteOfNumber } from '../backup/whose-backup.ts';
import { refuseUsedBases } from '../clone/base-images.ts';
import { withoutGuest } from '../../core/guests/conf/backup-jobs.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import { findVolume, usableStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { disksOf } from '../disks/make-disk.ts';
import { readAgain, removeGuestFile, setLock } from '../gate/edit-guest.ts';
import { throughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { destroyObstacle, refuse } from '../gate/obstacles.ts';
import { storagesOf, nameOf, type NamedGuest } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { haGuest } from '../ha/ha-guests.ts';
import { withGuest, publishGuests } from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { stopGuest } from '../power/stop-guest.ts';
import { activate, silentFolders } from '../storages/storage.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { editFile, readOrNull, unless } from '../../node/tree/tree-files.ts';
import { deleteVolumes } from './delete.ts';
import { isOwnDisk, whyKeepSnapshots } from './may-delete.ts';

export interface DestroyRequest {
  /** Also remove the guest from the scheduled backups. */
  readonly purge?: boolean;
  /** Also delete disks that have the guest's number in their name but are not in its file. */
  readonly unreferenced?: boolean;
  /** Stop it if it runs. Without this a guest that runs is refused. */
  readonly force?: boolean;
  /** Also delete its snapshots. Without this a virtual machine that has one is refused. */
  readonly withSnapshots?: boolean;
  readonly skipLock?: boolean;
  readonly by?: string | undefined;
}

/** Resolves to the paths of the removed disks. */
export function destroyGuest(
  ports: GuestPorts,
  named: NamedGuest,
  request: DestroyRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  const { by, skipLock } = request;
  const task = { operation: 'destroy', title: `Destroy ${nameOf(named)}`, by, skipLock } as const;
  return throughGate(ports, named, task, watcher, (guest, watched) => destroy(ports, guest, request, watched));
}

async function destroy(
  ports: GuestPorts,
  guest: HeldGuest,
  { force = false, purge = false, unreferenced = false, withSnapshots = false }: DestroyRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  const { node, runners, tree } = ports;
  const { kind, vmid } = guest;
  const procedure = new Procedure(
    [
      { id: 'check', title: 'Check that the guest can be destroyed', command: null },
      { id: 'disks', title: 'Delete the disks', command: null },
      { id: 'file', title: 'Remove the configuration file', command: null },
    ],
    watcher,
  );
  const { left, paths } = await procedure.step('check', async () => {
    const isInHa = haGuest(vmid) !== null;
    const storages = await storagesOf(tree);
    // The state counts last, because `force` stops the guest only when nothing else speaks against it.
    refuse(destroyObstacle({ ...guest, isInHa, isOff: true }, storages));
    const refusal = withSnapshots ? null : whyKeepSnapshots(guest);
    if (refusal !== null) throw new Error(refusal);
    const disks = await disksToDelete(guest, storages, unreferenced);
    await refuseUsedBases(
      ports,
      disks.paths.filter((path) => isOwnDisk(path, vmid)),
      `remove ${nameOf(guest)}`,
    );
    if (force) await stopGuest(ports, await readAgain(tree, guest), { atOnce: true });
    else refuse(destroyObstacle({ ...guest, isInHa, isOff: !(await runs(ports, guest)) }, storages));
    await setLock(tree, guest, 'destroyed');
    if (runners[kind].whyNot() === null) await runners[kind].forget(vmid);
    return disks;
  });
  const removed = await procedure.step('disks', (say) => {
    for (const sentence of left) say(sentence);
    if (guest.conf.snapshots.length > 0) say(`its snapshots are deleted with it: ${guest.conf.snapshots.join(', ')}`);
    return deleteVolumes(ports, { vmid, paths, cause: 'destroyed' }, say, () => readAgain(tree, guest));
  });
  await procedure.step('file', async () => {
    // The next guest with this number may be one whose file a person writes.
    await noteOfNumber(ports, vmid, { kind: 'destroyed' });
    await removeGuestFile(tree, guest);
    await unless('ENOENT', undefined, () => tree.remove(`firewall/${vmid}.fw`));
    await publishGuests(tree, node, withGuest(vmid, null));
    if (purge && (await readOrNull(tree, 'jobs.cfg')) !== null)
      await editFile(tree, 'jobs.cfg', (text) => withoutGuest(text, vmid));
  });
  return removed;
}

/** `left`: sentences about its disks on storages that this node cannot use. Rejects when a storage is not mounted. */
async function disksToDelete(
  { conf, kind, node, vmid }: GuestFile,
  storages: readonly Storage[],
  unreferenced: boolean,
): Promise<{ readonly paths: readonly string[]; readonly left: readonly string[] }> {
  const paths: string[] = [];
  const left: string[] = [];
  for (const { isCdrom, volume } of [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)]) {
    if ((isCdrom && !isCloudInitDrive(volume)) || volume.startsWith('/')) continue;
    const found = findVolume(storages, volume, node);
    if (!found.ok) left.push(`${volume} stays: ${found.error}`);
    else if (found.value.storage !== null) {
      await activate(found.value.storage);
      // A rollback may have taken the cloud-init drive out of the file.
      paths.push(found.value.path, join(dirname(found.value.path), `vm-${vmid}-cloudinit.qcow2`));
    }
  }
  const silent = unreferenced ? await silentFolders(storages) : [];
  for (const { id } of unreferenced ? storages : []) {
    const storage = usableStorage(storages, id, node);
    if (!storage.ok) continue;
    if (silent.includes(storage.value.path)) left.push(`the storage ${id} is not responding and was not searched`);
    else paths.push(...(await disksOf(storage.value, vmid)));
  }
  return { paths, left: [...new Set(left)] };
}

/** Restores a backup as a guest of this node (qmrestore, pct restore). */
import { basename } from 'node:path';
import { noteOfNumber } from '../backup/whose-backup.ts';
import { refuseUsedBases, volumesOf } from '../clone/base-images.ts';
import { readBackupName } from '../../core/guests/conf/backup-names.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { findSharedAddresses, findSharedIdentity } from '../../core/guests/conf/shared-identity.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { overFormer } from '../../core/guests/conf/unused-disks.ts';
import { deleteVolumes } from '../deletion/delete.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { flushDisk } from '../disks/make-disk.ts';
import { putNewGuest } from '../gate/edit-guest.ts';
import { newThroughGate } from '../gate/gate.ts';
import type { HeldGuest, HeldNumber } from '../gate/held-guest.ts';
import { guestFiles, storagesOf, nameOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { startHaAware } from '../ha/ha-aware.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { activate } from '../storages/storage.ts';
import { exists } from '../storages/storage-files.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { Node } from '../../node/node.ts';
import { makeFoldersAbove, toBase64 } from '../../node/tree/tree-files.ts';
import { isGuestNumber, withNumber, type MadeGuest } from '../create/create-guest.ts';
import { makingDisks, type DiskPlace } from '../disks/new-disks.ts';
import { prepareNode } from '../needs/prepare-node.ts';
import { allPublished } from '../reports/published-guests.ts';
import { unpackContainer } from './unpack-container.ts';
import { unpackVm } from './unpack-vm.ts';
import type { RestoreRequest, Unpacked, Unpacking } from './unpacking.ts';

export type { RestoreRequest } from './unpacking.ts';

/** Rejects with a sentence; a guest that was to be replaced stays as it was. */
export function restoreGuest(
  self: Node,
  ports: GuestPorts,
  request: RestoreRequest,
  watcher: Watcher,
): Promise<MadeGuest> {
  const { archive, by, force = false } = request;
  const kind = kindOf(archive);
  return withNumber(self, request.vmid, (vmid) => {
    const title = `Restore ${nameOf({ kind, vmid })} from ${basename(archive)}`;
    const task = { operation: 'restore', title, by, replaces: force && request.vmid !== null } as const;
    return newThroughGate(ports, { kind, vmid }, task, watcher, (number, watched) =>
      restore(self, ports, number, request, watched),
    );
  });
}

/** Reads the kind of guest from the ending, because a person may have renamed the file. */
function kindOf(archive: string): GuestKind {
  const known = readBackupName(basename(archive));
  return known?.kind ?? (/\.vma(?:\.[a-z0-9]+)?$/.test(archive) ? 'vm' : 'container');
}

async function restore(
  self: Node,
  ports: GuestPorts,
  number: HeldNumber,
  request: RestoreRequest,
  watcher: Watcher,
): Promise<MadeGuest> {
  const { node, tree } = ports;
  const { former, kind, vmid } = number;
  const { start = false } = request;
  const procedure = new Procedure(
    [
      { id: 'check', title: 'Check the backup and the VMID', command: null },
      { id: 'install', title: `Check that ${kind === 'vm' ? 'libvirt' : 'lxc'} exists`, command: null },
      { id: 'unpack', title: 'Unpack the backup', command: null },
      ...(start ? [{ id: 'start', title: 'Start the guest', command: null }] : []),
    ],
    watcher,
  );
  const { path, storages } = await procedure.step('check', async () => {
    if (!isGuestNumber(vmid)) throw new Error(`vmid: ${vmid} is not a valid VMID`);
    const storages = await storagesOf(tree);
    if (former !== null) await refuseReplacing(ports, former, storages);
    return { path: await archivePath(storages, node, request.archive), storages };
  });
  await procedure.step('install', (say) =>
    prepareNode(self, ports, { kind, conf: readGuest('') }, say, watcher.signal),
  );
  const place: DiskPlace = { kind, vmid, node, tree, storages, idMap: [], signal: watcher.signal, made: [] };
  const { made, notes } = await procedure.step('unpack', (say) =>
    putInPlace({ self, ports, request, path, place, say, former: former?.text ?? null }, number),
  );
  if (!start) return { vmid, notes };
  const started = await procedure.step('start', () =>
    startUnlessInUse(ports, made).catch((error: unknown) => {
      throw new Error(`${nameOf(made)} was restored, but did not start: ${messageOf(error)}`, { cause: error });
    }),
  );
  return { vmid, notes: [...new Set([...notes, ...started])] };
}

/** Two running guests with one address would both become unreachable. A guest of an offline node may still run. */
async function startUnlessInUse(ports: GuestPorts, guest: HeldGuest): Promise<readonly string[]> {
  const published = await allPublished(ports.tree);
  const running = (await guestFiles(ports.tree, null)).filter(
    ({ node, vmid }) => published.get(node)?.guests[vmid]?.state === 'running',
  );
  const shared = findSharedAddresses(guest, running);
  if (shared.length > 0) throw new Error(shared.join('; '));
  return startHaAware(ports, guest);
}

/** The former guest loses nothing until the new disks are flushed and the tree has the new file. */
async function putInPlace(unpacking: Unpacking, number: HeldNumber): Promise<{ made: HeldGuest; notes: string[] }> {
  const { place, ports, say, self } = unpacking;
  const { kind, node, storages, vmid } = place;
  const notes: string[] = [];
  let firewall: string = '';
  let replaced: readonly string[] = [];
  const made = await makingDisks(ports, place, () =>
    putNewGuest(ports, number, async () => {
      const unpacked = await (kind === 'vm' ? unpackVm : unpackContainer)(unpacking);
      await prepareNode(self, ports, { kind, conf: readGuest(unpacked.text) }, say, place.signal);
      for (const disk of place.made) await flushDisk(disk);
      const over = overFormer(kind, unpacking.former ?? '', unpacked);
      notes.push(
        ...unpacked.notes,
        ...findSharedIdentity({ kind, vmid, conf: readGuest(over.text) }, await guestFiles(ports.tree, null)),
        ...twinNotes(unpacked, vmid),
        ...over.kept.map((volume) => `${volume} is kept, because the backup did not replace it`),
      );
      [firewall, replaced] = [unpacked.firewall, over.replaced];
      const backup = readBackupName(basename(unpacking.path));
      // A guest that returns under its number goes on with its own backups.
      await noteOfNumber(
        ports,
        vmid,
        backup?.vmid === vmid ? { kind: 'restored', backupMs: backup.atMs } : { kind: 'made' },
      );
      return over.text;
    }),
  );
  if (firewall !== '') {
    await makeFoldersAbove(ports.tree, `firewall/${vmid}.fw`);
    await ports.tree.write(`firewall/${vmid}.fw`, toBase64(firewall));
  }
  const paths = replaced
    .map((volume) => findVolume(storages, volume, node))
    .flatMap((found) => (found.ok ? [found.value.path] : []));
  await deleteVolumes(ports, { vmid, paths, cause: 'restored' }, say);
  return { made, notes };
}

function twinNotes({ sources, text }: Unpacked, vmid: number): string[] {
  const isOriginal = sources.size > 0 && [...sources.values()].every((volume) => volume.includes(`-${vmid}-`));
  return isOriginal || !isOn(readGuest(text).options.get('onboot'))
    ? []
    : [
        'the restored guest is set to start at boot, as the original guest was: set --onboot 0 unless both guests should run',
      ];
}

async function refuseReplacing(ports: GuestPorts, former: GuestFile, storages: readonly Storage[]): Promise<void> {
  const name = nameOf(former);
  if (await runs(ports, former)) throw new Error(`unable to restore ${name} - it is running`);
  await refuseUsedBases(ports, volumesOf(former), `restore ${name}`);
  const unreadable = whyUnreadable(former, storages);
  if (unreadable !== null) throw new Error(unreadable);
}

async function archivePath(storages: readonly Storage[], node: string, archive: string): Promise<string> {
  const found = findVolume(storages, archive, node);
  if (!found.ok) throw new Error(`archive: ${found.error}`);
  if (found.value.storage !== null) await activate(found.value.storage);
  if (!(await exists(found.value.path))) throw new Error(`archive: ${found.value.path} does not exist on ${node}`);
  return found.value.path;
}

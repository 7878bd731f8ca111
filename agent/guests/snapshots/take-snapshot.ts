/** Takes a snapshot of a virtual machine of this node: of its options, of its qcow2 disks, and on request of its memory. */
import { dirname, join } from 'node:path';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { snapshotDisks, whyNotName, withPrepared, withTaken } from '../../core/guests/conf/snapshots.ts';
import { folderOf, locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { vmSettings, type VmSettings } from '../../core/guests/conf/vm-settings.ts';
import { quote } from '../../core/shell-word.ts';
import { openStorage, type MadeDisk } from '../disks/make-disk.ts';
import { whileLocked } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { refuse, snapshotObstacle } from '../gate/obstacles.ts';
import { storagesOf, nameOf, type NamedGuest } from '../guest-files.ts';
import { stateOf } from '../guest-runner.ts';
import { ensureGuestService } from '../service/ensure-service.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { ensureFolder, exists } from '../storages/storage-files.ts';
import { atOneMoment } from '../vm/copy-running.ts';
import { needsOfDomain } from '../vm/virsh.ts';
import type { Say, Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { hasSnapshot, openImages, takeDiskSnapshots, type OpenImages } from './disk-snapshots.ts';
import { snapshotPaths } from './finish-snapshots.ts';
import { saveMemory } from './memory-file.ts';

export interface SnapshotRequest {
  readonly name: string;
  readonly description?: string | undefined;
  /** Also save the memory of a running machine. The machine is paused meanwhile. */
  readonly vmstate?: boolean | undefined;
  readonly by?: string | undefined;
}

/** Resolves to sentences for the person. */
export function takeSnapshot(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  request: SnapshotRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  const { by, name } = request;
  const title = `Take the snapshot ${name} of ${nameOf(named)}`;
  const command = `qm snapshot ${named.vmid} ${quote(name)}`;
  return stepThroughGate(ports, named, { operation: 'snapshot', title, command, by }, watcher, async (guest, say) => {
    await ensureGuestService(self);
    return take(ports, guest, request, say);
  });
}

async function take(ports: GuestPorts, guest: HeldGuest, request: SnapshotRequest, say: Say): Promise<string[]> {
  const { conf, text, vmid } = guest;
  const { description = '', name, vmstate = false } = request;
  const storages = await storagesOf(ports.tree);
  const state = await stateOf(ports, guest);
  refuse(snapshotObstacle({ ...guest, isOff: state === 'off' }, storages));
  const settings = checkedSettings(guest, name);
  const paths = await snapshotPaths(ports, guest);
  for (const path of paths)
    if (await hasSnapshot(path, name))
      throw new Error(`${path} has a snapshot '${name}' that is not in the guest configuration: choose another name`);
  const memory = vmstate && state !== 'off' ? await memoryFile(guest, settings, name, storages) : null;
  const own = new Map([['snaptime', String(Math.floor(ports.clock.now() / 1000))]]);
  if (description !== '') own.set('description', description);
  if (memory !== null) own.set('vmstate', memory.volume).set('runningmachine', (await needsOfDomain(vmid)).machine);
  const open = state === 'off' ? new Map<string, string>() : await openImages(vmid);
  refuseOtherDisks(settings, open, storages);
  const runs = state === 'running';
  const moment = { vmid, hasAgent: runs && memory === null && settings.hasAgent && settings.freezes };
  await whileLocked(ports, guest, {
    lock: 'snapshot',
    begun: withPrepared(text, name, own),
    work: async () => {
      for (const { slot, volume } of snapshotDisks(conf)) say(`snapshotting '${slot}' (${volume})`);
      // The disks come first: QEMU gives them up when it has saved the memory, until the machine goes on.
      await atOneMoment(ports, { ...moment, pauses: runs && memory !== null }, say, async () => {
        await takeDiskSnapshots({ vmid, name, paths, open });
        if (memory !== null) await saveMemory(vmid, memory.path);
      });
    },
    end: (locked) => withTaken(locked, name),
  });
  return [
    ...(vmstate && memory === null ? [`${nameOf(guest)} is not running, so the snapshot does not include RAM`] : []),
    ...(conf.options.has('efidisk0')
      ? ['efidisk0 is not included in the snapshot: a rollback keeps the current UEFI variables']
      : []),
  ];
}

function checkedSettings({ conf, path, text }: GuestFile, name: string): VmSettings {
  const refusal = whyNotName(text, name);
  if (refusal !== null) throw new Error(refusal);
  const settings = vmSettings(conf);
  if (!settings.ok) throw new Error(`${path}: ${settings.error}`);
  return settings.value;
}

/** A snapshot must have all that the running machine writes to. */
function refuseOtherDisks(settings: VmSettings, open: OpenImages, storages: readonly Storage[]): void {
  const named = [...settings.disks.map(({ volume }) => volume), settings.efiDisk];
  const paths = named.flatMap((volume) => locateVolume(storages, volume ?? '')?.path ?? []);
  // libvirt keeps the variables of UEFI for a machine without efidisk0.
  const other = [...open.keys()].find((path) => !paths.includes(path) && !path.includes('/nvram/'));
  if (other !== undefined)
    throw new Error(
      `the running guest uses ${other}, which is not a drive in its configuration: restart the guest first`,
    );
}

/** Prefers a shared storage, as Proxmox VE does, so that the memory does not bind the guest to this node. */
async function memoryFile(
  { conf, node, vmid }: GuestFile,
  { stateStorage }: VmSettings,
  name: string,
  storages: readonly Storage[],
): Promise<MadeDisk> {
  const used = snapshotDisks(conf).flatMap(({ volume }) => locateVolume(storages, volume)?.storage ?? []);
  const id = stateStorage ?? (used.find(({ isShared }) => isShared) ?? used[0])?.id ?? 'local';
  const file = `${vmid}/vm-${vmid}-state-${name}.raw`;
  const path = join(folderOf(await openStorage(storages, id, node, 'images'), 'images'), file);
  if (await exists(path)) throw new Error(`${path} already exists: choose another name`);
  await ensureFolder(dirname(path));
  return { volume: `${id}:${file}`, path };
}

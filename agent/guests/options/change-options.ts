/** Changes options of a guest of this node. */
import { randomBytes } from 'node:crypto';
import { isBaseImage, refuseUsedBases, volumesOf } from '../clone/base-images.ts';
import { withHashedPassword } from '../cloud-init/password.ts';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { changeGuest, readGuest, type GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { takesEffectAtOnce } from '../../core/guests/conf/pending.ts';
import { ownersOf } from '../../core/guests/conf/id-map.ts';
import { isUnusedSlot, namedVolumes, volumesAmong } from '../../core/guests/conf/named-volumes.ts';
import { isOn } from '../../core/guests/conf/properties.ts';
import { findVolume, locateVolume, usableStorage, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { typedOptions } from '../../core/guests/conf/typed-options.ts';
import { withChange, withKeptDisks, withMeantDisks } from '../../core/guests/conf/unused-disks.ts';
import { deleteVolumes } from '../deletion/delete.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { editGuest, setLock } from '../gate/edit-guest.ts';
import { throughGate, stepThroughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { conversionObstacle, refuse, removalObstacle } from '../gate/obstacles.ts';
import { storagesOf, nameOf, toolOf, type NamedGuest } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { installGuestPrograms } from '../needs/install-programs.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { activate } from '../storages/storage.ts';
import { existing } from '../storages/storage-files.ts';
import { changeDiscs } from '../vm/change-disc.ts';
import { checkSupport, clusterSupport, withKeptMachine } from '../vm/node-support.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import type { Node } from '../../node/node.ts';
import { isDiskSlot, makeDisks, makingDisks, wantedDisk, type DiskPlace } from '../disks/new-disks.ts';
import { checkVolumes, checkOptions, nodeFacts } from './check-options.ts';
import { checkAddresses } from './used-addresses.ts';

export interface OptionChange {
  /** New values, in the form of `qm set`: `scsi1: 'local:8'` makes a disk. */
  readonly set: Readonly<Record<string, string>>;
  /** Names of options that are removed. The disk of a removed drive stays as `unused0`; that of `unused0` is deleted. */
  readonly remove: readonly string[];
  /**
   * The text of the guest's file that the person has seen. The change is refused when the file has another text by now.
   */
  readonly seen?: string;
  /** The same for single options, by their values. Null: the person has seen a free slot. */
  readonly expected?: Readonly<Record<string, string | null>> | undefined;
  readonly skipLock?: boolean;
  readonly by?: string | undefined;
}

/** Resolves to sentences for the person, for instance about settings that a running guest gets at its next start. */
export function changeGuestOptions(
  self: Node,
  ports: GuestPorts,
  named: NamedGuest,
  change: OptionChange,
  watcher: Watcher,
): Promise<readonly string[]> {
  const names = [...Object.keys(change.set), ...change.remove].join(', ');
  const task = {
    operation: names === 'protection' && isOn(change.set['protection']) ? 'protect' : 'set',
    title: `Change ${names} of ${nameOf(named)}`,
    by: change.by,
    skipLock: change.skipLock,
    removesDisk: change.remove.find((name) => isUnusedSlot(name) || isDiskSlot(named.kind, name)),
  } as const;
  return throughGate(ports, named, task, watcher, (guest, watched) => carryOut(self, ports, guest, change, watched));
}

async function carryOut(
  self: Node,
  ports: GuestPorts,
  guest: HeldGuest,
  change: OptionChange,
  watcher: Watcher,
): Promise<readonly string[]> {
  const { kind, vmid } = guest;
  const { node, tree } = ports;
  const procedure = new Procedure(
    [
      { id: 'check', title: 'Check the options', command: null },
      { id: 'disks', title: 'Create new disks', command: null },
      { id: 'write', title: 'Write the guest configuration', command: null },
      { id: 'delete', title: 'Delete unused disks', command: null },
    ],
    watcher,
  );
  const { isRunning, notes, options, place } = await procedure.step('check', async (say) => {
    refuseChanged(guest.text, change);
    const read = typedOptions(
      kind,
      withHashedPassword(change.set, guest.conf.options),
      guest.conf.options,
      randomBytes,
    );
    if (!read.ok) throw new Error(read.error);
    const missing = change.remove.find((name) => !guest.conf.options.has(name) && name !== 'description');
    if (missing !== undefined) throw new Error(`cannot delete '${missing}' - not set in current configuration!`);
    const storages = await storagesOf(tree);
    const exists = await existenceOf(guest, read.value, storages);
    const kept = withKeptDisks(guest, read.value, exists);
    const meant = withMeantDisks(kept.options, guest.conf, exists);
    const { notes: pinned, options } = withKeptMachine(guest.conf.options, meant.options);
    const both = change.remove.find((name) => options.has(name));
    if (both !== undefined) throw new Error(`you can't use '-${both}' and '-delete ${both}' at the same time`);
    const result = changeGuest(
      guest.text,
      new Map([...options, ...change.remove.map((name) => [name, null] as const)]),
    );
    const notes = [
      ...kept.notes,
      ...meant.notes,
      ...pinned,
      ...checkOptions(kind, result, [...options.keys()], nodeFacts()),
    ];
    await checkVolumes({ kind, node, storages }, options);
    const isRunning = await runs(ports, guest);
    const conf = readGuest(result);
    notes.push(...(await checkAddresses(tree, { conf, kind, vmid }, guest.conf)));
    const place: DiskPlace = {
      kind,
      vmid,
      node,
      tree,
      storages,
      idMap: ownersOf(conf),
      signal: watcher.signal,
      made: [],
    };
    refuseUsedDisks({ ...guest, isOff: !isRunning }, options, change.remove);
    refuseOtherOwners(guest, options, change.remove);
    await reachUnused(guest, change.remove, storages);
    await keepBases(ports, guest, readGuest(withChange(guest, guest.text, options, change.remove).text));
    const hasDrive = volumesAmong(options, kind).some(({ volume }) => isCloudInitDrive(volume));
    if (options.has('bios') || options.has('efidisk0') || hasDrive)
      await installGuestPrograms(self, { kind, conf }, say, watcher.signal);
    if (['cpu', 'machine', 'efidisk0'].some((name) => options.has(name)))
      notes.push(...checkSupport(await clusterSupport(self), options));
    return { isRunning, notes, options, place };
  });
  let freed: readonly string[] = [];
  let written = options;
  await makingDisks(ports, place, async () => {
    written = await procedure.step('disks', (say) => makeDisks(place, options, say));
    await procedure.step('write', () =>
      editGuest(tree, guest, (text) => {
        refuseChanged(text, change);
        const next = withChange(guest, text, written, change.remove);
        freed = next.freed;
        return next.text;
      }),
    );
  });
  await procedure.step('delete', (say) => {
    const paths = freed.flatMap((volume) => {
      const found = findVolume(place.storages, volume, node);
      if (!found.ok) say(`${volume} stays: ${found.error}`);
      return found.ok ? [found.value.path] : [];
    });
    return deleteVolumes(ports, { vmid, paths, cause: 'removed' }, say);
  });
  if (!isRunning) return notes;
  const done = kind === 'vm' ? await changeDiscs(vmid, written, place.storages, node) : [];
  const waits = [...options.keys(), ...change.remove].some((name) => !takesEffectAtOnce(name) && !done.includes(name));
  return waits ? [...notes, `${nameOf(guest)} is running: the change takes effect at the next start`] : notes;
}

/** Looks for the volumes that these options name, and for those that their slots have now. */
async function existenceOf(
  { conf, kind, node }: GuestFile,
  options: ReadonlyMap<string, string>,
  storages: readonly Storage[],
): Promise<(volume: string) => boolean> {
  const pathOf = (volume: string): string => locateVolume(storages, volume)?.path ?? '';
  // The former disk matters only when its storage is asked for a new one, so a disk on a dead storage can be replaced.
  const former = namedVolumes(conf, kind).filter(
    ({ slot, volume }) => options.get(slot)?.includes(`${volume.split(':')[0]}:`) === true,
  );
  const volumes = [...volumesAmong(options, kind), ...former].flatMap(
    ({ volume }) => locateVolume(storages, volume) ?? [],
  );
  // An NFS storage may not be mounted yet. One that cannot be used gets its sentence from the check of the volumes.
  for (const { storage } of volumes)
    if (storage !== null && usableStorage(storages, storage.id, node).ok) await activate(storage);
  const found = await existing(volumes.map(({ path }) => path));
  return (volume) => found.includes(pathOf(volume));
}

/** A base image keeps its name in the template's file while clones rest on it, and a guest that is to start has none. */
async function keepBases(ports: GuestPorts, guest: GuestFile, next: GuestConf): Promise<void> {
  const kept = volumesOf({ ...guest, conf: next });
  const lost = volumesOf(guest).filter((volume) => !kept.includes(volume));
  await refuseUsedBases(ports, lost, `remove a disk of ${nameOf(guest)}`);
  const base = kept.find(isBaseImage);
  if (base !== undefined && isOn(guest.conf.options.get('template')) && !isOn(next.options.get('template')))
    throw new Error(
      `${base} is a read-only base image: create a bootable guest with "qm clone ${guest.vmid} NEWID --full"`,
    );
}

function refuseChanged(text: string, { expected = {}, seen }: OptionChange): void {
  const { options } = readGuest(text);
  const isOther = Object.entries(expected).some(([name, value]) => (options.get(name) ?? null) !== value);
  if (isOther || (seen !== undefined && text !== seen))
    throw new Error('detected modified configuration - file changed by other user? Try again.');
}

function refuseUsedDisks(
  guest: GuestFile & { readonly isOff: boolean },
  set: ReadonlyMap<string, string>,
  remove: readonly string[],
): void {
  for (const slot of remove) refuse(removalObstacle(guest, slot));
  for (const { slot, volume } of namedVolumes(guest.conf, guest.kind))
    if (wantedDisk(guest.kind, slot, set.get(slot) ?? '')?.importFrom === volume)
      refuse(conversionObstacle(guest, slot));
}

/** The files of a container keep their owners, so it would lose access to all of them. Proxmox VE refuses this too. */
function refuseOtherOwners({ conf }: GuestFile, set: ReadonlyMap<string, string>, remove: readonly string[]): void {
  const wanted = remove.includes('unprivileged') ? '0' : set.get('unprivileged');
  if (wanted !== undefined && isOn(wanted) !== isOn(conf.options.get('unprivileged')))
    throw new Error(
      `unable to modify read-only option: 'unprivileged'. To change it, restore a backup with --unprivileged ${wanted}`,
    );
}

/** Rejects when the disks that are to be deleted cannot be reached, because the file would forget them. */
async function reachUnused(guest: GuestFile, remove: readonly string[], storages: readonly Storage[]): Promise<void> {
  for (const slot of remove.filter(isUnusedSlot)) {
    const unreadable = whyUnreadable(guest, storages);
    if (unreadable !== null) throw new Error(unreadable);
    const found = findVolume(storages, guest.conf.options.get(slot) ?? '', guest.node);
    if (found.ok && found.value.storage !== null) await activate(found.value.storage);
  }
}

/** Removes the `lock:` of a guest of this node (qm unlock, pct unlock). */
export async function unlockGuest(ports: GuestPorts, named: NamedGuest, watcher: Watcher): Promise<void> {
  const title = `Unlock ${nameOf(named)}`;
  const command = `${toolOf(named)} unlock ${named.vmid}`;
  // With skipLock the gate attempts no repair: the person may want to unlock because that fails.
  const task = { operation: 'unlock', skipLock: true, title, command, by: undefined } as const;
  await stepThroughGate(ports, named, task, watcher, (guest) => setLock(ports.tree, guest, null));
}

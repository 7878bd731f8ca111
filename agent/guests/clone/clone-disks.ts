/** Makes the disks of a clone: whole copies, or qcow2 images that rest on the base images of a template. */
import { basename, dirname } from 'node:path';
import { isCloudInitDrive } from '../../core/guests/conf/cloud-init.ts';
import { firstPart, volumesAmong, type NamedVolume } from '../../core/guests/conf/named-volumes.ts';
import { readProperties, writeProperties } from '../../core/guests/conf/properties.ts';
import { locateVolume } from '../../core/guests/conf/storage-conf.ts';
import type { ImageFormat } from '../../core/guests/conf/vm-disks.ts';
import { vmSettings } from '../../core/guests/conf/vm-settings.ts';
import { deleteUnfinished } from '../deletion/delete.ts';
import { runCopy } from '../disks/copy-program.ts';
import { flushDisk, imageInfo, openStorage, type MadeDisk } from '../disks/make-disk.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { runs } from '../guest-runner.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { pathsOf } from '../storages/storage.ts';
import { factsOf, setMode } from '../storages/storage-files.ts';
import { copyRunning } from '../vm/copy-running.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import type { Say } from '../../core/procedure.ts';
import { makeCloudInitDrive, reserveFor, type DiskPlace } from '../disks/new-disks.ts';
import { isBaseImage } from './base-images.ts';

export interface Cloning {
  readonly ports: GuestPorts;
  readonly source: HeldGuest;
  /** That of the clone. */
  readonly place: DiskPlace;
  readonly isFull: boolean;
  /** Null for the storage and the format of each disk of the source. */
  readonly storage: string | null;
  readonly format: ImageFormat | null;
  /** The snapshot whose contents are copied; null for the present ones. */
  readonly snapshot: string | null;
  readonly say: Say;
}

interface SourceDisk extends NamedVolume {
  readonly path: string;
}

const storageOf = ({ storage }: Cloning, { volume }: NamedVolume): string => storage ?? volume.split(':')[0] ?? '';

/** `options`: with the volumes of the source. Resolves to the same with those of the clone. */
export async function cloneDisks(cloning: Cloning, options: ReadonlyMap<string, string>): Promise<Map<string, string>> {
  const { isFull, place, ports, say } = cloning;
  const { kind, node, storages } = place;
  const named = volumesAmong(options, kind);
  // In this order, the disks of the clone get the numbers that those of the source have.
  const numberOf = ({ volume }: NamedVolume): number => Number(/-disk-([0-9]+)\.\w+$/.exec(volume)?.[1] ?? 0);
  const wanted = named.filter(({ isCdrom }) => !isCdrom).sort((a, b) => numberOf(a) - numberOf(b));
  const paths = await pathsOf(storages, node, wanted);
  const disks = wanted.map((disk) => ({ ...disk, path: paths.get(disk.volume) ?? disk.volume }));
  const written = new Map(options);
  const live = await copyOfRunning(cloning, disks);
  for (const disk of disks) {
    const { slot, volume } = disk;
    // The firmware needs its variables in a raw image, which cannot rest on another one.
    const isLinked = !isFull && isBaseImage(volume) && slot !== 'efidisk0';
    say(`create ${isLinked ? 'linked' : 'full'} clone of drive ${slot} (${volume})`);
    const own = await (kind === 'container'
      ? copyFileSystem(cloning, disk)
      : isLinked
        ? linkImage(cloning, disk)
        : copyImage(cloning, disk, live.copies.get(slot)));
    await flushDisk(own);
    const parts = new Map(readProperties(options.get(slot) ?? '', firstPart(kind)));
    for (const key of ['format', 'file', 'volume']) parts.delete(key);
    written.set(slot, writeProperties(parts.set(firstPart(kind), own.volume), firstPart(kind)));
  }
  if (live.folder !== null) await deleteUnfinished(ports, place.vmid, [live.folder]);
  for (const drive of named.filter(({ volume }) => isCloudInitDrive(volume)))
    written.set(drive.slot, await makeCloudInitDrive(place, storageOf(cloning, drive)));
  return written;
}

/** Copies the disks of a running machine at one moment into a folder. `copies`: raw images, by the slot. */
async function copyOfRunning(
  cloning: Cloning,
  all: readonly SourceDisk[],
): Promise<{ readonly folder: string | null; readonly copies: ReadonlyMap<string, string> }> {
  const { place, ports, say, snapshot, source } = cloning;
  const wanted = all.filter(({ slot }) => slot !== 'efidisk0');
  const [first] = wanted;
  if (first === undefined || snapshot !== null || !(await runs(ports, source)))
    return { folder: null, copies: new Map() };
  const storage = await openStorage(place.storages, storageOf(cloning, first), place.node, 'images');
  const { path: folder } = await reserveFor(place, storage, 'subvol', 'clone');
  await setMode(folder, 0o711);
  const disks = new Map<string, { path: string; size: number }>();
  for (const { format, path, slot } of wanted) disks.set(slot, { path, size: (await imageInfo(path, format)).size });
  const settings = vmSettings(source.conf);
  const hasAgent = settings.ok && settings.value.hasAgent && settings.value.freezes;
  const request = { vmid: source.vmid, disks, folder, hasAgent, pauses: false, signal: place.signal };
  return { folder, copies: await copyRunning(ports, request, say) };
}

async function copyImage(cloning: Cloning, disk: SourceDisk, copy: string | undefined): Promise<MadeDisk> {
  const { place, snapshot } = cloning;
  const isFirmware = disk.slot === 'efidisk0';
  const format = isFirmware ? 'raw' : (cloning.format ?? disk.format);
  const storage = await openStorage(place.storages, storageOf(cloning, disk), place.node, 'images');
  const own = await reserveFor(place, storage, format);
  // A running machine has these images open (-U). It never changes a snapshot, and seldom the variables of its firmware.
  const shared = isFirmware ? ['-U'] : snapshot === null ? [] : ['-U', '-l', `snapshot.name=${snapshot}`];
  const from = copy === undefined ? [...shared, '-f', disk.format, disk.path] : ['-f', 'raw', copy];
  await runCopy('qemu-img', ['convert', '-t', 'writeback', '-O', format, ...from, own.path], place.signal);
  return own;
}

async function linkImage(cloning: Cloning, disk: SourceDisk): Promise<MadeDisk> {
  const { place } = cloning;
  const storage = await openStorage(place.storages, storageOf(cloning, disk), place.node, 'images');
  const { path } = await reserveFor(place, storage, 'qcow2');
  const base = `${basename(dirname(disk.path))}/${basename(disk.path)}`;
  // The path is relative, as in Proxmox VE, so that the storage may be mounted elsewhere.
  await runProgram('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', disk.format, '-b', `../${base}`, path]);
  return { path, volume: `${storage.id}:${base}/${place.vmid}/${basename(path)}` };
}

async function copyFileSystem(cloning: Cloning, disk: SourceDisk): Promise<MadeDisk> {
  const { node, signal, storages } = cloning.place;
  const storage = await openStorage(storages, storageOf(cloning, disk), node, 'rootdir');
  const isFolder = (await factsOf(disk.path)).kind === 'folder';
  const own = await reserveFor(cloning.place, storage, isFolder ? 'subvol' : 'raw');
  const how = isFolder ? ['--archive', '--one-file-system', '--no-target-directory'] : ['--sparse=always'];
  await runCopy('cp', [...how, '--', disk.path, own.path], signal);
  if (!isFolder && storage.isShared && locateVolume(storages, disk.volume)?.storage?.isShared !== true)
    // See NewFileSystem.isShared.
    await runProgram('tune2fs', ['-O', 'mmp', own.path], { timeoutMs: DISK_JOB_MS });
  return own;
}

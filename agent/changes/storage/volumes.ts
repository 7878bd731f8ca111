/** Makes, finds and deletes single volumes for `pvesm alloc`, `path` and `free`. Errors have the words of Proxmox VE where it has some. */
import { basename, dirname } from 'node:path';
import { readScript } from '../../os/read-script.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { quoted } from '../../core/guests/conf/lines.ts';
import { findVolume, locateVolume, type FolderStorage, type Volume } from '../../core/guests/conf/storage-conf.ts';
import { deleteVolumes, type DeletionPorts } from '../../guests/deletion/delete.ts';
import { whyUnreadable } from '../../guests/deletion/may-delete.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { allPublished } from '../../guests/reports/published-guests.ts';
import { needWrites } from '../../guests/guest-ports.ts';
import { filesOn, volumesOn } from '../../guests/storages/content.ts';
import { ANSWERS_WITHIN_MS, onStorage } from '../../guests/storages/limited-script.ts';
import type { Node } from '../../node/node.ts';
import type { Watcher } from '../../core/procedure.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { quoteAll } from '../../core/shell-word.ts';
import { oneStepTask } from './one-step-task.ts';
import { activeStorage } from './calls.ts';

export const VOLUME_FORMATS = ['raw', 'qcow2', 'vmdk', 'subvol'] as const;
type VolumeFormat = (typeof VOLUME_FORMATS)[number];

export interface Allocation {
  readonly storage: string;
  readonly vmid: number;
  /** Empty for the next free name. */
  readonly filename: string;
  /** Kibibytes, or a number with M or G. */
  readonly size: string;
  readonly format?: VolumeFormat | undefined;
}

const UNITS: Readonly<Record<string, number>> = { '': 2 ** 10, M: 2 ** 20, G: 2 ** 30 };

/** `usual`: the format that storage.cfg names. Pure. */
export function planAllocation(
  { filename, format: asked, size, vmid }: Allocation,
  usual: string | null,
): Result<{ readonly format: VolumeFormat; readonly bytes: number }, string> {
  const [, digits, unit = ''] = /^([0-9]+)([MG]?)$/.exec(size) ?? [];
  const bytes = Number(digits) * (UNITS[unit] ?? 0);
  if (!Number.isSafeInteger(bytes))
    return err(`size: unable to parse size ${quoted(size)}: use a number of KiB, or a value such as 4M or 32G`);
  const ending = filename === '' ? (asked ?? usual ?? 'raw') : /^\w[\w.+=-]{0,200}\.(\w+)$/.exec(filename)?.[1];
  const format = VOLUME_FORMATS.find((one) => one === ending);
  if (format === undefined)
    return err(
      `unable to parse volume filename '${filename}': this storage expects a name like vm-${vmid}-disk-0.qcow2`,
    );
  if (format !== (asked ?? format)) return err(`format: different storage formats (${asked} != ${format})`);
  if (format === 'subvol' && bytes > 0) return err('storage does not support subvol quotas');
  return format !== 'subvol' && bytes === 0 ? err('size: must be greater than 0') : ok({ format, bytes });
}

const ALLOCATE = readScript('allocate.sh', import.meta.url);

const ALLOCATE_MS = 60_000;

/** Resolves to the name of the new volume. Never overwrites one. */
export function allocateVolume(self: Node, request: Allocation, watcher: Watcher): Promise<string> {
  const { filename, size, storage: id, vmid } = request;
  const task = {
    kind: 'allocate-volume',
    title: `Allocate ${filename || 'a disk'} for guest ${vmid} on ${id}`,
    by: undefined,
  };
  return oneStepTask(self, task, quoteAll(['pvesm', 'alloc', id, String(vmid), filename, size]), watcher, async () => {
    const storage = await activeStorage(self, id);
    const plan = planAllocation(request, storage.format);
    if (!plan.ok) throw new Error(plan.error);
    const { bytes, format } = plan.value;
    for (let index = 0; ; index++) {
      if (filename === '') index = await freeIndex(storage, vmid, index);
      const name = filename || `${format === 'subvol' ? 'subvol' : 'vm'}-${vmid}-disk-${index}.${format}`;
      const volume = `${id}:${vmid}/${name}`;
      const found = findVolume([storage], volume, self.hostname);
      if (!found.ok) throw new Error(found.error);
      const { path } = found.value;
      if ((await onStorage(id, ALLOCATE, [path, format, String(bytes)], ALLOCATE_MS)).trim() === 'made') return volume;
      if (filename !== '') throw new Error(`disk image '${path}' already exists`);
    }
  });
}

/** The first number from `least` on that no disk of the guest has, in any format. */
async function freeIndex(storage: FolderStorage, vmid: number, least: number): Promise<number> {
  const disk = new RegExp(`^${vmid}/[a-z]+-${vmid}-disk-([0-9]+)\\.`);
  const taken = new Set((await filesOn(storage, ['images'])).map(({ name }) => Number(disk.exec(name)?.[1])));
  let index = least;
  while (taken.has(index)) index++;
  return index;
}

/** Finds the place of a volume, which need not exist. It does not touch the storage. */
export async function volumeNamed(
  { hostname, tree }: Node,
  volume: string,
): Promise<Volume & { readonly storage: NonNullable<Volume['storage']> }> {
  const found = findVolume(await storagesOf(tree), volume, hostname);
  if (!found.ok) throw new Error(found.error);
  const { storage } = found.value;
  if (storage === null)
    throw new Error(`unable to parse volume ID '${volume}': expected a value like local:100/vm-100-disk-0.qcow2`);
  return { ...found.value, storage };
}

/** Resolves to false when there is no such volume. Rejects when a guest needs it. */
export function freeVolume(self: Node, ports: DeletionPorts, volume: string, watcher: Watcher): Promise<boolean> {
  const task = { kind: 'free-volume', title: `Delete the volume ${volume}`, by: undefined };
  return oneStepTask(self, task, quoteAll(['pvesm', 'free', volume]), watcher, async () => {
    // Without quorum this node may not know all guests that use it.
    await needWrites(self.tree);
    const { path, storage: named } = await volumeNamed(self, volume);
    const storage = await activeStorage(self, named.id);
    const guests = await guestFiles(self.tree, null);
    // Only what `pvesm list` shows, so that no name leads to a folder with other things in it.
    const listed = (await volumesOn(storage, guests)).find((one) => locateVolume([storage], one.volume)?.path === path);
    if (listed === undefined) return false;
    const isBackup = listed.content === 'backup';
    const refusal =
      whyUnreadable(null, [storage]) ??
      (isBackup ? await whyProtected(storage, path) : await whyNeeded(self, guests, { ...listed, path }));
    if (refusal !== null) throw new Error(`can't remove volume '${volume}': ${refusal}`);
    const said: string[] = [];
    const deletion = { vmid: listed.vmid ?? 0, cause: 'freed' } as const;
    const deleted = await deleteVolumes(ports, { ...deletion, paths: [path] }, (line) => said.push(line));
    if (deleted.length === 0 && said.length > 0) throw new Error(said.join('\n'));
    if (isBackup) {
      const log = `${dirname(path)}/${basename(path).replace(/\.(?:vma|tar|tgz)[.a-z0-9]*$/, '.log')}`;
      await deleteVolumes(ports, { ...deletion, paths: [`${path}.notes`, log] });
    }
    return deleted.length > 0;
  });
}

async function whyProtected({ id }: FolderStorage, path: string): Promise<string | null> {
  const mark = `${path}.protected`;
  const found = await onStorage(id, '[ ! -e "$1" ] || echo yes', [mark], ANSWERS_WITHIN_MS);
  return found === '' ? null : `it is protected by the file ${mark}`;
}

/** A volume can be in use although no guest lists it as a disk: it is a snippet, or an operation is still creating it. */
async function whyNeeded(
  { tree }: Node,
  guests: readonly GuestFile[],
  { path, vmid, volume }: { readonly path: string; readonly vmid: number | null; readonly volume: string },
): Promise<string | null> {
  const reader = guests.find(({ conf }) => conf.options.get('cicustom')?.split(/[,=]/).includes(volume) === true);
  if (reader !== undefined) return `guest ${reader.vmid} uses it`;
  const lock = guests.find((guest) => guest.vmid === vmid)?.conf.options.get('lock');
  if (lock !== undefined) return `guest ${vmid} is locked (${lock})`;
  const unfinished = [...(await allPublished(tree)).values()].flatMap((one) => one.unfinished ?? []);
  return unfinished.some((one) => one.path === path) ? 'another command is still creating the volume' : null;
}

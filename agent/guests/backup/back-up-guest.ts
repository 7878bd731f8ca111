/** Backs a guest of this node up into one file (vzdump), in the form that Proxmox VE writes and reads. */
import { basename, join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { archiveEnding, backupStem, readBackupName } from '../../core/guests/conf/backup-names.ts';
import { readRetention, type Retention } from '../../core/guests/conf/retention.ts';
import { aboutSize } from '../../core/guests/conf/sizes.ts';
import { folderOf, storageNotes } from '../../core/guests/conf/storage-conf.ts';
import { deleteTemporary, pruneBackups } from '../deletion/delete.ts';
import { whyUnreadable } from '../deletion/may-delete.ts';
import { flushDisk, openStorage } from '../disks/make-disk.ts';
import { whileLocked } from '../gate/edit-guest.ts';
import { throughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { storagesOf, type NamedGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import {
  ensureFolder,
  exists,
  factsOf,
  findFile,
  renameFile,
  writeStream,
  writeText,
} from '../storages/storage-files.ts';
import { Cancelled, Procedure, type Say, type Watcher } from '../../core/procedure.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { compressor, type Compression } from './compression.ts';
import { noteOfNumber } from './whose-backup.ts';
import { archiveContainer } from './archive-container.ts';
import { archiveVm } from './archive-vm.ts';
import type { ArchiveWork, BackupMode, BackupPhase } from './archive-work.ts';

export interface BackupRequest {
  readonly mode: BackupMode;
  /** The id of a storage for backups, or the absolute path of a folder. */
  readonly to: string;
  readonly compress: Compression;
  /** `keep-last=3,keep-daily=7`: older backups of this guest are removed afterwards. Null for what the storage says. */
  readonly prune: string | null;
  /** No pruning removes this backup. */
  readonly isProtected?: boolean;
  /** Patterns of a container's files that stay out. */
  readonly excludedPaths?: readonly string[];
  /** Written beside the backup. */
  readonly notes?: string | null;
  readonly by?: string | undefined;
}

export interface Backup {
  readonly path: string;
  /** Bytes. */
  readonly size: number;
  /** Paths of the older backups that were removed. */
  readonly removed: readonly string[];
}

/** The backup fails when it rejects. `target`: the path of the backup. */
export type BackupHook = (phase: BackupPhase, target: string) => Promise<void>;

/** Rejects with a sentence; no half file is left then, and a guest that ran runs. */
export function backUpGuest(
  ports: GuestPorts,
  named: NamedGuest,
  request: BackupRequest,
  watcher: Watcher,
  hook: BackupHook = () => Promise.resolve(),
): Promise<Backup> {
  const task = { operation: 'backup', title: `Back up ${nameOf(named)} to ${request.to}`, by: request.by } as const;
  return throughGate(ports, named, task, watcher, (guest, watched) => backUp(ports, guest, request, watched, hook));
}

async function backUp(
  ports: GuestPorts,
  guest: HeldGuest,
  request: BackupRequest,
  watcher: Watcher,
  hook: BackupHook,
): Promise<Backup> {
  const { clock, tree } = ports;
  const { kind, vmid } = guest;
  const procedure = new Procedure(
    [
      { id: 'check', title: 'Check the backup storage', command: null },
      { id: 'archive', title: `Write the backup of ${nameOf(guest)}`, command: `vzdump ${vmid}` },
      { id: 'prune', title: 'Remove older backups', command: null },
    ],
    watcher,
  );
  const { folder, retention } = await procedure.step('check', (say) => placeOf(ports, request, say));
  await noteOfNumber(ports, vmid, { kind: 'backed-up' });
  const stem = join(folder, backupStem(kind, vmid, clock.now()));
  const path = `${stem}${archiveEnding(kind, request.compress)}`;
  const partial = `${stem}.dat`;
  const own = `${stem}.tmp`;
  const reach = (phase: BackupPhase): Promise<void> => hook(phase, path);
  const archive = async (locked: HeldGuest, say: Say): Promise<void> => {
    if (await exists(path)) throw new Error(`${path} already exists`);
    // The lock of the guest keeps other backups from writing temporary files, so these are of a backup that was killed.
    await deleteTemporary(folder, guest);
    await ensureFolder(own, 0o711);
    try {
      await reach('backup-start');
      const work: ArchiveWork = {
        ports,
        guest: { ...locked, text: guest.text, conf: guest.conf },
        say,
        reach,
        mode: request.mode,
        folder: own,
        signal: watcher.signal,
        excludedPaths: request.excludedPaths ?? [],
        firewall: await readOrNull(tree, `firewall/${vmid}.fw`),
        store: (data) => store(data, partial, request.compress, watcher.signal),
      };
      await (kind === 'vm' ? archiveVm(work) : archiveContainer(work));
      if (request.isProtected === true) await writeText(`${path}.protected`, '');
      if (request.notes !== null && request.notes !== undefined) await writeText(`${path}.notes`, request.notes);
      await flushDisk({ path: partial });
      await renameFile(partial, path);
      // Older backups are pruned next, so a power cut must not lose this one.
      await flushDisk({ path });
      say(`archive '${path}' has ${aboutSize((await factsOf(path)).size)}`);
    } catch (error) {
      await reach('backup-abort').catch(() => undefined);
      throw error;
    } finally {
      await deleteTemporary(folder, guest);
    }
  };
  await procedure.step('archive', (say) =>
    whileLocked(ports, guest, { lock: 'backup', work: (locked) => archive(locked, say) }),
  );
  // The hook script may have a command for this guest at "backup-end".
  await guest.endTurn();
  const { size } = await factsOf(path);
  const made = readBackupName(basename(path));
  const removed = await procedure.step('prune', (say) =>
    made === null ? [] : pruneBackups(ports, guest, { folder, made, retention }, say),
  );
  await reach('backup-end');
  return { path, size, removed };
}

async function placeOf(
  { node, tree }: GuestPorts,
  { prune: wanted, to }: BackupRequest,
  say: Say,
): Promise<{ readonly folder: string; readonly retention: Retention }> {
  const read = (text: string): Retention => {
    const retention = readRetention(text);
    if (!retention.ok) throw new Error(retention.error);
    return retention.value;
  };
  if (to.startsWith('/')) {
    if ((await findFile(to))?.kind !== 'folder') throw new Error(`dumpdir '${to}' does not exist`);
    return { folder: to, retention: wanted === null ? null : read(wanted) };
  }
  const storages = await storagesOf(tree);
  const storage = await openStorage(storages, to, node, 'backup');
  for (const sentence of storageNotes([storage])) say(sentence);
  const folder = folderOf(storage, 'backup');
  await ensureFolder(folder);
  const rules = wanted ?? storage.pruneBackups;
  const retention = rules === null ? null : read(rules);
  return { folder, retention: whyUnreadable(null, storages) === null ? retention : null };
}

async function store(
  archive: AsyncIterable<Buffer>,
  path: string,
  compress: Compression,
  signal: AbortSignal,
): Promise<void> {
  const through = compressor(compress);
  const source = Readable.from(archive, { objectMode: false, highWaterMark: 1024 * 1024 });
  try {
    // The writer gets each error from the last stream.
    await writeStream(path, through === null ? source : pipeline(source, through, () => undefined), signal);
  } catch (error) {
    throw signal.aborted ? new Cancelled() : error;
  }
}

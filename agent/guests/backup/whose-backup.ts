/**
 * Tells a guest's own backups from those of other guests with its number. The name of a backup has only the number and a time. So the
 * tree records when the number went to another guest, and each archive holds the file of its guest. Backups of earlier releases, of
 * Proxmox VE and of another cluster are known by that file alone.
 */
import { join } from 'node:path';
import * as z from 'zod/mini';
import type { TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, namesIn, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import type { Clock } from '../../core/procedure.ts';
import { readArchivedConf } from '../../core/guests/conf/archived-conf.ts';
import type { BackupName } from '../../core/guests/conf/backup-names.ts';
import { readGuest, type GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { readProperties } from '../../core/guests/conf/properties.ts';
import { readFromArchive } from '../container/root-archive.ts';
import { findFile } from '../storages/storage-files.ts';
import { decompressed } from './compression.ts';
import { openVma } from './read-vma.ts';

/** Raised when an older agent would misread the file. */
const FORMAT = 1;
const period = z.object({
  /** Milliseconds since 1970. A period ends where the next one begins. */
  sinceMs: z.number(),
  /** Counts the guests that have had the number. */
  guest: z.number(),
  /** The guest came with a joining node at this time. */
  isImport: z.optional(z.boolean()),
});
const record = z.object({ format: z.literal(FORMAT), periods: z.array(period) });
export type Period = z.infer<typeof period>;

/** The guest that had the number before the record began. */
const FIRST_GUEST = 0;
/** Stands for the guests of all periods that were dropped. */
const FORGOTTEN = -1;
const MAX_PERIODS = 20;
const DAY_MS = 24 * 3_600_000;

const NUMBERS = `${FOLDER}/numbers`;
export const recordOfNumber = (vmid: number): string => `${NUMBERS}/${vmid}.json`;

export type NumberEvent =
  | { readonly kind: 'made' | 'destroyed' | 'backed-up' | 'imported' }
  /** From a backup with this number and time. */
  | { readonly kind: 'restored'; readonly backupMs: number };

const periodAt = (periods: readonly Period[], atMs: number): Period | undefined =>
  periods.findLast(({ sinceMs }) => sinceMs <= atMs);
const guestAt = (periods: readonly Period[], atMs: number): number => periodAt(periods, atMs)?.guest ?? FIRST_GUEST;

/** Pure. */
export function withEvent(periods: readonly Period[], event: NumberEvent, nowMs: number): readonly Period[] {
  // The name of a backup has whole seconds. One that began in this second is of the guest that lived in it.
  const sinceMs = (event.kind === 'destroyed' ? Math.ceil : Math.floor)(nowMs / 1000) * 1000;
  if (event.kind === 'backed-up') return periods.length > 0 ? periods : [{ sinceMs, guest: FIRST_GUEST }];
  const former = event.kind === 'restored' ? guestAt(periods, event.backupMs) : FORGOTTEN;
  const guest = former === FORGOTTEN ? Math.max(FIRST_GUEST, ...periods.map((one) => one.guest)) + 1 : former;
  const next = event.kind === 'imported' ? { guest: guestAt(periods, Infinity), isImport: true } : { guest };
  // A clock that is far behind must not give the new guest the time of the earlier ones.
  const earliest = (periods.at(-1)?.sinceMs ?? 0) - 1000;
  const all = [...periods, { sinceMs: Math.max(sinceMs, earliest), ...next }];
  return all.length > MAX_PERIODS ? [{ sinceMs: 0, guest: FORGOTTEN }, ...all.slice(1 - MAX_PERIODS)] : all;
}

async function periodsOf(tree: TreeAccess, vmid: number): Promise<readonly Period[]> {
  const text = await readOrNull(tree, recordOfNumber(vmid));
  try {
    return record.parse(JSON.parse(text ?? '')).periods;
  } catch {
    return [];
  }
}

interface Ports {
  readonly tree: TreeAccess;
  readonly clock: Pick<Clock, 'now'>;
}

/** Call it while the number is held, so that nobody else writes its record. */
export async function noteOfNumber({ clock, tree }: Ports, vmid: number, event: NumberEvent): Promise<void> {
  const before = await periodsOf(tree, vmid);
  const periods = withEvent(before, event, clock.now());
  if (periods === before) return;
  await makeFoldersAbove(tree, recordOfNumber(vmid));
  await tree.write(recordOfNumber(vmid), toBase64(`${JSON.stringify({ format: FORMAT, periods })}\n`));
}

export const numbersEverUsed = async (tree: TreeAccess): Promise<number[]> =>
  (await namesIn(tree, NUMBERS)).map((name) => Number.parseInt(name, 10)).filter(Number.isInteger);

export interface SeenBackup extends Pick<BackupName, 'atMs'> {
  /** When its file was last written, by the clock of the storage. */
  readonly writtenMs: number;
  /** The guest's file in it; null when that cannot be read. */
  readonly conf: GuestConf | null;
}

const idOf = ({ options }: GuestConf): string | undefined =>
  readProperties(options.get('smbios1') ?? '', 'uuid')
    .get('uuid')
    ?.toLowerCase();

const macsOf = ({ options }: GuestConf): string[] =>
  [...options].flatMap(([slot, value]) =>
    /^net[0-9]+$/.test(slot) ? (/[0-9A-F]{2}(?::[0-9A-F]{2}){5}/.exec(value.toUpperCase())?.[0] ?? []) : [],
  );

/** Compares by the best mark that both files have. */
function compared(own: GuestConf, other: GuestConf): { by: 'id' | 'MAC address' | 'name'; isSame: boolean } {
  if (idOf(own) !== undefined && idOf(other) !== undefined) return { by: 'id', isSame: idOf(own) === idOf(other) };
  const ours = macsOf(own);
  const theirs = macsOf(other);
  if (ours.length > 0 && theirs.length > 0)
    return { by: 'MAC address', isSame: ours.some((mac) => theirs.includes(mac)) };
  const nameIn = ({ options }: GuestConf): string | undefined => options.get('name') ?? options.get('hostname');
  return { by: 'name', isSame: nameIn(own) === nameIn(other) };
}

/** Why the backup does not count as one of the guest with the file `conf`; null when it does. Pure. */
export function whyNotOwn(
  { conf, nowMs, periods }: { readonly conf: GuestConf; readonly periods: readonly Period[]; readonly nowMs: number },
  backup: SeenBackup,
): string | null {
  const { guest, sinceMs } = periods.at(-1) ?? { guest: FIRST_GUEST, sinceMs: 0 };
  const marks = backup.conf === null ? null : compared(conf, backup.conf);
  // A record that begins far in the future was written by a wrong clock, and would keep every backup until then.
  const isTimed = sinceMs <= nowMs + DAY_MS;
  const isRecorded = isTimed && periodAt(periods, backup.atMs) !== undefined;
  // The name has the local time of a node, whose time zone may have changed.
  const times = marks?.by === 'id' && marks.isSame ? [backup.atMs, backup.writtenMs] : [backup.atMs];
  if (isTimed && !times.some((atMs) => guestAt(periods, atMs) === guest))
    return 'the backup belongs to an earlier guest that had the same VMID';
  if (periods.some((one) => one.isImport === true && backup.atMs < one.sinceMs))
    return 'the backup was made before the guest joined this cluster, whose retention settings do not apply to it';
  if (marks === null)
    return isRecorded ? null : 'the archive cannot be read, so the guest that it belongs to is unknown';
  // People rename their guests.
  return marks.isSame || (marks.by === 'name' && isRecorded)
    ? null
    : `the guest in the archive has a different ${marks.by}`;
}

/** Both kinds of archive begin with the guest's file (pve-container, PVE/VZDump/LXC.pm), so little of them is read. */
async function confIn(path: string, kind: BackupName['kind']): Promise<GuestConf | null> {
  const source = await decompressed(path);
  try {
    const text =
      kind === 'vm'
        ? ((await openVma(source as AsyncIterable<Buffer>)).files.get('qemu-server.conf') ?? null)
        : await readFromArchive(source, './etc/vzdump/pct.conf');
    return text === null ? null : readGuest(readArchivedConf(text).text);
  } finally {
    source.destroy();
  }
}

/** Returns those of the backups in the folder that are not the guest's own, each with the reason. */
export async function backupsOfOthers(
  { clock, tree }: Ports,
  { conf, vmid }: Pick<GuestFile, 'conf' | 'vmid'>,
  folder: string,
  backups: readonly BackupName[],
): Promise<ReadonlyMap<BackupName, string>> {
  const own = { conf, periods: await periodsOf(tree, vmid), nowMs: clock.now() };
  const found = new Map<BackupName, string>();
  for (const backup of backups) {
    const path = join(folder, backup.name);
    const writtenMs = Number((await findFile(path))?.written ?? 0) * 1000;
    const why = whyNotOwn(own, { ...backup, writtenMs, conf: await confIn(path, backup.kind).catch(() => null) });
    if (why !== null) found.set(backup, why);
  }
  return found;
}

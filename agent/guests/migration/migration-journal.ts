/**
 * Keeps the journals of this node, one file for each guest that it sends or receives: /var/lib/ringmaster/moves/100.json. A
 * journal says what was begun, so that the migration can be finished after any interruption.
 */
import * as z from 'zod/mini';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createHash } from 'node:crypto';
import { putDamagedAside, putNewerAside, readFileOrNull, replaceFile, syncDirectory } from '../../os/durable-file.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { tryLock, type Unlock } from '../gate/process-lock.ts';

/** Raised when an older agent would misread a journal. */
const FORMAT = 1;

const journal = z.object({
  format: z.literal(FORMAT),
  /** The fields of MigrationJournal (migration-steps.ts). */
  id: z.string(),
  role: z.enum(['source', 'target']),
  partner: z.string(),
  isLive: z.boolean(),
  runs: z.boolean(),
  isWhole: z.boolean(),
  isDeciding: z.boolean(),
  vmid: z.number(),
  kind: z.enum(['vm', 'container']),
  /** The boot id of the machine when the journal was written. */
  boot: z.string(),
  /** Paths on this node that are deleted when the guest is elsewhere. */
  disks: z.array(z.string()),
  /** Volumes of the guest's file that have another name at the target. */
  renamed: z.record(z.string(), z.string()),
  /** When the target stopped answering, in milliseconds since 1970; null while it answers. */
  silentSinceMs: z.nullable(z.number()),
  /** The same by the monotonic clock of that boot, which nobody sets. Release 4ab355c8 knows only `silentSinceMs`. */
  silence: z.optional(z.object({ boot: z.string(), sinceMs: z.number() })),
  /** The last error, so that the same error is logged once. */
  trouble: z.nullable(z.string()),
});

export type StoredMigration = z.infer<typeof journal>;

export const newJournal = (
  begun: Pick<
    StoredMigration,
    'boot' | 'disks' | 'id' | 'isLive' | 'kind' | 'partner' | 'renamed' | 'role' | 'runs' | 'vmid'
  >,
): StoredMigration => ({
  format: FORMAT,
  isWhole: false,
  isDeciding: false,
  silentSinceMs: null,
  trouble: null,
  ...begun,
});

const fileOf = (journals: string, vmid: number): string => join(journals, `${vmid}.json`);

/** Returns null when there is no journal. A damaged file is renamed, and its disks stay. */
export function readJournal(
  { journals, log }: Pick<GuestPorts, 'journals' | 'log'>,
  vmid: number,
): StoredMigration | null {
  const file = fileOf(journals, vmid);
  const text = readFileOrNull(file)?.toString('utf8');
  if (text === undefined) return null;
  const found = parsed(text);
  const read = journal.safeParse(found);
  if (read.success) return read.data;
  const format = z.object({ format: z.number() }).safeParse(found).data?.format ?? FORMAT;
  const aside = format > FORMAT ? putNewerAside(file, format, FORMAT) : putDamagedAside(file);
  log('error', `migration journal: ${aside} Disks of guest ${vmid} may be left on this node.`);
  return null;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** Returns when it is on stable storage. */
export const writeJournal = ({ journals }: Pick<GuestPorts, 'journals'>, migration: StoredMigration): void =>
  replaceFile(fileOf(journals, migration.vmid), `${JSON.stringify(migration)}\n`, 0o600);

export function forgetJournal({ journals }: Pick<GuestPorts, 'journals'>, vmid: number): void {
  rmSync(fileOf(journals, vmid), { force: true });
  syncDirectory(journals);
}

/**
 * The guests that are being migrated from or to this node. The service leaves them alone. Read this after the list of running
 * guests, because a journal is written before its guest arrives.
 */
export function migratingGuests({ journals }: Pick<GuestPorts, 'journals'>): ReadonlySet<number> {
  const names = existsSync(journals) ? readdirSync(journals) : [];
  return new Set(names.flatMap((name) => (/^[1-9][0-9]*\.json$/.test(name) ? [Number.parseInt(name, 10)] : [])));
}

/**
 * Lets only one process of this node work on the migration of a guest: the one that leads it, or the node's service.
 * Resolves to a function that releases the lock, or to null while another process has it.
 */
export function lockMigration(journals: string, vmid: number): Promise<Unlock | null> {
  // Lab nodes without root share one space of names, so the name has a short digest of the folder.
  const place = createHash('sha256').update(journals).digest('hex').slice(0, 16);
  return tryLock(`move-${place}-${vmid}`);
}

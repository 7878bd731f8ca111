/**
 * This node's record of corosync.conf: the files with which it was in a quorate ring, and the newer file that it does not
 * use. Kept outside /etc/corosync, so that it survives when somebody empties that folder.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import pLimit from 'p-limit';
import { ENGINES } from '../core/conf/engines.ts';
import { remembered } from '../core/conf/index.ts';
import type { NodeLayout } from '../os/layout.ts';
import { putDamagedAside, putNewerAside, readFileOrNull, replaceFile, replaceFileLater } from '../os/durable-file.ts';
import { steadyDeadline } from '../core/stored-deadline.ts';
import { repairedConfStore } from './repaired-conf.ts';

const proven = z.object({
  text: z.string(),
  /** The engine that ran with it: the other engine may need other settings. */
  engine: z.enum(ENGINES),
  /**
   * All of its settings were in effect. A file that a running engine has loaded may have some that wait for the next start, and
   * fail then.
   */
  started: z.boolean(),
});

const refused = z.object({
  text: z.string(),
  version: z.nullable(z.number()),
  reason: z.string(),
  /** The line of the fault, where it has one. */
  line: z.nullable(z.number()),
  /**
   * `cannot-start`: a check says that an engine could not run with it. `ended`: the engine started with it and ended each
   * time. `alone`: it ran and met no other node. `no-quorum`: it met others, and they had no quorum.
   */
  kind: z.enum(['cannot-start', 'ended', 'alone', 'no-quorum']),
  /** Milliseconds since 1970. */
  sinceMs: z.number(),
  /** The cluster had confirmed the file, so the next ring with quorum tries it once more. */
  again: z.optional(z.boolean()),
  /** When that is due. */
  steady: z.optional(steadyDeadline),
});

/** Number of the stored format: raised when an older agent would misread the record. The first release wrote none. */
const FORMAT = 1;

const record = z.object({
  /** The newest first. */
  proven: z.array(proven),
  refused: z.nullable(refused),
  /** The text of the last start, and the number of starts since the engine was last seen running. */
  starts: z.nullable(z.object({ text: z.string(), count: z.number() })),
});

export type ProvenConf = z.infer<typeof proven>;
export type RefusedConf = z.infer<typeof refused>;
export type ConfRecord = z.infer<typeof record>;

/** A corosync.conf may hold the cluster's key. */
const MODE = 0o600;

const NOTHING: ConfRecord = { proven: [], refused: null, starts: null };

const recordFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'last-good-conf.json');

const stored = z.object({ format: z.optional(z.number()) });

/** Returns the record. Returns only the number of its format when a newer agent wrote it. */
const recordIn = remembered((text): ConfRecord | number => {
  const document: unknown = JSON.parse(text);
  const { format = FORMAT } = stored.parse(document);
  return format > FORMAT ? format : record.parse(document);
});

export function readConfRecord(layout: Pick<NodeLayout, 'home'>): ConfRecord {
  const file = recordFile(layout);
  let text: string | undefined;
  try {
    text = readFileOrNull(file)?.toString('utf8');
    const found = text === undefined ? NOTHING : recordIn(text);
    if (typeof found !== 'number') return found;
    // The next record would take its place.
    process.stderr.write(`${putNewerAside(file, found, FORMAT)}\n`);
    return NOTHING;
  } catch {
    if (text !== undefined) process.stderr.write(`${putDamagedAside(file)}\n`);
    return NOTHING;
  }
}

export function writeConfRecord(layout: Pick<NodeLayout, 'home'>, next: ConfRecord): void {
  replaceFile(recordFile(layout), textOf(next), MODE);
}

const textOf = (one: ConfRecord): string => `${JSON.stringify({ format: FORMAT, ...one })}\n`;

/** The record for a running daemon. */
export interface StoredRecord {
  read(): ConfRecord;
  /** Changes happen one after the other. Resolves when the record is on disk. */
  change(next: (record: ConfRecord) => ConfRecord): Promise<void>;
}

export function storedRecord(layout: Pick<NodeLayout, 'home'>): StoredRecord {
  const read = (): ConfRecord => readConfRecord(layout);
  const inTurn = pLimit(1);
  return {
    read,
    change: (next) =>
      inTurn(async () => {
        const present = read();
        const wanted = next(present);
        if (wanted !== present) await replaceFileLater(recordFile(layout), textOf(wanted), MODE);
      }),
  };
}

/** Called when the node leaves its cluster. */
export function forgetConfRecord(layout: Pick<NodeLayout, 'home'>): void {
  rmSync(recordFile(layout), { force: true });
  repairedConfStore(layout).remove();
}

/** Stores the cluster shutdowns that this app follows: shutdowns.json in the settings directory. The nodes do not need it. */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Inferred } from '../../../../agent/core/inferred.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { readFileOrNull } from '../../../../agent/os/durable-file.ts';
import { isOfDemo } from '../../fleet/demo-runs.ts';
import { savedAddress, writeSettings } from '../../settings.ts';

const FILE = 'shutdowns.json';
const VERSION = 1;

const record = z.object({
  id: z.string(),
  cluster: z.string(),
  /** The directory of the job on each node. */
  directory: z.string().startsWith('/'),
  sinceMs: z.number(),
  nodes: z
    .array(
      z.object({
        name: z.string(),
        nodeId: z.number(),
        hostId: z.string(),
        /** A command has other IDs for its hosts than the app. */
        host: savedAddress,
        nics: z.array(z.object({ address: z.ipv4(), mac: z.string() })).readonly(),
      }),
    )
    .readonly(),
  /** The administrator has asked for the start. `sent`: the nodes to which this computer could send a packet. */
  start: z.object({ sent: z.array(z.string()).readonly() }).optional(),
  /** The administrator no longer waits for the missing nodes, so the app reports faults again. */
  isGivenUp: z.literal(true).optional(),
  end: z.object({ phase: z.enum(['started', 'undone']), failures: z.array(z.string()).readonly() }).optional(),
});
const file = z.object({ version: z.literal(VERSION), shutdowns: z.array(record) });

export type ShutdownRecord = Inferred<typeof record>;

const isDemo = ({ nodes }: ShutdownRecord): boolean => nodes.some(({ hostId }) => isOfDemo(hostId));

export class ShutdownRecords {
  readonly #directory: string;
  readonly #warn: (message: string) => void;
  #stored: readonly ShutdownRecord[] = [];
  #ofDemo: readonly ShutdownRecord[] = [];

  constructor(directory: string, warn: (message: string) => void) {
    this.#directory = directory;
    this.#warn = warn;
    this.reload();
  }

  get all(): ShutdownRecord[] {
    return [...this.#stored, ...this.#ofDemo];
  }

  /** The command line and the app may share the file. */
  reload(): void {
    const path = join(this.#directory, FILE);
    try {
      const text = readFileOrNull(path)?.toString('utf8');
      this.#stored = text === undefined ? [] : file.parse(JSON.parse(text)).shutdowns;
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof z.ZodError)) return;
      const aside = `${path}.unreadable-${Date.now()}`;
      try {
        renameSync(path, aside);
        this.#warn(`${path} is damaged, or from a newer version. It is kept as ${aside}. The nodes do not need it.`);
      } catch (failure) {
        this.#warn(`${path} cannot be read: ${messageOf(failure)}`);
      }
    }
  }

  /** Throws a sentence, and then nothing has changed. */
  replace(known: ShutdownRecord, next: ShutdownRecord | null): void {
    const change = (records: readonly ShutdownRecord[]): ShutdownRecord[] => [
      ...records.filter(({ id }) => id !== known.id),
      ...(next === null ? [] : [next]),
    ];
    if (isDemo(known)) {
      this.#ofDemo = change(this.#ofDemo);
      return;
    }
    writeSettings(this.#directory, FILE, () => {
      this.reload();
      return { version: VERSION, shutdowns: change(this.#stored) };
    });
    this.reload();
  }
}

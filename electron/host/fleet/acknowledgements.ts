/**
 * Stores the past events that the administrator has acknowledged, such as fencings: acknowledged.json in the settings directory.
 * Acknowledging must work without quorum and in read-only mode, so it does not depend on the cluster. An older release leaves this file alone.
 */
import { join } from 'node:path';
import * as z from 'zod';
import { RECENT_MS, type Acknowledgement } from '../../../agent/core/health/past-events.ts';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { readFileOrNull } from '../../../agent/os/durable-file.ts';
import { writeSettings } from '../settings.ts';
import { isOfDemo } from './demo-runs.ts';

const FILE = 'acknowledged.json';
const VERSION = 1;

/** `savedMs` is by this computer's clock, which may differ from that of the nodes. */
const record = z.object({
  clusterId: z.string(),
  fault: z.string(),
  node: z.string(),
  atMs: z.number(),
  untilMs: z.number().exactOptional(),
  savedMs: z.number(),
});
const file = z.object({ version: z.literal(VERSION), events: z.array(record) });

type SavedEvent = Inferred<typeof record>;

export class Acknowledgements {
  readonly #directory: string;
  readonly #warn: (message: string) => void;
  #events: readonly SavedEvent[];

  constructor(directory: string, warn: (message: string) => void) {
    this.#directory = directory;
    this.#warn = warn;
    this.#events = this.#load();
  }

  of(clusterId: string): Acknowledgement[] {
    return this.#events.filter((event) => event.clusterId === clusterId);
  }

  /** Keeps those that another running app has saved. Throws a sentence, and then nothing has changed. */
  add(clusterId: string, events: readonly Acknowledgement[], nowMs = Date.now()): void {
    const added = events.map((event) => ({ clusterId, ...event, savedMs: nowMs }));
    const isNeeded = ({ savedMs }: SavedEvent): boolean => nowMs - savedMs < 2 * RECENT_MS;
    const contents = () => ({ version: VERSION, events: [...this.#load().filter(isNeeded), ...added] });
    if (!isOfDemo(clusterId)) writeSettings(this.#directory, FILE, contents);
    this.#events = [...this.#events, ...added];
  }

  /** Losing the file only brings some warnings back, so the next acknowledgement replaces a damaged one. */
  #load(): readonly SavedEvent[] {
    const path = join(this.#directory, FILE);
    try {
      const text = readFileOrNull(path)?.toString('utf8');
      return text === undefined ? [] : file.parse(JSON.parse(text)).events;
    } catch {
      this.#warn(`${path} cannot be read, so warnings that were acknowledged may be shown again.`);
      return [];
    }
  }
}

/**
 * Stores the past events that the administrator has acknowledged, such as fencings: acknowledged.json in the settings directory.
 * Acknowledging must work without quorum and in read-only mode, so it does not depend on the cluster. An older release leaves this file alone.
 */
import * as z from 'zod';
import { RECENT_MS, type Acknowledgement } from '../../../agent/core/health/past-events.ts';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { decodeJson } from '../stores/formats.ts';
import { examineStore, readStore, updateStore, type Store } from '../stores/store.ts';
import { isOfDemo } from './demo-runs.ts';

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

export const ACKNOWLEDGED: Store<z.infer<typeof file>> = {
  name: 'acknowledged.json',
  loss: 'Warnings that you have acknowledged may be shown again.',
  decode: decodeJson(file, VERSION),
};

type SavedEvent = Inferred<typeof record>;

export class Acknowledgements {
  readonly #directory: string;
  #events: readonly SavedEvent[];

  constructor(directory: string) {
    this.#directory = directory;
    this.#events = readStore(directory, ACKNOWLEDGED).value?.events ?? [];
  }

  /** Takes what another process has saved since. A damaged file changes nothing. */
  reload(): void {
    const { fault, value } = examineStore(this.#directory, ACKNOWLEDGED);
    if (fault === null) this.#events = value?.events ?? [];
  }

  of(clusterId: string): Acknowledgement[] {
    return this.#events.filter((event) => event.clusterId === clusterId);
  }

  /** Keeps those that another running app has saved. Throws a sentence, and then nothing has changed. */
  add(clusterId: string, events: readonly Acknowledgement[], nowMs = Date.now()): void {
    const added = events.map((event) => ({ clusterId, ...event, savedMs: nowMs }));
    const isNeeded = ({ savedMs }: SavedEvent): boolean => nowMs - savedMs < 2 * RECENT_MS;
    if (!isOfDemo(clusterId))
      updateStore(this.#directory, ACKNOWLEDGED, ({ value }) => ({
        version: VERSION,
        events: [...(value?.events ?? []).filter(isNeeded), ...added],
      }));
    this.#events = [...this.#events, ...added];
  }
}

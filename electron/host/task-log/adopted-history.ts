/**
 * The record of applies on adopted clusters, kept by this app: their nodes have no tree to keep it in. One file, one
 * JSON document a line, for each beginning and each end. A line that cannot be read, or only by a newer app, is passed over.
 */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { storedCause } from '../../../agent/core/conf/rollback-cause.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { EndedApply } from '../api.ts';
import { trialBaseline } from '../../../agent/core/health/observation/trial-state.ts';
import { saveLine } from '../saving.ts';
import { checkLines, parseJson } from '../stores/formats.ts';
import type { Store } from '../stores/store.ts';

const trial = z.object({
  id: z.string(),
  author: z.string(),
  leader: z.string(),
  startedMs: z.number(),
  fromVersion: z.number(),
  version: z.number(),
  method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
  changes: z.array(z.string()).readonly(),
  before: z.string(),
  after: z.string(),
});
const end = trial.extend({
  endedMs: z.number(),
  outcome: z.enum(['confirmed', 'reverted', 'refused']),
  reason: z.string(),
  cause: storedCause,
  by: z.string(),
});
/** Number of the stored format: raised when an older app would misread a line. The first release wrote none. */
const format = z.literal(1).optional();
const nodeVersion = z.object({ address: z.string(), version: z.number() });
const line = z.union([
  z.object({ format, cluster: z.string(), ended: end }),
  z.object({
    format,
    cluster: z.string(),
    begun: trial.extend({ confirmWithinMs: z.number(), baseline: z.optional(trialBaseline) }),
  }),
  // The id of an apply whose rollback was seen to be complete.
  z.object({ format, cluster: z.string(), verified: z.string() }),
  // A node may report this after the end of the apply has been recorded.
  z.object({ format, cluster: z.string(), incomplete: z.object({ id: z.string(), reason: z.string() }) }),
  // The config_version with which nodes were last seen.
  z.object({ format, cluster: z.string(), nodeVersions: z.array(nodeVersion) }),
]);

type Line = z.infer<typeof line>;
/** An apply as it was when the nodes were armed: the nodes keep no text of it once it is over. */
export type BegunApply = Extract<Line, { begun: unknown }>['begun'];

const ofNewerApp = z.object({ format: z.number().gt(1) });

export const APPLIES: Store<never> = {
  name: 'adopted-applies.jsonl',
  loss: 'Some changes of corosync.conf are missing from the history.',
  staysDamaged: true,
  decode: checkLines((text) => line.or(ofNewerApp).safeParse(parseJson(text)).success),
};

const MAX_ENTRIES = 50;

export class AdoptedHistory {
  readonly #file: string | null;
  readonly #warn: (message: string) => void;
  #size = -1;
  #lines: Line[] = [];
  /** Lines that could not be written yet. */
  #unsaved: Line[] = [];

  /** `warn` gets a sentence when an end cannot be written. Without a directory, all lines stay in memory. */
  constructor(directory: string | null, warn: (message: string) => void) {
    this.#file = directory === null ? null : join(directory, APPLIES.name);
    this.#warn = warn;
  }

  /**
   * Records the beginning before the first node is changed, so that an app that ends now knows of the apply when it is back.
   * Throws a sentence.
   */
  begin(cluster: string, begun: BegunApply): void {
    const entry: Line = { format: 1, cluster, begun };
    if (this.#file === null) this.#unsaved.push(entry);
    else saveLine(this.#file, JSON.stringify(entry));
  }

  /** Begun here, with no end that this app has seen. */
  open(): { readonly cluster: string; readonly begun: BegunApply }[] {
    const ended = new Set(this.#read().flatMap((one) => ('ended' in one ? [one.ended.id] : [])));
    return this.#read().flatMap((one) => ('begun' in one && !ended.has(one.begun.id) ? [one] : []));
  }

  /** The last apply that was begun on this cluster, unless it was kept or its rollback was seen to be complete. */
  unverified(cluster: string): { readonly begun: BegunApply; readonly ended: EndedApply | null } | null {
    const lines = this.#read().filter((entry) => entry.cluster === cluster);
    const begun = lines.flatMap((entry) => ('begun' in entry ? entry.begun : [])).at(-1);
    if (begun === undefined || lines.some((entry) => 'verified' in entry && entry.verified === begun.id)) return null;
    const ended = this.of(cluster).find(({ id }) => id === begun.id) ?? null;
    return ended?.outcome === 'confirmed' ? null : { begun, ended };
  }

  markVerified(cluster: string, id: string): void {
    if (this.unverified(cluster)?.begun.id === id) this.#append({ format: 1, cluster, verified: id });
  }

  /** Records that the rollback of this apply did not restore a node. The first reason counts. */
  markIncomplete(cluster: string, id: string, reason: string): void {
    const ended = this.of(cluster).find((apply) => apply.id === id);
    if (ended?.outcome === 'reverted' && ended.incomplete === undefined)
      this.#append({ format: 1, cluster, incomplete: { id, reason } });
  }

  /** The last known config_version of each node, by its first address: two clusters may have the same name. */
  nodeVersions(cluster: string): ReadonlyMap<string, number> {
    const all = this.#read().flatMap((entry) =>
      'nodeVersions' in entry && entry.cluster === cluster ? entry.nodeVersions : [],
    );
    return new Map(all.map(({ address, version }) => [address, version]));
  }

  recordNodeVersions(cluster: string, nodeVersions: z.infer<typeof nodeVersion>[]): void {
    this.#append({ format: 1, cluster, nodeVersions });
  }

  /** The applies of one cluster, by its name; the newest first. */
  of(cluster: string): EndedApply[] {
    return listEnded(this.#read().filter((entry) => entry.cluster === cluster))
      .sort((a, b) => a.endedMs - b.endedMs)
      .slice(-MAX_ENTRIES)
      .reverse();
  }

  /** The applies of all clusters. */
  all(): EndedApply[] {
    return listEnded(this.#read());
  }

  /** Only the first end of an apply counts: a confirmation after a node has rolled back is too late. */
  add(cluster: string, ended: EndedApply): void {
    if (this.of(cluster).some(({ id }) => id === ended.id)) return;
    this.#append({ format: 1, cluster, ended });
  }

  #append(entry: Line): void {
    this.#unsaved.push(entry);
    try {
      while (this.#file !== null && this.#unsaved[0] !== undefined) {
        saveLine(this.#file, JSON.stringify(this.#unsaved[0]));
        this.#unsaved.shift();
      }
    } catch (error) {
      // The nodes have carried out the change already, so only warn. The next end tries to write this line again.
      this.#warn(messageOf(error));
    }
  }

  /** Another running app may have added lines. */
  #read(): Line[] {
    if (this.#file === null) return [...this.#unsaved];
    const size = statSync(this.#file, { throwIfNoEntry: false })?.size ?? 0;
    if (size !== this.#size) this.#lines = readLines(this.#file);
    this.#size = size;
    return [...this.#lines, ...this.#unsaved];
  }
}

function listEnded(lines: readonly Line[]): EndedApply[] {
  const marks = lines.flatMap((entry) => ('incomplete' in entry ? entry.incomplete : []));
  return lines.flatMap((entry) => {
    if (!('ended' in entry)) return [];
    const mark = marks.find(({ id }) => id === entry.ended.id);
    return mark === undefined ? entry.ended : { ...entry.ended, incomplete: mark.reason };
  });
}

function readLines(file: string): Line[] {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return [];
  }
  return text.split('\n').flatMap((one) => {
    try {
      return line.parse(JSON.parse(one));
    } catch {
      return [];
    }
  });
}

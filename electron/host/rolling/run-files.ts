/**
 * Saves the progress of each rolling update or reboot that the app controls, as one file in the settings folder. The desktop app and
 * the browser app may use the same folder.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { replaceFile } from '../../../agent/os/durable-file.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { RUN_FORMAT, runSchema } from '../../../agent/core/rolling/stored.ts';
import { oneAtATime, saving } from '../saving.ts';
import { decodeJson } from '../stores/formats.ts';
import { listFolder, readStore, type Store } from '../stores/store.ts';

export interface LedRun {
  readonly run: Run;
  /** A cluster has no lasting id, so its name and the ids of its hosts stand for it. */
  readonly cluster: string;
  readonly hosts: readonly string[];
  /** This is the time at which an app last read the cluster for this run, in milliseconds since 1970. */
  readonly ledMs: number;
}

export type Owner = Pick<LedRun, 'cluster' | 'hosts'>;

/** A record that cannot be read whole, and whose run may be open. */
interface Unreadable {
  readonly file: string;
  /** Null when even that is lost. */
  readonly owner: Owner | null;
}

/** Every format has these fields, and an `outcome` once its run is over. */
const outline = z.object({
  cluster: z.string(),
  hosts: z.array(z.string()),
  run: z.optional(z.object({ outcome: z.optional(z.unknown()) })),
});

/** Null when the file is gone, or its run has ended. */
function unreadableIn(file: string): Unreadable | null {
  try {
    const { run, ...owner } = outline.parse(JSON.parse(readFileSync(file, 'utf8')));
    return run?.outcome ? null : { file, owner };
  } catch {
    return existsSync(file) ? { file, owner: null } : null;
  }
}

const stored = z.object({
  format: z.literal(RUN_FORMAT),
  run: runSchema,
  cluster: z.string(),
  hosts: z.array(z.string()),
  ledMs: z.number(),
});

export const RUN_FOLDER = 'rolling';

export const runStore = (name: string): Store<LedRun> => ({
  name,
  loss: 'A rolling update or reboot may be unfinished. A newer version of Ringmaster may have written the file.',
  staysDamaged: true,
  decode: decodeJson(stored),
});

export class RunFiles {
  readonly #directory: string;
  readonly #folder: string;
  readonly #unreadable = new Set<string>();
  #known = new Map<string, LedRun>();

  constructor(settingsDirectory: string) {
    this.#directory = settingsDirectory;
    this.#folder = join(settingsDirectory, RUN_FOLDER);
    this.reload();
  }

  /** The records as they were last read, the newest first. */
  get all(): LedRun[] {
    return [...this.#known.values()].sort((a, b) => b.run.startedMs - a.run.startedMs);
  }

  /** Reads these files again, because a person may have removed them. */
  unreadable(): Unreadable[] {
    return [...this.#unreadable].flatMap((id) => (this.read(id) === null && unreadableIn(this.#fileOf(id))) || []);
  }

  reload(): void {
    const { names } = listFolder(this.#directory, RUN_FOLDER);
    this.#known = new Map();
    for (const name of names) if (/^[0-9a-z-]+\.json$/.test(name)) this.read(name.slice(0, -'.json'.length));
  }

  /** Null when the file is gone, damaged or of a newer app. It then stays as it is. */
  read(id: string): LedRun | null {
    const file = this.#fileOf(id);
    this.#known.delete(id);
    this.#unreadable.delete(id);
    const { value } = readStore(this.#directory, runStore(join(RUN_FOLDER, `${id}.json`)));
    if (value !== null)
      this.#known.set(id, { cluster: value.cluster, hosts: value.hosts, ledMs: value.ledMs, run: value.run });
    else if (unreadableIn(file) !== null) this.#unreadable.add(id);
    return this.#known.get(id) ?? null;
  }

  /** Stores the record that `change` makes of the present one, unless that is null. Says whether it did. Throws a sentence. */
  change(id: string, change: (present: LedRun | null) => LedRun | null): boolean {
    const file = this.#fileOf(id);
    saving(file, () => mkdirSync(this.#folder, { recursive: true, mode: 0o700 }));
    return oneAtATime(file, () => {
      const next = change(this.read(id));
      if (next === null) return false;
      saving(file, () => replaceFile(file, `${JSON.stringify({ format: RUN_FORMAT, ...next })}\n`, 0o600));
      this.#known.set(id, next);
      return true;
    });
  }

  remove(id: string): void {
    rmSync(this.#fileOf(id), { force: true });
    this.#known.delete(id);
  }

  #fileOf(id: string): string {
    return join(this.#folder, `${id}.json`);
  }
}

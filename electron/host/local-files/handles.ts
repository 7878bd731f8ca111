/** The paths that the user has chosen, by their handles. The recent ones are stored, so the open file keeps its handle across a restart. */
import { randomUUID } from 'node:crypto';
import { basename } from 'node:path';
import * as z from 'zod';
import type { LocalFile } from '../api.ts';
import { decodeJson } from '../stores/formats.ts';
import { readStore, updateStore, type Store } from '../stores/store.ts';

const MAX_RECENT = 10;
const storedFiles = z.object({ recent: z.array(z.object({ handle: z.string(), path: z.string() })) });

export const RECENT_FILES: Store<z.infer<typeof storedFiles>> = {
  name: 'recent-files.json',
  loss: 'The list of recent files is empty.',
  decode: decodeJson(storedFiles),
};

export class FileHandles {
  readonly #directory: string;
  readonly #granted = new Map<string, LocalFile>();
  #recent: readonly LocalFile[];

  constructor(settingsDirectory: string) {
    this.#directory = settingsDirectory;
    const recent = readStore(settingsDirectory, RECENT_FILES).value?.recent ?? [];
    this.#recent = recent.map((file) => ({ ...file, name: basename(file.path) }));
    for (const file of this.#recent) this.#granted.set(file.handle, file);
  }

  /** The newest first. */
  get recent(): readonly LocalFile[] {
    return this.#recent;
  }

  /** Call this only with an absolute path from a dialog, the command line or a drop, and never with one from the page. */
  grant(path: string): LocalFile {
    const known = [...this.#granted.values()].find((file) => file.path === path);
    const file = known ?? { handle: randomUUID(), name: basename(path), path };
    this.#granted.set(file.handle, file);
    return file;
  }

  find(handle: string | null): LocalFile | null {
    return this.#granted.get(handle ?? '') ?? null;
  }

  addRecent(handle: string): void {
    const file = this.find(handle);
    if (file !== null) this.#store([file, ...this.#recent.filter((other) => other !== file)].slice(0, MAX_RECENT));
  }

  keepRecent(isKept: (file: LocalFile) => boolean): void {
    this.#store(this.#recent.filter(isKept));
  }

  #store(recent: readonly LocalFile[]): void {
    this.#recent = recent;
    try {
      updateStore(this.#directory, RECENT_FILES, () => ({
        recent: recent.map(({ handle, path }) => ({ handle, path })),
      }));
    } catch {
      // The list still works until the app ends. After a restart, Save asks for the path again.
    }
  }
}

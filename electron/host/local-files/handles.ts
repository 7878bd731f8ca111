/** The paths that the user has chosen, by their handles. The recent ones are stored, so the open file keeps its handle across a restart. */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { replaceFile } from '../../../agent/os/durable-file.ts';
import type { LocalFile } from '../api.ts';

const MAX_RECENT = 10;
const storedFiles = z.object({ recent: z.array(z.object({ handle: z.string(), path: z.string() })) });

export class FileHandles {
  readonly #listFile: string;
  readonly #granted = new Map<string, LocalFile>();
  #recent: readonly LocalFile[];

  constructor(settingsDirectory: string) {
    this.#listFile = join(settingsDirectory, 'recent-files.json');
    this.#recent = this.#load();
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

  #load(): LocalFile[] {
    try {
      const { recent } = storedFiles.parse(JSON.parse(readFileSync(this.#listFile, 'utf8')));
      return recent.map((file) => ({ ...file, name: basename(file.path) }));
    } catch {
      return [];
    }
  }

  #store(recent: readonly LocalFile[]): void {
    this.#recent = recent;
    try {
      mkdirSync(dirname(this.#listFile), { recursive: true, mode: 0o700 });
      const stored = { recent: recent.map(({ handle, path }) => ({ handle, path })) };
      replaceFile(this.#listFile, `${JSON.stringify(stored)}\n`, 0o600);
    } catch {
      // The list still works until the app ends. After a restart, Save asks for the path again.
    }
  }
}

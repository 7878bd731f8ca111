/** Makes a backup of the database in backup/, and removes those that retention.ts does not keep. Runs in the thread of the store. */
import { mkdirSync, readdirSync, rmSync, statfsSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setImmediate as yieldToCommits } from 'node:timers/promises';
import { moveFile, nextFileStamp } from '../../os/durable-file.ts';
import { isIntact, summarizeBackup, type BackupSummary } from './backup-contents.ts';
import { backupsDirectory, DATABASE, listRegularBackups, type Backup } from './backups.ts';
import { chooseBackups } from './retention.ts';

const MIB = 1024 * 1024;
/** All backups together take at most this share of their disk, and this many bytes. */
const DISK_SHARE = 0.1;
const MAX_BYTES = 2048 * MIB;
/** A backup leaves this much space for the writes of the cluster. */
const RESERVE_BYTES = 8 * MIB;

const UNFINISHED = /\.unfinished(-journal|-wal|-shm)?$/;

interface Space {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export type UsefulBackup = Backup & BackupSummary;

function measureSpace(folder: string): Space {
  const { bavail, blocks, bsize } = statfsSync(folder);
  return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}

export class BackupFolder {
  readonly #directory: string;
  readonly #measure: typeof measureSpace;
  /** A backup never changes, so each is read once. */
  readonly #summaries = new Map<string, BackupSummary | null>();

  /** `directory` has the database. */
  constructor(directory: string, measure = measureSpace) {
    this.#directory = directory;
    this.#measure = measure;
  }

  /** Null: the newest backup has the same files. Rejects as Store.backUp does, and when the disk has too little space. */
  async add(store: { backUp(file: string): Promise<void> }, now: Date): Promise<string | null> {
    const folder = backupsDirectory(this.#directory);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const name of readdirSync(folder)) if (UNFINISHED.test(name)) rmSync(join(folder, name), { force: true });
    const { freeBytes, totalBytes } = this.#measure(folder);
    const needed = (statSync(join(this.#directory, DATABASE), { throwIfNoEntry: false })?.size ?? 0) + RESERVE_BYTES;
    if (freeBytes < needed)
      throw new Error(`the disk that holds ${folder} has less than ${Math.ceil(needed / MIB)} MiB of free space`);
    const before = listRegularBackups(this.#directory);
    const file = join(
      folder,
      `config-${nextFileStamp(
        now,
        before.map((backup) => basename(backup.file)),
      )}.db`,
    );
    const copy = `${file}.unfinished`;
    try {
      await store.backUp(copy);
      const summary = summarizeBackup(copy);
      if (summary === null) throw new Error('the copy of the database cannot be read');
      const newest = before.at(-1);
      if (newest !== undefined && (await this.#summarize(newest))?.fingerprint === summary.fingerprint) return null;
      moveFile(copy, file);
      this.#summaries.set(file, summary);
    } finally {
      rmSync(copy, { force: true });
    }
    await this.#prune(Math.min(MAX_BYTES, DISK_SHARE * totalBytes));
    return file;
  }

  /** The backups that are undamaged and have files, the newest first. */
  async listUseful(): Promise<UsefulBackup[]> {
    const useful = [];
    for (const backup of listRegularBackups(this.#directory).reverse()) {
      const summary = await this.#summarize(backup);
      await yieldToCommits();
      if (summary !== null && summary.files > 0 && isIntact(backup.file)) useful.push({ ...backup, ...summary });
    }
    return useful;
  }

  async #prune(maxBytes: number): Promise<void> {
    const backups = [];
    for (const backup of listRegularBackups(this.#directory))
      backups.push({ ...backup, files: (await this.#summarize(backup))?.files ?? 0 });
    const kept = chooseBackups(backups, maxBytes);
    for (const { file } of backups.filter((backup) => !kept.has(backup))) {
      rmSync(file, { force: true });
      this.#summaries.delete(file);
    }
  }

  async #summarize({ file }: Backup): Promise<BackupSummary | null> {
    if (!this.#summaries.has(file)) {
      await yieldToCommits();
      this.#summaries.set(file, summarizeBackup(file));
    }
    return this.#summaries.get(file) ?? null;
  }
}

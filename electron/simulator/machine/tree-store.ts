/**
 * The database of the tree on a simulated machine, which has no SQLite: build/demo.ts puts this in place of
 * agent/pmxcfs/store/store-thread.ts and read-database.ts. The image of the simulated disk is kept as the database's file, so that the agent can copy it
 * and set it aside.
 */
import { readFileSync, copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { readFileOrNull, replaceFile } from '../../../agent/os/durable-file.ts';
import { DATABASE } from '../../../agent/pmxcfs/store/backups.ts';
import { asideName, removeOldestAside } from '../../../agent/pmxcfs/store/replaced-databases.ts';
import type { readDatabase as realRead } from '../../../agent/pmxcfs/store/read-database.ts';
import type { StoreThread as RealStore } from '../../../agent/pmxcfs/store/store-thread.ts';
import { FRESH_IMAGE, type ReplicaImage } from '../../../agent/core/replica/types.ts';
import { ok } from '../../../agent/core/result.ts';
import { SimulatedDisk } from '../simulated-disk.ts';

export { UNFINISHED_RESTORE } from '../../../agent/pmxcfs/store/store.ts';

function imageIn(file: string): ReplicaImage {
  const bytes = readFileOrNull(file);
  return bytes === null ? FRESH_IMAGE : (deserialize(bytes) as ReplicaImage);
}

export const readDatabase: typeof realRead = async (file) => deserialize(readFileSync(file)) as ReplicaImage;

export const markLostWrites = (file: string): void =>
  replaceFile(file, serialize({ ...imageIn(file), mayHaveLostWrites: true } satisfies ReplicaImage));

export class StoreThread implements Pick<RealStore, keyof RealStore> {
  readonly #directory: string;
  readonly #file: string;
  readonly #disk: SimulatedDisk;

  static async open(directory: string): Promise<{ store: StoreThread; image: ReplicaImage }> {
    const store = new StoreThread(directory);
    return { store, image: imageIn(store.#file) };
  }

  private constructor(directory: string) {
    this.#directory = directory;
    this.#file = join(directory, DATABASE);
    this.#disk = new SimulatedDisk(imageIn(this.#file));
    this.#commit();
  }

  readonly run: RealStore['run'] = (jobs, done) =>
    void setImmediate(() => {
      const aside: string[] = [];
      for (const job of jobs) {
        if (job.kind === 'record') this.#disk.add({ ticket: 0, record: job.record });
        else aside.push(this.#setAside());
      }
      this.#commit();
      done(ok({ aside }));
    });

  readonly backUp: RealStore['backUp'] = async () => ({ kind: 'none' });
  readonly listBackups: RealStore['listBackups'] = async () => [];
  readonly checkDisk: RealStore['checkDisk'] = async () => null;
  readonly hasSpace: RealStore['hasSpace'] = async () => true;
  readonly watch: RealStore['watch'] = async () => undefined;
  readonly close: RealStore['close'] = () => new Promise((closed) => this.run([], () => closed()));

  #commit(): void {
    this.#disk.begin();
    this.#disk.end();
    replaceFile(this.#file, serialize(this.#disk.image()));
  }

  #setAside(): string {
    this.#commit();
    const file = asideName(this.#directory, 'set-aside');
    copyFileSync(this.#file, file);
    removeOldestAside(file);
    return file;
  }
}

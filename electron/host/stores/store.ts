/**
 * Reads and writes the files of the settings directory. A damaged file is never replaced or skipped before it has a copy, and a
 * notice beside that copy, which the window and the commands show.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readFileOrNull, replaceFile } from '../../../agent/os/durable-file.ts';
import { codeOf, oneAtATime, reasonOf, saving } from '../saving.ts';

interface Fault {
  /** It follows the name of the file: `was damaged`. */
  readonly clause: string;
  readonly isNewer?: boolean;
  /** The part that the copy gets, where the rest of the file stays in use. */
  readonly part?: string;
}

export interface Store<Value> {
  /** Relative to the settings directory. */
  readonly name: string;
  /** A sentence that says what is missing without the file, or without a part of it. */
  readonly loss: string;
  /** The file is left as it is when it is damaged, because other processes append to it, or because its presence holds changes. */
  readonly staysDamaged?: true;
  /** `value` is what can still be used, or null. */
  decode(text: string): { readonly value: Value | null; readonly fault: Fault | null };
}

export interface Reading<Value> {
  /** Null without a file, and when nothing of it can be used. */
  readonly value: Value | null;
  readonly fault: Fault | null;
  /** Set when the file has a fault and no copy. It must then stay as it is, and no notice is on the disk. */
  readonly unsavedNotice: string | null;
}

export const NOTICE_SUFFIX = '.notice';

/** The names in a folder of the settings directory. `notice` is set for a folder that exists and cannot be read. */
export function listFolder(directory: string, folder: string): { names: string[]; notice: string | null } {
  const path = join(directory, folder);
  try {
    return { names: readdirSync(path), notice: null };
  } catch (error) {
    const notice = `${path} cannot be read: ${reasonOf(error)}. The files in this folder are not used.`;
    return { names: [], notice: codeOf(error) === 'ENOENT' ? null : notice };
  }
}

/** Changes nothing on the disk. */
export function examineStore<Value>(directory: string, store: Store<Value>) {
  try {
    const bytes = readFileOrNull(join(directory, store.name));
    return { bytes, ...(bytes === null ? { value: null, fault: null } : store.decode(bytes.toString('utf8'))) };
  } catch (error) {
    const fault: Fault = { clause: `cannot be read: ${reasonOf(error)}` };
    return { bytes: null, value: null, fault };
  }
}

/** Never throws, and leaves the file itself as it is. */
export function readStore<Value>(directory: string, store: Store<Value>): Reading<Value> {
  const { bytes, fault, value } = examineStore(directory, store);
  if (fault === null) return { value, fault, unsavedNotice: null };
  const path = join(directory, store.name);
  const problem = `${path} ${fault.clause}. ${store.loss}`;
  if (bytes === null) return { value, fault, unsavedNotice: `${problem} The file is left as it is.` };
  const kept = fault.part ?? bytes;
  // The same damage gets the same name, so that a monitor that runs every minute makes one copy.
  const digest = createHash('sha256').update(kept).digest('hex').slice(0, 8);
  const copy = `${path}.${fault.isNewer === true ? 'newer' : 'damaged'}-${digest}`;
  const advice = fault.isNewer === true ? ' To use it, install the newer version and restore its name.' : '';
  try {
    const isKnown = existsSync(copy);
    if (!isKnown) replaceFile(copy, kept, 0o600);
    if (!existsSync(copy + NOTICE_SUFFIX) && !(isKnown && store.staysDamaged))
      replaceFile(copy + NOTICE_SUFFIX, `${problem} A copy is kept as ${copy}.${advice}\n`, 0o600);
    return { value, fault, unsavedNotice: null };
  } catch (error) {
    return {
      value,
      fault,
      unsavedNotice: `${problem} It is left as it is, because no copy could be made: ${reasonOf(error)}.`,
    };
  }
}

/**
 * Replaces a file, for its owner only, while no other app writes it. Null removes it. Throws a sentence, and then the file is as it
 * was.
 */
export function updateStore<Value>(
  directory: string,
  store: Store<Value>,
  change: (present: Reading<Value>) => unknown,
): void {
  const path = join(directory, store.name);
  saving(path, () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    oneAtATime(path, () => {
      const present = readStore(directory, store);
      if (present.unsavedNotice !== null) throw new Error(`it ${present.fault?.clause}`);
      const next = change(present);
      if (next === null) rmSync(path, { force: true });
      else replaceFile(path, `${JSON.stringify(next, null, 2)}\n`, 0o600);
    });
  });
}

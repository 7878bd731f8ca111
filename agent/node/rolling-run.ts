/** Keeps the record of the last rolling update or reboot in the tree. A write succeeds only if the record is as it was read. */
import type { ExpectedFile } from '../core/pmxcfs/control.ts';
import { RUN_FILE } from '../core/rolling/run-task.ts';
import { isUnderWay, type Run } from '../core/rolling/run.ts';
import { hasEnded, readStoredRun, storedText } from '../core/rolling/stored.ts';
import { errnoOf } from '../core/tree/file-calls.ts';
import type { TreeAccess } from './node.ts';
import { readOrNull, toBase64 } from './tree/tree-files.ts';

export interface RunRead {
  /** Null when there is none, and when it cannot be read. */
  readonly run: Run | null;
  /** Why this agent cannot read the record; null when it can. */
  readonly fault: string | null;
  /** The record cannot be read, and may be that of an open run. */
  readonly mayBeOpen: boolean;
  readonly file: ExpectedFile;
}

/** Rejects while pmxcfs does not run. */
export async function readRun(tree: Pick<TreeAccess, 'read'>): Promise<RunRead> {
  const text = await readOrNull(tree, RUN_FILE);
  const read = text === null ? null : readStoredRun(text);
  return {
    run: read?.ok === true ? read.value : null,
    fault: read?.ok === false ? `/etc/pve/${RUN_FILE} ${read.error}` : null,
    mayBeOpen: read?.ok === false && !hasEnded(text ?? ''),
    file: { path: RUN_FILE, contents: text === null ? null : toBase64(text) },
  };
}

/** Never rejects. */
export const knownRun = (tree: Pick<TreeAccess, 'read'>): Promise<Run | null> =>
  readRun(tree).then(
    ({ run }) => run,
    () => null,
  );

/** False when the record or one of the `others` has changed meanwhile. */
export async function writeRun(
  tree: TreeAccess,
  { file }: RunRead,
  next: Run,
  others: readonly ExpectedFile[] = [],
): Promise<boolean> {
  const contents = toBase64(storedText(next));
  try {
    return await tree.changeIf([file, ...others], { path: RUN_FILE, contents });
  } catch (error) {
    // The ring changed before the answer came, which each reboot brings about.
    if (errnoOf(error) !== 'EIO') throw error;
    return (await readRun(tree)).file.contents === contents;
  }
}

/** Names a run for the changes that it holds off; null when it holds off none. */
export function holdingRun({ fault, mayBeOpen, run }: RunRead): Record<'id' | 'sentence' | 'words', string> | null {
  if (mayBeOpen) {
    const words = `a rolling update or reboot may be in progress: ${fault}`;
    return { id: RUN_FILE, words, sentence: `A${words.slice(1)}.` };
  }
  if (!isUnderWay(run)) return null;
  const words = `${run.author} is running a rolling ${run.kind} of the nodes`;
  return { id: run.id, words, sentence: `${words}. Wait for it to finish, or run "pvecm rolling abort".` };
}

/** Never rejects: without pmxcfs no change can begin anyway. */
export const knownHoldingRun = (tree: Pick<TreeAccess, 'read'>): Promise<ReturnType<typeof holdingRun>> =>
  readRun(tree).then(holdingRun, () => null);

/** The history of a file in /etc/pve, as this node has kept it (pmxcfs/history). */
import { diffIndices } from 'node-diff3';
import { changeGuest } from '../../core/guests/conf/guest-conf.ts';
import {
  historyFolder,
  recentVersions,
  versionsOf,
  versionWith,
  withoutContents,
} from '../../pmxcfs/history/archive.ts';
import type { FormerVersion, StoredVersion } from '../../pmxcfs/history/version.ts';
import { historyRule, type HistoryRule } from '../../core/tree/history-rule.ts';
import type { Node } from '../../node/node.ts';
import { fromBase64, makeFoldersAbove, toBase64, unless } from '../../node/tree/tree-files.ts';
import { lockIn, lockRefusal } from '../../core/changes/edit-files/locked-guests.ts';

interface ChangedLines {
  readonly removed: readonly string[];
  readonly added: readonly string[];
}

export interface HistoryEntry extends FormerVersion {
  /** The difference between this version and the next one; null when the next one is not known, or one is not text. */
  readonly lines: ChangedLines | null;
}

export interface FileHistory {
  /** Why the file has no history; `kept` when it has one. */
  readonly rule: HistoryRule;
  /**
   * The former versions, the last replaced first, without the present one. A folder lists the versions of all files in it.
   */
  readonly versions: readonly HistoryEntry[];
}

type TreeOfNode = Pick<Node, 'tree'> & { readonly paths: Pick<Node['paths'], 'tree'> };

const MAX_RECENT = 200;

/** `path`: a file or a folder, which may be gone; '' for all files. */
export async function fileHistory({ tree, paths }: TreeOfNode, path: string): Promise<FileHistory> {
  const rule = historyRule(path);
  if (rule !== 'kept') return { rule, versions: [] };
  const archive = historyFolder(paths.tree);
  const versions = path === '' ? [] : await versionsOf(archive, path);
  if (versions.length === 0) {
    const below = await recentVersions(archive, path === '' ? '' : `${path}/`, MAX_RECENT);
    return { rule, versions: below.map((version) => ({ ...version, lines: null })) };
  }
  const present = await tree.read(path).catch(() => null);
  const entries = versions.map((version, index): HistoryEntry => {
    const next = index === 0 ? present : (versions[index - 1]?.contents ?? null);
    const lines = version.end === 'changed' && next !== null ? changedLines(version.contents, next) : null;
    return { ...withoutContents(version), lines };
  });
  return { rule, versions: entries };
}

/** Null when this node does not have the version. */
export const fileVersion = ({ paths }: Pick<TreeOfNode, 'paths'>, id: string): Promise<StoredVersion | null> =>
  versionWith(historyFolder(paths.tree), id);

/**
 * Writes the contents of a former version to the file. What the file has now becomes a former version itself. A guest's `lock:` belongs
 * to an operation, so it stays as it is now. Resolves to sentences for the person.
 */
export async function restoreVersion(
  { tree }: Pick<Node, 'tree'>,
  path: string,
  contents: string,
  { skipLock = false } = {},
): Promise<string[]> {
  const present = await unless('ENOENT', null, () => tree.read(path));
  const now = lockIn(path, present);
  const then = lockIn(path, contents);
  if (now !== null && !skipLock) throw new Error(lockRefusal(now));
  const restored =
    now?.word === then?.word
      ? contents
      : toBase64(changeGuest(fromBase64(contents), new Map([['lock', now?.word ?? null]])));
  await makeFoldersAbove(tree, path);
  await tree.write(path, restored, { contents: present });
  if (now !== null)
    return [
      `--skiplock bypassed the lock on ${now.guest} (${now.word}). The guest stays locked, and the operation that holds the lock may fail or undo this change.`,
    ];
  return then === null
    ? []
    : [
        `The line "lock: ${then.word}" was omitted from the restored version, because the operation that set the lock has ended.`,
      ];
}

/** Texts above this size are not compared, because that takes too long. */
const MAX_SIZE = 128 * 1024;

/** Compares two texts, which are given in base64. */
function changedLines(before: string, after: string): ChangedLines | null {
  if (before.length + after.length > MAX_SIZE) return null;
  const [left, right] = [before, after].map((base64) => Buffer.from(base64, 'base64').toString('utf8'));
  if (left === undefined || right === undefined || left.includes('\0') || right.includes('\0')) return null;
  const regions: { buffer1Content: string[]; buffer2Content: string[] }[] = diffIndices(
    left.split('\n'),
    right.split('\n'),
  );
  return {
    removed: regions.flatMap(({ buffer1Content }) => buffer1Content),
    added: regions.flatMap(({ buffer2Content }) => buffer2Content),
  };
}

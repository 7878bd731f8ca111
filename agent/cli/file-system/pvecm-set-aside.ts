/** `pvecm set-aside`: lists, compares, restores and dismisses the changes to /etc/pve that a merge has discarded. */
import type { Command } from 'commander';
import type { SetAsideRecord } from '../../changes/set-aside/record.ts';
import { fetchContents, restoreSetAside } from '../../changes/set-aside/restore.ts';
import { describeRecord, findRecord, setAsideCalls, type SetAsideChanges } from '../../changes/set-aside/review.ts';
import { unifiedDiff } from '../../core/conf/change-report/unified-diff.ts';
import { listed } from '../../core/conf/named-node.ts';
import { counted } from '../../core/counted.ts';
import { describeSetAside } from '../../core/health/faults/set-aside.ts';
import { describeLostFile, type SetAsideSummary } from '../../core/health/set-aside.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { unless } from '../../node/tree/tree-files.ts';
import { inLines, visibleLine } from '../../core/visible-text.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { time } from '../pvecm-output.ts';
import { complain, print } from '../terminal.ts';
import { pathIn } from './pvecm-history.ts';

interface RestoreOptions extends JsonOption {
  readonly to?: string;
  readonly skiplock?: boolean;
}

export function addSetAsideCommands(program: Command, { node }: PvecmContext): void {
  const calls = setAsideCalls(node);
  const setAside = program
    .command('set-aside')
    .description('review the changes to /etc/pve that were discarded when partitions merged');

  setAside
    .command('list [id]')
    .description('list the set-aside changes')
    .addOption(jsonOption)
    .action(async (id: string | undefined, options: JsonOption) => {
      const merges =
        id === undefined
          ? await calls.setAsideChanges()
          : [await describeRecord(node.tree, await findRecord(node.tree, id))];
      answer(options, merges, formatMerges(merges));
    });

  setAside
    .command('show <id> <file>')
    .description('print the set-aside contents of a file')
    .addOption(jsonOption)
    .action(async (id: string, file: string, options: JsonOption) => {
      const path = pathIn(node, file);
      const contents = await fetchContents(node, await findRecord(node.tree, id), path);
      if (options.json === true) answer(options, { id, path, contents }, '');
      else if (process.stdout.isTTY) print(Buffer.from(contents, 'base64').toString('utf8'));
      else process.stdout.write(Buffer.from(contents, 'base64'));
    });

  setAside
    .command('diff <id> <file>')
    .description('show what restoring a file would change')
    .addOption(jsonOption)
    .action(async (id: string, file: string, options: JsonOption) => {
      const difference = await compareFile(node, await findRecord(node.tree, id), pathIn(node, file));
      answer(options, { id, ...difference }, formatDifference(difference));
    });

  setAside
    .command('restore <id> <file>')
    .description('replace a file with its set-aside contents')
    .option('--to <file>', 'write the contents to another file in /etc/pve')
    .option('--skiplock', "restore a guest's configuration even if the guest is locked")
    .addOption(jsonOption)
    .action(async (id: string, file: string, options: RestoreOptions) => {
      const path = pathIn(node, file);
      const to = pathIn(node, options.to ?? file);
      const request = { id, path, to, skipLock: options.skiplock === true };
      for (const note of await restoreSetAside(node, request)) complain(`${visibleLine(note)}\n`);
      answer(options, { path: to, restored: id }, `${node.paths.mount}/${visibleLine(to)} was restored.\n`);
    });

  setAside
    .command('dismiss <id>')
    .description('end the warning on all nodes; no file is deleted')
    .addOption(jsonOption)
    .action(async (id: string, options: JsonOption) => {
      await calls.dismissSetAside(id, authorOf(node));
      const text = `The warning is dismissed on all nodes. "pvecm set-aside list ${id}" still lists the files.\n`;
      answer(options, { dismissed: id }, text);
    });
}

/** The lines for `pvecm status`. */
export const formatSetAside = (summaries: readonly SetAsideSummary[]): string =>
  summaries
    .map((summary) => `${visibleLine(describeSetAside(summary).message)} See "pvecm set-aside list ${summary.id}".\n`)
    .join('');

function formatMerges(merges: readonly SetAsideChanges[]): string {
  if (merges.length === 0) return 'No changes have been set aside.\n';
  const blocks = inLines(merges).map(({ atMs, copies, dismissed, files, id, isCertain, omitted }) => {
    const width = Math.min(50, Math.max(...files.map(({ path }) => path.length)));
    const state = dismissed === null ? '' : `; dismissed by ${dismissed.by} at ${time(dismissed.atMs)}`;
    return [
      `${id}  set aside at ${time(atMs)} on ${listed([...new Set(copies.map(({ node }) => node))])}${state}`,
      ...files.map((file) => `    ${file.path.padEnd(width)}  ${describeLostFile(file)}`),
      ...(omitted === 0 ? [] : [`    and ${counted(omitted, 'more file')}, which you can compare and restore by path`]),
      ...(isCertain ? [] : ['    The copy is old, so this list may include files that the cluster has changed since.']),
      ...(copies.every(({ isGone }) => isGone) ? ['    The databases with these changes have been deleted.'] : []),
    ].join('\n');
  });
  const next = 'Next: "pvecm set-aside diff ID FILE", "pvecm set-aside restore ID FILE", "pvecm set-aside dismiss ID"';
  return `${[...blocks, ...(merges.some(({ dismissed }) => dismissed === null) ? [next] : [])].join('\n\n')}\n`;
}

interface Difference {
  readonly path: string;
  /** The present file. It is another one when the guest has moved. */
  readonly comparedWith: string;
  readonly isSame: boolean;
  /** Null for binary files. */
  readonly diff: readonly string[] | null;
}

async function compareFile(node: Node, record: SetAsideRecord, path: string): Promise<Difference> {
  const only = { ...record, files: record.files.filter((file) => file.path === path) };
  const [file] = (await describeRecord(node.tree, only)).files;
  const comparedWith = file?.guestPath ?? path;
  const lost = Buffer.from(file?.kind === 'removed' ? '' : await fetchContents(node, record, path), 'base64');
  const read = file?.now === 'blocked' ? '' : await unless('ENOENT', '', () => node.tree.read(comparedWith));
  const present = Buffer.from(read, 'base64');
  const isBinary = [lost, present].some((data) => data.includes(0));
  const diff = isBinary ? null : unifiedDiff(present.toString('utf8'), lost.toString('utf8'), (line) => line);
  return { path, comparedWith, isSame: present.equals(lost), diff };
}

function formatDifference({ comparedWith, diff, isSame, path }: Difference): string {
  if (isSame) return 'The contents are the same.\n';
  if (diff === null) return 'The files are binary, and differ.\n';
  const header = [`--- ${visibleLine(comparedWith)} (current)`, `+++ ${visibleLine(path)} (set aside)`];
  return `${[...header, ...diff].join('\n')}\n`;
}

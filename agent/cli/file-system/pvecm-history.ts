/** `pvecm history`: shows and restores former versions of files in /etc/pve. */
import { relative, resolve } from 'node:path';
import type { Command } from 'commander';
import type { FormerVersion } from '../../pmxcfs/history/version.ts';
import { fileHistory, fileVersion, restoreVersion, type HistoryEntry } from '../../changes/edit-files/file-history.ts';
import type { Node } from '../../node/node.ts';
import type { HistoryRule } from '../../core/tree/history-rule.ts';
import { followLinks } from '../../core/tree/presentation.ts';
import { inLines, visibleLine } from '../../core/visible-text.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { time } from '../pvecm-output.ts';
import { complain, print } from '../terminal.ts';

interface HistoryOptions extends JsonOption {
  readonly show?: string;
  readonly restore?: string;
  readonly skiplock?: boolean;
}

export function addHistoryCommand(program: Command, { node }: PvecmContext): void {
  program
    .command('history [file]')
    .description('list, show or restore previous versions of files in /etc/pve')
    .option('--show <version>', 'print the contents of this version')
    .option('--restore <version>', 'restore the file to this version')
    .option('--skiplock', "restore a guest's configuration even if the guest is locked")
    .addOption(jsonOption)
    .action(async (file: string | undefined, options: HistoryOptions) => {
      const path = file === undefined ? null : pathIn(node, file);
      if (options.show !== undefined) return show(node, options.show, options);
      if (options.restore !== undefined) return restore(node, options.restore, path, options);
      const { rule, versions } = await fileHistory(node, path ?? '');
      if (path === null || versions[0]?.path.startsWith(`${path}/`) === true)
        return answer(options, { versions }, formatRecent(versions));
      const now = await node.tree.stat(path).catch(() => null);
      answer(options, { path, rule, now, versions }, formatFile(path, rule, now?.mtimeMs ?? null, versions));
    });
}

/** The path below /etc/pve of a file as it is typed: absolute, or below /etc/pve. */
export function pathIn({ hostname, paths }: Node, file: string): string {
  const path = relative(paths.mount, resolve(paths.mount, file));
  if (path === '' || path.startsWith('..')) throw new Error(`${file} is not a file in ${paths.mount}`);
  return followLinks(path, hostname);
}

const UNKNOWN = 'this version was not found on this node; see "pvecm history FILE". Other nodes may have it.';

async function show(node: Node, id: string, options: JsonOption): Promise<void> {
  const version = await fileVersion(node, id);
  if (version === null) throw new Error(UNKNOWN);
  const contents = Buffer.from(version.contents, 'base64');
  if (options.json === true) answer(options, version, '');
  else if (process.stdout.isTTY) print(contents.toString('utf8'));
  else process.stdout.write(contents);
}

async function restore(node: Node, id: string, path: string | null, options: HistoryOptions): Promise<void> {
  const version = await fileVersion(node, id);
  if (version === null) throw new Error(UNKNOWN);
  const to = path ?? version.path;
  for (const note of await restoreVersion(node, to, version.contents, { skipLock: options.skiplock === true }))
    complain(`${visibleLine(note)}\n`);
  const words = `${node.paths.mount}/${visibleLine(to)} was restored to the version from ${time(version.writtenMs)}.\n`;
  answer(options, { path: to, restored: id }, words);
}

const NO_HISTORY: Readonly<Record<Exclude<HistoryRule, 'kept'>, string>> = {
  secret: 'No history is kept for files that contain keys or passwords.',
  applies: 'corosync.conf has its own history: run "pvecm conf history"',
  volatile: 'No history is kept for locks, status files and temporary files.',
};

export function formatFile(
  path: string,
  rule: HistoryRule,
  writtenMs: number | null,
  versions: readonly HistoryEntry[],
): string {
  if (rule !== 'kept') return `${NO_HISTORY[rule]}\n`;
  const name = visibleLine(path);
  const present = writtenMs === null ? `${name} does not exist` : `now         ${time(writtenMs)}  ${name}`;
  const former = inLines(versions).flatMap((version) => [
    `${version.id}  ${time(version.writtenMs)}  by ${version.writer}, ${version.bytes} bytes; ${endWords(version)}`,
    ...lineWords(version.lines),
  ]);
  return `${[present, ...former, ...(versions.length === 0 ? ['There are no previous versions on this node.'] : [])].join('\n')}\n`;
}

export function formatRecent(versions: readonly FormerVersion[]): string {
  if (versions.length === 0) return 'No files have been changed yet.\n';
  const lines = inLines(versions).map((version) => `${version.id}  ${version.path}  ${endWords(version)}`);
  return `${lines.join('\n')}\n`;
}

function endWords({ end, endedMs, endedBy, renamedTo, leftOut }: FormerVersion): string {
  const before = leftOut === 0 ? '' : ` (${leftOut} earlier versions were not kept)`;
  if (end === 'replaced')
    return `changed while this node was offline (until ${time(endedMs)}); check the other nodes for details${before}`;
  const to = renamedTo === null ? '' : ` to ${renamedTo}`;
  return `${end}${to} ${time(endedMs)} by ${endedBy ?? 'unknown'}${before}`;
}

const MAX_LINES = 6;

function lineWords(lines: HistoryEntry['lines']): string[] {
  if (lines === null) return [];
  const all = [...lines.removed.map((line) => `    - ${line}`), ...lines.added.map((line) => `    + ${line}`)];
  const more = all.length - MAX_LINES;
  return more <= 1 ? all : [...all.slice(0, MAX_LINES), `    and ${more} more lines`];
}

/** `pmxcfs check` and `pmxcfs restore`, for the database of a node whose pmxcfs is stopped. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { eventLog } from '../../os/event-log.ts';
import { backupsIn, DATABASE } from '../../pmxcfs/store/backups.ts';
import { restoreFrom } from '../../pmxcfs/store/restore.ts';
import { checkDatabase, holderOf, type CheckReport } from '../../pmxcfs/store/store-check.ts';
import { hasClusterConf } from '../../node/node-engine.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { ownTaskLog } from '../../node/task-log/record-task.ts';
import { RESTORE_FROM_CLUSTER, RESTORE_IN_CLUSTER, type RestoreOptions } from './pmxcfs-program.ts';
import { continueWithoutFiles, restoreMissing } from './restore-missing.ts';
import * as terminal from '../terminal.ts';

const EXIT = { good: 0, bad: 1, usage: 2, missing: 3, inUse: 4 } as const;

const out = (line: string): void => terminal.print(`${line}\n`);
const complain = (line: string): void => terminal.complain(`${line}\n`);

export function checkFile(given: string | undefined, layout: NodeLayout): number {
  const file = resolve(given ?? join(layout.treeState, DATABASE));
  if (!existsSync(file)) return missing(file);
  const holder = holderOf(file);
  if (holder !== null) return inUse(file, holder);
  const report = checkDatabase(file);
  say(file, report);
  return report.problems.length === 0 ? EXIT.good : EXIT.bad;
}

export async function restore(
  backup: string | undefined,
  { list = false, fromCluster = false, missing: onlyMissing = false, acceptEmpty = false }: RestoreOptions,
  layout: NodeLayout,
): Promise<number> {
  if ([list, fromCluster, acceptEmpty, onlyMissing || backup !== undefined].filter(Boolean).length !== 1) {
    complain(
      'pmxcfs restore: specify exactly one of FILE, --list, --from-cluster, --missing [FILE] and --accept-empty',
    );
    return EXIT.usage;
  }
  if (list) return showBackups(layout);
  if (onlyMissing) return restoreMissing(backup, layout);
  if (acceptEmpty) return continueWithoutFiles(layout);
  const file = join(layout.treeState, DATABASE);
  const holder = holderOf(file);
  if (holder !== null) return inUse(file, holder);
  return backup === undefined ? fromOthers(layout) : fromBackup(resolve(backup), layout);
}

async function fromBackup(backup: string, layout: NodeLayout): Promise<number> {
  if (!existsSync(backup)) return missing(backup);
  const report = checkDatabase(backup);
  if (report.problems.length > 0) {
    say(backup, report);
    complain('The backup was not restored.');
    return EXIT.bad;
  }
  const aside = await recorded(layout, `Replace the database of ${layout.hostname} with ${backup}`, () =>
    restoreFrom(backup, layout.treeState),
  );
  note(layout, `the database was replaced with ${backup}; previous database: ${aside ?? 'none'}`);
  say(backup, report);
  out(
    `The backup was restored. ${aside === null ? 'There was no previous database.' : `The previous database was saved as ${aside}.`}`,
  );
  if (hasClusterConf(layout)) out(RESTORE_IN_CLUSTER);
  return EXIT.good;
}

async function fromOthers(layout: NodeLayout): Promise<number> {
  if (!hasClusterConf(layout)) {
    complain(
      `This node is not in a cluster according to ${layout.corosyncConf}, so there is no other node to resynchronize from.`,
    );
    return EXIT.bad;
  }
  const aside = await recorded(layout, `Reset the database of ${layout.hostname}`, () =>
    restoreFrom(null, layout.treeState),
  );
  note(layout, `the node starts with an empty database; previous database: ${aside ?? 'none'}`);
  out(aside === null ? 'There was no previous database.' : `The previous database was saved as ${aside}.`);
  out(RESTORE_FROM_CLUSTER);
  out(howToRollBack(aside));
  return EXIT.good;
}

/** Says how to roll back the restore, if no other node has the tree. */
function howToRollBack(aside: string | null): string {
  const damaged = aside !== null && isDamaged(aside);
  const words = damaged ? 'The previous database is damaged. ' : '';
  const [file, which] =
    aside === null || damaged ? ['BACKUP', ' (`pmxcfs restore --list` lists the backups)'] : [aside, ''];
  return `${words}To roll back: stop pmxcfs, run \`pmxcfs restore ${file}\`${which}, and start pmxcfs.`;
}

function isDamaged(file: string): boolean {
  try {
    return checkDatabase(file).problems.length > 0;
  } catch {
    // There is no space for the copy that the check needs. A later restore checks the file again.
    return false;
  }
}

function showBackups(layout: NodeLayout): number {
  const backups = backupsIn(layout.treeState);
  if (backups.length === 0) out(`There are no backups in ${layout.treeState}.`);
  for (const { file, bytes, madeMs } of backups)
    out(`${new Date(madeMs).toISOString()}  ${String(bytes).padStart(12)}  ${file}`);
  return EXIT.good;
}

function say(file: string, { holds, problems }: CheckReport): void {
  for (const problem of problems) complain(`${file}: ${problem}`);
  if (holds !== null) {
    const { bytes, entries, version } = holds;
    out(`${file}: ${entries} entries, ${bytes} bytes, version ${version.epoch}.${version.index}`);
  }
  if (problems.length > 0) complain(`${file} is damaged.`);
}

function recorded<T>(layout: NodeLayout, title: string, work: () => T): Promise<T> {
  const log = ownTaskLog(layout, (message) => complain(message));
  return log.record({ kind: 'restore-database', title }, UNWATCHED, async () => work());
}

const note = (layout: NodeLayout, message: string): void => eventLog(layout, 'pmxcfs')('warning', message);

function missing(file: string): number {
  complain(`${file} does not exist.`);
  return EXIT.missing;
}
function inUse(file: string, pid: number): number {
  complain(`${file} is in use: pmxcfs is running (process ${pid}). Stop it first.`);
  return EXIT.inUse;
}

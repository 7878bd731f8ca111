/** The commands of pmxcfs. */
import { Command } from 'commander';
import { addManualHelp } from '../manual/add-help.ts';
import { addCopyCommands } from './pmxcfs-copy.ts';

export interface ServeOptions {
  readonly local?: boolean;
  readonly foreground?: boolean;
  readonly debug?: boolean;
}

export interface RestoreOptions {
  readonly list?: boolean;
  readonly fromCluster?: boolean;
  readonly missing?: boolean;
  readonly acceptEmpty?: boolean;
}

/** The work of the commands. Each returns the exit code. */
export interface PmxcfsActions {
  serve(options: ServeOptions): Promise<number>;
  check(file: string | undefined): number;
  restore(file: string | undefined, options: RestoreOptions): Promise<number>;
}

export function pmxcfsProgram(actions: PmxcfsActions, end: (exitCode: number) => void): Command {
  const program = new Command('pmxcfs')
    .description('run the cluster file system on this node and mount it at /etc/pve')
    .option('-l, --local', 'force local mode: ignore the cluster even if corosync.conf exists')
    .option('-f, --foreground', 'run in the foreground')
    .option('-d, --debug', 'run in the foreground with debug logging')
    .allowExcessArguments(false)
    .exitOverride()
    .action(async (options: ServeOptions) => end(await actions.serve(options)));
  addManualHelp(program);

  program
    .command('check [file]')
    .description("check this node's database, or the given file, for corruption (read-only)")
    .allowExcessArguments(false)
    .action((file: string | undefined) => end(actions.check(file)));

  program
    .command('restore [file]')
    .description("restore this node's database from a backup, keeping a copy of the current one")
    .option('--list', "list this node's backups, newest first")
    .option('--from-cluster', 'start with an empty database and resynchronize from the other nodes')
    .option('--missing', 'after /etc/pve has lost all its files, write those of the backup to the running cluster')
    .option('--accept-empty', 'after /etc/pve has lost all its files, continue without them')
    .allowExcessArguments(false)
    .action(async (file: string | undefined, options: RestoreOptions) => end(await actions.restore(file, options)));
  addCopyCommands(program, end);
  return program;
}

/** Printed after a restore in a cluster. */
export const RESTORE_IN_CLUSTER =
  'In a cluster, the newest database among the connected nodes wins. If you restore only this node, it resynchronizes from the others and the restored state is lost. Until then, its vote does not count for /etc/pve: to protect acknowledged writes, /etc/pve stays read-only until the nodes that were not restored form a majority, or all nodes are online. To restore the whole cluster, stop pmxcfs on all nodes, restore the backup on one node, run `pmxcfs restore --from-cluster` on the others, and start pmxcfs everywhere.';

/**
 * The command does not check whether another node has the tree: only pmxcfs of this node could tell, and it is stopped.
 * When the whole cluster is restored, it is stopped on the others too.
 */
export const RESTORE_FROM_CLUSTER =
  '--from-cluster empties the local database. Check that /etc/pve is writable on another node: this command cannot verify that, because pmxcfs is stopped here. Never use --from-cluster on all nodes, or /etc/pve will be empty on the whole cluster. The node resynchronizes once the nodes that still have their database form a majority, or all nodes are online. Until then it accepts no writes, and its event log gives the reason.';

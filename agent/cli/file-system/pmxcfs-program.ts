/** The commands of pmxcfs. */
import { Command } from 'commander';
import { addManualHelp } from '../manual/add-help.ts';

export interface ServeOptions {
  readonly local?: boolean;
  readonly foreground?: boolean;
  readonly debug?: boolean;
}

export interface RestoreOptions {
  readonly list?: boolean;
  readonly fromCluster?: boolean;
}

/** The work of the commands. Each returns the exit code. */
export interface PmxcfsActions {
  serve(options: ServeOptions): Promise<number>;
  check(file: string | undefined): number;
  restore(file: string | undefined, options: RestoreOptions): Promise<number>;
}

export function pmxcfsProgram(actions: PmxcfsActions, end: (exitCode: number) => void): Command {
  const program = new Command('pmxcfs')
    .description("keep this node's replica of the configuration tree and mount it at /etc/pve")
    .option('-l, --local', 'local mode: without the cluster, even when corosync.conf exists')
    .option('-f, --foreground', 'do not go to the background')
    .option('-d, --debug', 'stay in the foreground and log more')
    .allowExcessArguments(false)
    .exitOverride()
    .action(async (options: ServeOptions) => end(await actions.serve(options)));
  addManualHelp(program);

  program
    .command('check [file]')
    .description("check this node's database, or another file, for damage; change nothing")
    .allowExcessArguments(false)
    .action((file: string | undefined) => end(actions.check(file)));

  program
    .command('restore [file]')
    .description("replace this node's database by a backup, and keep the former one beside it")
    .option('--list', 'show the backups of this node, newest first')
    .option('--from-cluster', 'start with an empty database: the node then takes the tree from the others')
    .allowExcessArguments(false)
    .action(async (file: string | undefined, options: RestoreOptions) => end(await actions.restore(file, options)));
  return program;
}

/** Printed after a restore in a cluster. */
export const RESTORE_IN_CLUSTER =
  'In a cluster the most advanced database of the nodes that are together wins. A node that is restored alone therefore takes the present tree from the others again, and its older state is gone. Until then its vote does not count for the tree: nothing is written before the nodes that were not restored are a majority by themselves, or all nodes are there, so that no acknowledged write is lost. To take the whole cluster back, stop pmxcfs on all nodes, restore the same backup on one, run `pmxcfs restore --from-cluster` on the others, and start them all.';

/**
 * The command does not check whether another node has the tree: only pmxcfs of this node could tell, and it is stopped.
 * When the whole cluster is restored, it is stopped on the others too.
 */
export const RESTORE_FROM_CLUSTER =
  'Whether another node has the tree cannot be seen while pmxcfs of this node is stopped: check that /etc/pve of another node can be written to. A node with an empty database takes the tree from the others as soon as the nodes that were not restored are a majority by themselves, or all nodes are there. Until then it waits, nothing can be written on it, and its events say why. Never do this on all nodes: once all of them are there, the tree of the cluster is empty.';

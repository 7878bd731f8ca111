/** The commands of pmxcfs, with their help and manual page. */
import { Command } from 'commander';
import { manual } from './manual.ts';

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
  manual(program, SECTIONS, TOPICS);

  const check = program
    .command('check [file]')
    .description("check this node's database, or another file, for damage; change nothing")
    .allowExcessArguments(false)
    .action((file: string | undefined) => end(actions.check(file)));
  manual(check, DATABASE_EXIT_CODES);

  const restore = program
    .command('restore [file]')
    .description("replace this node's database by a backup, and keep the former one beside it")
    .option('--list', 'show the backups of this node, newest first')
    .option('--from-cluster', 'start with an empty database: the node then takes the tree from the others')
    .allowExcessArguments(false)
    .action(async (file: string | undefined, options: RestoreOptions) => end(await actions.restore(file, options)));
  manual(restore, { Notes: [RESTORE_IN_CLUSTER, RESTORE_FROM_CLUSTER], ...DATABASE_EXIT_CODES });
  return program;
}

/** Printed after a restore in a cluster too. */
export const RESTORE_IN_CLUSTER =
  'In a cluster the most advanced database of the nodes that are together wins. A node that is restored alone therefore takes the present tree from the others again, and its older state is gone. Until then its vote does not count for the tree: nothing is written before the nodes that were not restored are a majority by themselves, or all nodes are there, so that no acknowledged write is lost. To take the whole cluster back, stop pmxcfs on all nodes, restore the same backup on one, run `pmxcfs restore --from-cluster` on the others, and start them all.';

/**
 * The command does not check whether another node has the tree: only pmxcfs of this node could tell, and it is stopped.
 * When the whole cluster is restored, it is stopped on the others too.
 */
export const RESTORE_FROM_CLUSTER =
  'Whether another node has the tree cannot be seen while pmxcfs of this node is stopped: check that /etc/pve of another node can be written to. A node with an empty database takes the tree from the others as soon as the nodes that were not restored are a majority by themselves, or all nodes are there. Until then it waits, nothing can be written on it, and its events say why. Never do this on all nodes: once all of them are there, the tree of the cluster is empty.';

const DATABASE_EXIT_CODES = {
  'Exit codes': [
    ['0', 'Done.'],
    ['1', 'The database is damaged, or the command failed.'],
    ['2', 'The command line is wrong.'],
    ['3', 'There is no such database.'],
    ['4', 'pmxcfs of this node runs: stop it first.'],
  ],
} as const;

const SECTIONS = {
  Notes: ['Without options it goes to the background and returns when it serves.'],
  'Exit codes': [
    ['0', 'Ended normally; in the background: it serves.'],
    ['1', 'Failed. The reason is on standard error and in the events of the node.'],
    ['2', 'The command line is wrong.'],
    ['4', 'It runs already.'],
    ['5', 'Its database is damaged.'],
    ['6', 'The mount point cannot be used.'],
    ['7', 'It was not started by root.'],
    ['8', 'The host belongs to other software.'],
  ],
} as const;

const TOPICS = {
  'What the file system promises': [
    [
      'Writes',
      'A write returns when a majority of the votes has it on stable storage. No failure of a minority, and no power cut of all nodes, takes it back. Where fewer votes are enough (auto_tie_breaker, last_man_standing, two_node), more than half of the votes expected there have it, or all nodes of a half.',
    ],
    [
      'Errors',
      'After EACCES, EEXIST, ENOENT, ENOSPC and EAGAIN the change was not made and will not be. After EIO, EINTR, ENOTCONN and ECONNABORTED it may have been made: look before you repeat it.',
    ],
    [
      'Reads',
      'Reads are local and work without quorum. They may lag behind other nodes, and never go back to an older version while the mount exists, except that a write which is still under way may be seen and then dropped. "sync /etc/pve/.version" (an fsync) makes the next read as new as everything that was acknowledged before, on any node. Ask for the size of a file after it, not before. While a program writes without a pause, the nodes whose disks it does not wait for get its writes in bundles, up to 15 ms later.',
    ],
    ['Without quorum', 'Writes and fsync fail with EACCES.'],
    [
      'Whole files',
      'A reader sees one version of a file that is being rewritten on any node. A writer that is killed before it closes the file leaves the old version. A program that opens an existing file for writing gets ESTALE if the file is replaced twice at that moment; it can open the file again.',
    ],
    ['Appending', 'Each write to a file that was opened for appending is one record: none is lost, split or repeated.'],
    [
      'Locks',
      'Of several programs that create the same file exclusively, or the same directory below priv/lock, on any nodes, one succeeds. A guest has one configuration in the cluster.',
    ],
    [
      'While pmxcfs does not run',
      'Reading and writing below /etc/pve fail with ENOTCONN: nothing is written to the directory below the mount. A unit that needs the tree at boot is ordered After=ringmaster-pmxcfs.service, which counts as started when it is mounted. Only while the agent is upgraded do programs wait instead.',
    ],
    [
      'Watching for changes',
      'inotify reports changes made on the same node only. To notice those of other nodes, read /etc/pve/.version repeatedly: its counters change with the members, the guests and the cluster-wide configuration files that it lists. For any other file, compare the modification time.',
    ],
  ],
  'Nodes that join or return': [
    'A node that joins gets the differences, compressed and in small pieces between the writes of the others, which do not wait for it. Members whose agents are of different generations write nothing together; "pvecm status" says which node needs the newer one.',
    'A node whose database was restored or lost takes the tree from the others. Until then its vote does not count for the tree: nothing is written before the other nodes are a majority by themselves, or all nodes are there. "pvecm expected" overrides this.',
    'When parts of a cluster with different trees meet again, the tree that is given up is kept beside the database and named in the log. The newest five are kept.',
  ],
  'Disks and databases that fail': [
    'A disk that fails makes its node read-only; the reason is in the log and in "pvecm status". A full disk does so until there is room again. A disk that does not sync, or does not answer for 30 s, counts as failed. The other nodes continue.',
    'A damaged database is not used. Backups are made at each start and daily, while writes continue; seven are kept. "pmxcfs restore" puts one in place and keeps what was there.',
  ],
  Speed: [
    'Measured by "npm run bench -- fs" on three nodes that share two cores: 1 100 to 1 300 overwrites of small files per second one after the other, which is twice what etcd does there, and 3 600 to 4 400 with 32 clients; 20 000 to 30 000 small files opened and read per second; a stat costs what it costs on a local disk.',
    '32 clients that create files in one directory at once make 1 500 to 2 000 a second. Directories are made and removed one after the other, because the kernel locks the one above until a majority has the change: 550 to 650 locks per second are taken and released. Both daemons of a node use 130 to 155 MiB after such a run.',
  ],
  Files: [
    ['/etc/pve', 'The tree, the same on all nodes.'],
    ['/var/lib/ringmaster/tree', 'The database config.db, its backups, and databases that were replaced.'],
  ],
  'See also': ['pvecm(1)'],
} as const;

/** `pmxcfs describe` and `pmxcfs prefer`. They ask the running pmxcfs, or else open its database. */
import { copyFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { InvalidArgumentError, type Command } from 'commander';
import { hasClusterConf } from '../../node/node-engine.ts';
import { eventLog } from '../../os/event-log.ts';
import { nodeLayout, type NodeLayout } from '../../os/layout.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { CopyControl } from '../../core/pmxcfs/control.ts';
import { DATABASE } from '../../pmxcfs/store/backups.ts';
import { StoreThread } from '../../pmxcfs/store/store-thread.ts';
import { TreeService } from '../../pmxcfs/tree-service.ts';
import type { CopyReport } from '../../core/replica/copy-report.ts';
import { messageOf } from '../../core/result.ts';
import { nodeId } from '../../core/totem/ids.ts';
import { NEVER, sameVersion } from '../../core/tree/types.ts';
import { complain, print } from '../terminal.ts';

const EXIT = { good: 0, failed: 1, missing: 3 } as const;
const ANSWER_MS = 10_000;

interface Copy {
  reportCopy(): CopyReport | Promise<CopyReport>;
  preferCopy(choice: number): Promise<void>;
}

const ignore = (): void => undefined;

async function withDatabase<T>(directory: string, work: (copy: Copy) => Promise<T>): Promise<T> {
  const { store, image } = await StoreThread.open(directory);
  try {
    const events = { changed: ignore, replaced: ignore, status: ignore, log: ignore, fault: ignore };
    const service = new TreeService({ store, image, self: nodeId(1), engine: null, events });
    return await work(service).finally(() => service.close());
  } finally {
    await store.close();
  }
}

/** A reader opens a duplicate, because its lock would keep pmxcfs from starting. */
async function withDuplicate<T>(directory: string, work: (copy: Copy) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(directory, 'check-'));
  try {
    for (const name of [DATABASE, `${DATABASE}-wal`])
      if (existsSync(join(directory, name))) copyFileSync(join(directory, name), join(folder, name));
    return await withDatabase(folder, work);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function run(
  layout: NodeLayout,
  open: typeof withDatabase,
  work: (copy: Copy) => Promise<void>,
): Promise<number> {
  using client = await connectSocket<CopyControl>(layout.fileSystemSocket, {}, ANSWER_MS).catch(() => null);
  const file = join(layout.treeState, DATABASE);
  if (client === null && !existsSync(file)) {
    complain(`${file} does not exist.\n`);
    return EXIT.missing;
  }
  try {
    await (client === null ? open(layout.treeState, work) : work(client.remote));
    return EXIT.good;
  } catch (error) {
    complain(`pmxcfs: ${messageOf(error)}\n`);
    return EXIT.failed;
  }
}

function formatReport({ provenance, version }: CopyReport): string {
  const { forced } = provenance;
  const changes = forced?.digest === provenance.files.digest ? 'no files changed' : 'files changed';
  return `Version:       ${version.epoch}.${version.index}
File digest:   ${provenance.files.digest.toString(16)}
Forced quorum: ${forced === null ? 'no' : `since version ${forced.version.epoch}.${forced.version.index}, ${changes}`}
Last choice:   ${provenance.choice || 'none'}
`;
}

const describeCopy = (isJson: boolean, layout: NodeLayout): Promise<number> =>
  run(layout, withDuplicate, async (copy) => {
    const report = await copy.reportCopy();
    print(isJson ? `${JSON.stringify(report)}\n` : formatReport(report));
  });

/** By default the choice is numbered by the time, so that the later of two choices wins although the sides cannot see each other. */
const preferCopy = (choice: number | undefined, layout: NodeLayout): Promise<number> =>
  run(layout, withDatabase, async (copy) => {
    if (!hasClusterConf(layout)) throw new Error('this node is not in a cluster, so there is no other copy');
    const { files, version } = await copy.reportCopy();
    if (sameVersion(version, NEVER) || files?.length === 0)
      throw new Error("/etc/pve is empty on this node, and would replace the other nodes' files. Nothing was changed.");
    await copy.preferCopy(choice ?? Math.floor(Date.now() / 1000));
    eventLog(layout, 'pmxcfs')('warning', "the administrator has chosen this node's /etc/pve for the next merge");
    print(
      "This node's /etc/pve wins when the missing nodes reconnect, and their own changes are set aside.\nThe choice has no effect if a node runs an agent version without this command.\n",
    );
  });

function parseChoice(text: string): number {
  if (!/^[1-9]\d{0,11}$/.test(text)) throw new InvalidArgumentError('It must be a whole number of 1 to 12 digits.');
  return Number(text);
}

export function addCopyCommands(program: Command, end: (exitCode: number) => void): void {
  program
    .command('describe')
    .description("show the version of this node's /etc/pve, and whether it was changed under a forced quorum")
    .option('--json', 'print JSON, with a digest of each file')
    .allowExcessArguments(false)
    .action(async ({ json = false }: { json?: boolean }) => end(await describeCopy(json, nodeLayout())));

  program
    .command('prefer')
    .description("keep this node's /etc/pve when it merges with that of nodes that are disconnected now")
    .option('--choice <number>', 'the highest choice wins (default: the time in seconds since 1970)', parseChoice)
    .allowExcessArguments(false)
    .action(async ({ choice }: { choice?: number }) => end(await preferCopy(choice, nodeLayout())));
}

/** `pmxcfs restore --missing` and `--accept-empty`: the two ways out for a cluster whose /etc/pve has lost its files. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { restoreEmptiedTree } from '../../changes/edit-files/restore-emptied.ts';
import { counted } from '../../core/counted.ts';
import { ACCEPT_EMPTY, AFTER_ACCEPTING } from '../../core/health/faults/emptied-tree.ts';
import type { EmptiedTree } from '../../core/health/observation/observation.ts';
import { readCopiedKeys } from '../../node/ssh/own-ssh.ts';
import { ownTaskLog } from '../../node/task-log/record-task.ts';
import { TreeClient } from '../../node/tree/tree-client.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { localConf } from '../../os/local-conf.ts';
import { checkDatabase } from '../../pmxcfs/store/store-check.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { Tree } from '../../core/tree/tree.ts';
import { complain, print } from '../terminal.ts';

type Work = (tree: TreeClient, emptied: EmptiedTree, conf: string) => Promise<string>;

/** Returns the exit code. */
async function whileEmptied(layout: NodeLayout, title: string, work: Work): Promise<number> {
  const tree = new TreeClient(layout);
  try {
    const status = await tree.status();
    const conf = localConf(layout).read();
    if (status === null) throw new Error('pmxcfs is not running. Start it first.');
    const { emptied, writability } = status;
    if (emptied === undefined || conf === null)
      throw new Error('/etc/pve has not lost its files. Nothing was changed.');
    if (writability.kind !== 'writable') throw new Error(`/etc/pve is read-only. ${writability.reason}`);
    const log = ownTaskLog(layout, (message) => complain(`${message}\n`));
    print(await log.record({ kind: 'restore-database', title }, UNWATCHED, () => work(tree, emptied, conf)));
    return 0;
  } catch (error) {
    complain(`pmxcfs restore: ${messageOf(error)}\n`);
    return 1;
  } finally {
    tree.close();
  }
}

function chooseBackup(given: string | undefined, { backup }: EmptiedTree): string {
  if (given !== undefined) return resolve(given);
  if (backup === undefined) throw new Error('pmxcfs is still reading its backups. Try again in a moment.');
  if (backup !== null) return backup.file;
  throw new Error(
    `this node has no backup of the cluster's files. Try the other nodes, or name a FILE. To continue without the files, run "${ACCEPT_EMPTY}". ${AFTER_ACCEPTING}`,
  );
}

export const restoreMissing = (given: string | undefined, layout: NodeLayout): Promise<number> =>
  whileEmptied(layout, 'Restore the lost files of /etc/pve', async (tree, emptied, conf) => {
    const file = chooseBackup(given, emptied);
    if (!existsSync(file)) throw new Error(`${file} does not exist.`);
    const { holds, problems } = checkDatabase(file);
    if (holds === null || problems.length > 0)
      throw new Error(`${file} is damaged: ${problems.join('; ')}. Nothing was changed.`);
    const { kept, written } = await restoreEmptiedTree(tree, holds.tree, { conf, keys: readCopiedKeys(layout) });
    const notes = kept.map(
      (path) => `/etc/pve/${path} was not restored, because it was written again after the loss.\n`,
    );
    return `${notes.join('')}Restored ${counted(written, 'file')} from ${file}. The cluster keeps its current corosync.conf.\n`;
  });

export const continueWithoutFiles = (layout: NodeLayout): Promise<number> =>
  whileEmptied(layout, 'Continue without the lost files of /etc/pve', async (tree, _emptied, conf) => {
    await restoreEmptiedTree(tree, new Tree(), { conf, keys: readCopiedKeys(layout) });
    return 'The cluster continues without the lost files. It keeps its corosync.conf and its SSH keys.\n';
  });

/**
 * Makes a host of its own of a node that has left its cluster ("Separate A Node Without Reinstalling" of the pvecm manual).
 * It keeps its own files and guests; the cluster's configuration and keys, and the files of the other nodes, are set aside.
 * Runs when pmxcfs starts; every step may be repeated.
 */
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { listedNodes } from '../../core/engine/settings.ts';
import { moveFile, syncDirectory } from '../../os/durable-file.ts';
import { qdeviceKeyFile } from '../../engine/qdevice/wire.ts';
import { holdFile } from '../../os/hold-file.ts';
import { acceptedKeyFile, previousKeyFile, type NodeLayout } from '../../os/layout.ts';
import { DATABASE } from '../../pmxcfs/store/backups.ts';
import { asideName, removeOldestAside } from '../../pmxcfs/store/replaced-databases.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import { TREE_CONF } from '../conf-write.ts';
import { forgetTookPart } from '../../pmxcfs/store/restore.ts';
import { forgetConfRecord } from '../conf-record.ts';
import type { TreeAccess } from '../node.ts';
import { forgetLogin } from '../ssh/node-keys.ts';
import { namesIn, removeAll, readOrNull } from '../tree/tree-files.ts';
import { forgetCertificates } from '../qdevice/certificates.ts';

/** The cluster's files that were set aside, for a person. Only root reads them. */
const formerFolder = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'former-cluster');

/** Sets the cluster's files of this node aside, so that it can join another cluster. Its engine must be stopped. */
export function setClusterFilesAside(layout: NodeLayout): void {
  const folder = formerFolder(layout);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const { corosyncConf, authkey, ringState } = layout;
  for (const path of [corosyncConf, authkey, acceptedKeyFile(layout), previousKeyFile(layout)]) {
    if (!existsSync(path)) continue;
    copyFileSync(path, join(folder, basename(path)));
    // Before the last file is gone, the copies are on stable storage.
    syncDirectory(folder);
    rmSync(path);
  }
  // Numbers of rings and votes: a new cluster begins anew (the chapter: "rm /var/lib/corosync/*").
  for (const name of existsSync(ringState) ? readdirSync(ringState) : [])
    if (/^(ringmaster-(ring|votes)-|ringid_)/.test(name)) rmSync(join(ringState, name), { force: true });
  // The cluster's QDevice must not hear of this node again.
  rmSync(qdeviceKeyFile(layout), { force: true });
  // A hold is about the former cluster, and would keep the node out of the next one.
  rmSync(holdFile(layout), { force: true });
  forgetCertificates();
  forgetConfRecord(layout);
  forgetTookPart(layout.home);
}

/** Keeps a copy of the whole tree beside the database, before the other nodes' files are removed from it. */
export function copyTree({ treeState }: Pick<NodeLayout, 'treeState'>): string | null {
  const database = join(treeState, DATABASE);
  if (!existsSync(database)) return null;
  const copy = asideName(treeState, 'before-leaving');
  const partial = `${copy}.unfinished`;
  if (existsSync(`${database}-wal`)) copyFileSync(`${database}-wal`, `${copy}-wal`);
  copyFileSync(database, partial);
  moveFile(partial, copy);
  removeOldestAside(copy);
  return copy;
}

/** Removes what belongs to the cluster and its other nodes from the tree. Returns the names of those nodes. */
export async function keepOwnFiles(tree: TreeAccess, hostname: string): Promise<string[]> {
  const others = (await namesIn(tree, 'nodes')).filter((name) => name !== hostname);
  for (const { name } of listedNodes((await readOrNull(tree, TREE_CONF)) ?? '').nodes)
    if (name !== null && name !== hostname) await forgetLogin(tree, name);
  for (const name of others) await removeAll(tree, `nodes/${name}`);
  for (const path of [FOLDER, `priv/${FOLDER}`]) await removeAll(tree, path);
  for (const name of ['', '.bak', '.new'].map((end) => `${TREE_CONF}${end}`)) await removeAll(tree, name);
  return others;
}

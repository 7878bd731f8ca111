/**
 * Brings the files of a backup back into an /etc/pve that has lost them. These are ordinary replicated writes, so pmxcfs keeps running,
 * nothing that was written since is replaced, and an interrupted restore can be repeated.
 */
import { renewHeldNotes } from '../../guests/firewall/held-files.ts';
import { listRunningGuests, RUNNING, type RunningGuest } from '../../guests/service/note-running.ts';
import type { TreeAccess } from '../../node/node.ts';
import { makeFolder, makeFoldersAbove, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { EMPTIED_FILE } from '../../core/tree/own-files.ts';
import type { Tree } from '../../core/tree/tree.ts';

const CONF = 'corosync.conf';
/** Locks, open changes and the reports of the nodes were true only at the time of the backup. */
const OUTDATED =
  /^(corosync\.conf(\.new)?$|priv\/lock\/|ringmaster\/(emptied\.json|rollout\.json|lock\.json|rolling|checkup\.json|(plans|health-questions|baselines|moves|guests|nodes|lost-logins|vm-support|running-guests)(\/|$)))/;
const GUEST = /^nodes\/[^/]+\/(qemu-server|lxc)\/(\d+)\.conf$/;

export interface CurrentFiles {
  /** The corosync.conf that this node runs. The one in the backup may be older, and the cluster would then refuse or install it. */
  readonly conf: string;
  /** This node's copies of the cluster's SSH keys, by their path in the tree. They include joins and removals since the backup. */
  readonly keys: ReadonlyMap<string, string>;
}

export interface Restored {
  readonly written: number;
  /** The files of the backup that were not restored, because they were written again since. */
  readonly kept: readonly string[];
}

/** A running guest belongs to the node that runs it. */
function chooseFiles(backup: Tree, running: readonly RunningGuest[]): Map<string, string> {
  const files = new Map<string, string>();
  for (const { data, inode, kind } of backup.all()) {
    const path = backup.pathOf(inode);
    if (kind !== 'file' || path === null || OUTDATED.test(path)) continue;
    const guest = running.find(({ vmid }) => String(vmid) === GUEST.exec(path)?.[2]);
    files.set(guest?.path ?? path, Buffer.from(data).toString('base64'));
  }
  for (const { path, text } of running) if (!files.has(path) && text !== '') files.set(path, toBase64(text));
  return files;
}

/** False when the file has other contents, or another node has a guest with its ID. */
async function create(tree: TreeAccess, path: string, contents: string): Promise<boolean> {
  await makeFoldersAbove(tree, path);
  try {
    return (
      (await tree.changeIf([{ path, contents: null }], { path, contents })) || (await tree.read(path)) === contents
    );
  } catch (error) {
    if (['EEXIST', 'EISDIR', 'ENOTDIR'].includes(errnoOf(error) ?? '')) return false;
    throw error;
  }
}

async function addLines(tree: TreeAccess, path: string, text: string): Promise<void> {
  const lines = `${text}\n${(await readOrNull(tree, path)) ?? ''}`.split('\n').filter((line) => line !== '');
  await makeFoldersAbove(tree, path);
  await tree.write(path, toBase64([...new Set(lines), ''].join('\n')));
}

export async function restoreEmptiedTree(tree: TreeAccess, backup: Tree, current: CurrentFiles): Promise<Restored> {
  const files = chooseFiles(backup, await listRunningGuests(tree));
  const kept: string[] = [];
  // A guest must find its storage and its firewall when its configuration appears.
  const ordered = [...files].sort(([a], [b]) => Number(GUEST.test(a)) - Number(GUEST.test(b)));
  for (const [path, text] of current.keys) await addLines(tree, path, text);
  for (const [path, contents] of ordered)
    if (!current.keys.has(path) && !(await create(tree, path, contents))) kept.push(path);
  for (const { inode, kind } of backup.all()) {
    const path = backup.pathOf(inode) ?? '';
    if (kind !== 'directory' || path === '' || OUTDATED.test(path) || !backup.isEmpty(inode)) continue;
    await makeFoldersAbove(tree, path);
    await makeFolder(tree, path);
  }
  await renewHeldNotes(tree, backup);
  await endAlarm(tree, current.conf);
  return { written: files.size - kept.length, kept };
}

/** The nodes follow the tree again from here on. Without corosync.conf it would count as emptied at once. */
async function endAlarm(tree: TreeAccess, conf: string): Promise<void> {
  await tree.changeIf([{ path: CONF, contents: null }], { path: CONF, contents: toBase64(conf) });
  await removeAll(tree, EMPTIED_FILE);
  await removeAll(tree, RUNNING);
}

/** Restores a set-aside file for `pvecm`, on any node. The app fetches the contents itself, and uses its normal write. */
import * as z from 'zod/mini';
import { guestOfPath } from '../../core/conf/guest-numbers.ts';
import { describeMissingCopy, whyNotRestorable } from '../../core/health/set-aside.ts';
import { TREE_CONF } from '../../node/conf-write.ts';
import type { Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { makeFolder, makeFoldersAbove } from '../../node/tree/tree-files.ts';
import { AGENT_PROGRAM } from '../../os/engine-preference.ts';
import { messageOf } from '../../core/result.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { restoreVersion } from '../edit-files/file-history.ts';
import { parseStored, type SetAsideRecord } from './record.ts';
import { describeRecord, findRecord, listGuestFiles, readOwnContents } from './review.ts';

/** Keeps the asked node from asking the others in turn. */
const ONLY_OWN = 'RINGMASTER_OWN_COPY';
const FETCH_MS = 60_000;
const shown = z.object({ contents: z.string() });

/** Base64, from this node or through SSH from one that has the database. Rejects with a sentence. */
export async function fetchContents(node: Node, record: SetAsideRecord, path: string): Promise<string> {
  const { copies, files, id, omitted } = record;
  const kind = files.find((file) => file.path === path)?.kind;
  if (kind === undefined && omitted === 0)
    throw new Error(`${path} is not among the set-aside changes. See "pvecm set-aside list ${id}".`);
  if (kind === 'folder') throw new Error(`${path} is an empty folder.`);
  if (kind === 'removed') throw new Error(`${path} was deleted before the merge, so it has no set-aside contents.`);
  const own = await readOwnContents(node, record, path);
  if (own !== null) return own;
  const holders = new Set(copies.flatMap((copy) => (copy.isGone || copy.node === node.hostname ? [] : copy.node)));
  const script = `${ONLY_OWN}=1 ${AGENT_PROGRAM} ${quoteAll(['pvecm', 'set-aside', 'show', '--json', '--', id, path])}`;
  const reasons: string[] = [];
  for (const holder of process.env[ONLY_OWN] === undefined && node.ssh !== null ? holders : []) {
    try {
      const { stdout } = await new Peers(node).run(holder, script, { timeoutMs: FETCH_MS });
      const contents = parseStored(shown, stdout.trim().split('\n').at(-1) ?? '')?.contents;
      if (contents !== undefined) return contents;
    } catch (error) {
      reasons.push(messageOf(error));
    }
  }
  const advice = holders.size === 0 ? [] : ['Run this command on one of those nodes.'];
  throw new Error([describeMissingCopy(copies), ...advice, ...reasons].join(' '));
}

export interface RestoreRequest {
  readonly id: string;
  readonly path: string;
  readonly to: string;
  readonly skipLock: boolean;
}

/** Resolves to notes for the administrator. Rejects with a sentence, and has then changed nothing. */
export async function restoreSetAside(node: Node, { id, path, skipLock, to }: RestoreRequest): Promise<string[]> {
  const { tree } = node;
  const record = await findRecord(tree, id);
  const only = { ...record, files: record.files.filter((file) => file.path === path) };
  const [file] = (await describeRecord(tree, only)).files;
  const obstacle = file === undefined || (file.kind !== 'removed' && to !== path) ? null : whyNotRestorable(file);
  if (obstacle !== null) throw new Error(obstacle);
  if (to === TREE_CONF)
    throw new Error(
      `corosync.conf must be applied, so that every node can roll it back. Run "pvecm set-aside diff ${id} ${quote(path)}", make the changes that you need in a copy of the current file, and run "pvecm conf apply COPY".`,
    );
  await refuseTakenVmid(node, path, to);
  try {
    if (file?.kind !== 'folder')
      return await restoreVersion(node, to, await fetchContents(node, record, path), { skipLock });
    await makeFoldersAbove(tree, to);
    await makeFolder(tree, to);
    return [];
  } catch (error) {
    const reason = WRITE_ERRORS[errnoOf(error) ?? ''];
    throw reason === undefined ? error : new Error(`${to} was not restored: ${reason}.`, { cause: error });
  }
}

const WRITE_ERRORS: Readonly<Record<string, string>> = {
  EACCES: '/etc/pve is read-only on this node',
  ESTALE: 'someone else has just changed it. Compare it again',
  EISDIR: 'it is a folder',
  ENOTDIR: 'a part of its path is a file',
};

/** Both partitions may have created a guest with this VMID, so the administrator decides whether it is the same one. */
async function refuseTakenVmid({ tree }: Node, path: string, to: string): Promise<void> {
  const vmid = guestOfPath(to);
  if (vmid === null) return;
  if (guestOfPath(path) !== null && path.split('/')[2] !== to.split('/')[2])
    throw new Error('A VM and a container cannot share a configuration file.');
  const owner = (await listGuestFiles(tree)).get(vmid);
  if (owner === undefined || owner === to) return;
  const sameGuest = owner.split('/')[2] === to.split('/')[2] ? ` If that is the same guest, add "--to ${owner}".` : '';
  throw new Error(
    `VMID ${vmid} now belongs to ${owner}, so nothing was changed.${sameGuest} To keep both, use --to with a file name that has a free VMID.`,
  );
}

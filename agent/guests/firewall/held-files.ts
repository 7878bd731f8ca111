/**
 * Holds back the firewall files of guests that were there before an upgrade. Earlier agents ignored them, so their rules would close
 * ports that nobody has asked to close. The notes are in the tree, so that they count on every node to which a guest migrates.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { guestFile, guestOfFile } from '../../core/firewall/conf/index.ts';
import { replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, namesIn, readOrNull, toBase64, unless } from '../../node/tree/tree-files.ts';
import type { Tree } from '../../core/tree/tree.ts';
import { allPublished, type PublishedRefusal } from '../reports/published-guests.ts';
import { digestOf } from './digest.ts';

/** Not in the folder of Ringmaster, which a node removes when it leaves its cluster. */
const noteOf = (vmid: number): string => `firewall/held/${vmid}`;
/** Exists once this node has no earlier agent's files left to note. */
const doneFile = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'guest-firewalls-noted');

export const heldRefusal = (vmid: number): PublishedRefusal => ({
  path: guestFile(vmid),
  line: null,
  reason:
    'These rules are not active, because the file was written for an older agent version that ignored this file. To activate the rules, edit the file or apply it unchanged.',
});

/** Changes with every write, also with one of the same text. Null when there is no such file. */
function versionOf(tree: TreeAccess, vmid: number): Promise<string | null> {
  const path = guestFile(vmid);
  return unless<string | null>('ENOENT', null, async () =>
    digestOf([(await tree.stat(path)).mtimeMs, await tree.read(path)]),
  );
}

export async function isHeld(tree: TreeAccess, vmid: number): Promise<boolean> {
  const noted = await readOrNull(tree, noteOf(vmid));
  return noted !== null && noted === (await versionOf(tree, vmid));
}

/** A restore gives the files new times. The notes must follow, or the rules that were held back would become active. */
export async function renewHeldNotes(tree: TreeAccess, backup: Tree): Promise<void> {
  for (const vmid of (await namesIn(tree, 'firewall/held')).map(Number)) {
    const file = backup.find(guestFile(vmid));
    if (!file.ok) continue;
    const contents = Buffer.from(file.value.data).toString('base64');
    const version = await versionOf(tree, vmid);
    const wasHeld = { path: noteOf(vmid), contents: toBase64(digestOf([file.value.mtimeS * 1000, contents])) };
    if (version !== null)
      await tree.changeIf([wasHeld, { path: guestFile(vmid), contents }], { ...wasHeld, contents: toBase64(version) });
  }
}

/** For a node without a tree, which has no files from an earlier agent. */
export function holdNothing(layout: Pick<NodeLayout, 'home'>): void {
  mkdirSync(layout.home, { recursive: true });
  replaceFile(doneFile(layout), '', 0o600);
}

/** Notes the files, once on each node. Resolves to false while that must wait for quorum. */
export async function holdEarlierFiles(
  layout: Pick<NodeLayout, 'home'>,
  { log, tree }: Pick<Node, 'log' | 'tree'>,
): Promise<boolean> {
  if (existsSync(doneFile(layout))) return true;
  const status = await tree.status();
  if (status?.synced !== true || status.writability.kind !== 'writable') return false;
  const published = [...(await allPublished(tree)).values()];
  for (const vmid of (await namesIn(tree, 'firewall')).flatMap((name) => guestOfFile(`firewall/${name}`) ?? [])) {
    const path = noteOf(vmid);
    const version = await versionOf(tree, vmid);
    // A node that was upgraded before this one follows the file already.
    if (version === null || published.some(({ firewalls }) => firewalls?.[vmid] !== undefined)) continue;
    await makeFoldersAbove(tree, path);
    if (await tree.changeIf([{ path, contents: null }], { path, contents: toBase64(version) }))
      log('warning', `${guestFile(vmid)}: ${heldRefusal(vmid).reason}`);
  }
  holdNothing(layout);
  return true;
}

const AGAIN_MS = 500;

/** Notes the files as soon as there is quorum, also on a node that runs no guests: a file that is written later is not held. */
export function holdWithQuorum(layout: Pick<NodeLayout, 'home'>, ports: Pick<Node, 'log' | 'tree'>): void {
  const again = (): void => void setTimeout(() => holdWithQuorum(layout, ports), AGAIN_MS).unref();
  holdEarlierFiles(layout, ports).then((isDone) => isDone || again(), again);
}

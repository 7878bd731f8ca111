/** Keeps the last correct cluster.fw and VMID.fw in the tree, for the node that starts a guest after a failover. */
import { CLUSTER_FILE, diagnoseFirewall, guestFile, kindOfFile } from '../../core/firewall/conf/index.ts';
import type { TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, namesIn, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import type { FirewallFiles } from './firewall-texts.ts';

const LAST_GOOD = `${FOLDER}/good-firewalls`;
const copyOf = (path: string): string => `${LAST_GOOD}/${path.replace(/^firewall\/|\.fw$/g, '')}`;

/** Null when none is known. */
export const lastGoodText = (tree: TreeAccess, path: string): Promise<string | null> => readOrNull(tree, copyOf(path));

/** `own`: the guests of this node that follow their files. */
export async function keepGoodTexts(tree: TreeAccess, files: FirewallFiles, own: readonly number[]): Promise<void> {
  const paths = (await files.guests()).map(guestFile);
  // The rules of a guest that is gone must not fall to the next guest with its number.
  const needed = new Set(paths.length === 0 ? [] : [CLUSTER_FILE, ...paths].map(copyOf));
  for (const name of await namesIn(tree, LAST_GOOD))
    if (!needed.has(`${LAST_GOOD}/${name}`)) await removeAll(tree, `${LAST_GOOD}/${name}`);
  if (paths.length === 0) return;
  const cluster = await files.textOf(CLUSTER_FILE);
  for (const path of [CLUSTER_FILE, ...own.map(guestFile)].filter(files.isInTree)) {
    const text = await files.textOf(path);
    if (text === (await lastGoodText(tree, path))) continue;
    if (diagnoseFirewall(text, { file: kindOfFile(path), cluster }).some(({ severity }) => severity === 'error'))
      continue;
    await makeFoldersAbove(tree, copyOf(path));
    await tree.write(copyOf(path), toBase64(text));
  }
}

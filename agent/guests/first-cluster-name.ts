/**
 * Keeps the name that the cluster had before it was first renamed. A machine without `smbios1: uuid=` gets its UUID, its MAC
 * addresses and its cloud-init instance from that name (vm/domain-xml.ts), and must keep them.
 */
import type { Node, TreeAccess } from '../node/node.ts';
import { readOrNull, toBase64 } from '../node/tree/tree-files.ts';
import { FOLDER } from '../core/tree/file-calls.ts';

const FILE = `${FOLDER}/first-cluster-name`;

export const firstClusterName = async (node: Pick<Node, 'engine' | 'hostname' | 'tree'>): Promise<string> =>
  (await readOrNull(node.tree, FILE))?.trim() ?? node.engine.status()?.clusterName ?? node.hostname;

/** Does nothing when the cluster was renamed before. */
export const keepFirstClusterName = async (tree: TreeAccess, name: string): Promise<void> =>
  void (await tree.changeIf([{ path: FILE, contents: null }], { path: FILE, contents: toBase64(`${name}\n`) }));

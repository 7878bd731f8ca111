/** A node in memory whose /etc/pve has the files of a fixture. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { memoryNode, type MemoryNode } from '../members/memory-node.ts';

/** The files are in the subfolder `tree`. */
export function nodeWith(folder: string): MemoryNode {
  const node = memoryNode('pve1');
  const tree = join(folder, 'tree');
  for (const entry of readdirSync(tree, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) node.tree?.set(relative(tree, path), readFileSync(path, 'utf8'));
  }
  return node;
}

/** Compares a set-aside database with the present /etc/pve. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { modelOf } from '../../core/conf/read-model.ts';
import { TREE_CONF } from '../../node/conf-write.ts';
import { readDatabase } from '../../pmxcfs/store/read-database.ts';
import { treeOf, type Tree } from '../../core/tree/tree.ts';
import { findLostChanges, withoutGuestLock, type LostChange, type Side } from './lost-changes.ts';
import { fitFiles, SET_ASIDE_FORMAT, type LostFile, type SetAsideRecord } from './record.ts';

export const sha256 = (data: Uint8Array | string): string => createHash('sha256').update(data).digest('hex');

/** Rejects when the database cannot be read. */
export async function readCopy(file: string): Promise<Side> {
  const { nodes, nextInode, ...history } = await readDatabase(file);
  const tree = treeOf(nodes, nextInode);
  if (!tree.ok) throw new Error(`${file} is damaged: ${tree.error}`);
  return { ...history, tree: tree.value };
}

function clusterNameIn(tree: Tree): string | null {
  const conf = tree.find(TREE_CONF);
  return conf.ok ? modelOf(Buffer.from(conf.value.data).toString('utf8')).totem.clusterName : null;
}

const describeChange = ({ kind, node, path }: LostChange): LostFile => ({
  path,
  kind,
  digest: kind === 'written' ? sha256(withoutGuestLock(path, node.data)) : null,
  writtenMs: kind === 'removed' ? null : node.mtimeS * 1000,
  version: [node.version.epoch, node.version.index],
});

export interface CopyComparison {
  readonly file: string;
  readonly self: { readonly nodeId: number; readonly name: string };
  present(): Side;
  /** This process has set it aside. An older one may stem from a cluster that the node has left. */
  readonly isFresh: boolean;
}

/** Null when the database holds no lost change of this cluster. Rejects when it cannot be read. */
export async function examineCopy({ file, isFresh, present, self }: CopyComparison): Promise<SetAsideRecord | null> {
  const copy = await readCopy(file);
  const winner = present();
  const { changes, fork, isCertain, isRelated } = findLostChanges(copy, winner, self.name);
  if (changes.length === 0) return null;
  if (!isFresh && !isRelated) {
    const [former, current] = [copy, winner].map(({ tree }) => clusterNameIn(tree));
    if (former !== null && current !== null && former !== current) return null;
  }
  return {
    format: SET_ASIDE_FORMAT,
    id: sha256(fork).slice(0, 8),
    atMs: Math.round(statSync(file).mtimeMs),
    isCertain,
    copies: [{ nodeId: self.nodeId, node: self.name, file, isGone: false }],
    ...fitFiles(changes.map(describeChange)),
  };
}

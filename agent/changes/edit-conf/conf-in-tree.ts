/** The tree's corosync.conf follows the record of a rollout. The node that takes the record on calls this before each change of it. */
import { modelOf } from '../../core/conf/read-model.ts';
import { listedNodes } from '../../core/engine/settings.ts';
import type { ExpectedFile } from '../../core/pmxcfs/control.ts';
import { keepFirstClusterName } from '../../guests/first-cluster-name.ts';
import { TREE_CONF } from '../../node/conf-write.ts';
import { writeRemoved } from '../../rollout/news/removed-nodes.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import { renameNodeKeys } from '../../node/ssh/node-keys.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { isByHand, type ConfRollout } from '../../core/rollout/record.ts';
import type { Renaming } from '../addresses-and-names/renaming.ts';
import type { RecordRead } from '../../rollout/store.ts';

/**
 * Keeps the text of a person when the nodes refuse it. The person can correct it and move it to corosync.conf again.
 */
export const REFUSED_CONF = `${TREE_CONF}.refused`;

type Ports = Pick<ConfPartPorts, 'clock' | 'log' | 'sealingKey' | 'tree'>;

/**
 * `after` is installed in the tree when the nodes install it, and `before` is restored when it is rolled back. Resolves to the files
 * that must still be like that when the record becomes `next`.
 */
export async function changeTreeConf(
  ports: Ports,
  renaming: Renaming,
  record: RecordRead,
  next: ConfRollout,
): Promise<readonly ExpectedFile[]> {
  const { tree } = ports;
  const { change, outcome, stage, stages } = next;
  if (outcome?.kind === 'confirmed') await recordRemovals(ports, next);
  const installs = stages.findIndex(({ name, between }) => name === 'install' && between === undefined);
  const before = { path: TREE_CONF, contents: toBase64(change.before) };
  const after = { path: TREE_CONF, contents: toBase64(change.after) };
  await renaming.moveFiles(record.rollout, next);
  const [oldName = null, name] = [change.before, change.after].map((text) => modelOf(text).totem.clusterName);
  if (oldName !== null && oldName !== name) await keepFirstClusterName(tree, oldName);
  if (outcome !== null) {
    const old = listedNodes(change.before).nodes;
    const present = listedNodes(change.after).nodes;
    await (outcome.kind === 'confirmed' ? renameNodeKeys(tree, old, present) : renameNodeKeys(tree, present, old));
  }
  if (outcome !== null && outcome.kind !== 'confirmed') {
    if (isByHand(next)) await tree.changeIf([record.file, after], { ...after, path: REFUSED_CONF });
    await tree.changeIf([record.file, after], before);
    return [];
  }
  if (record.rollout?.stage === installs - 1 && stage === installs) {
    await tree.changeIf([record.file, before], { ...before, path: `${TREE_CONF}.bak` });
    await tree.changeIf([record.file, before], after);
  }
  return next.undo !== null || stage === 0 ? [] : [stage < installs ? before : after];
}

/** Records the removed nodes in the tree once the others run without them. */
async function recordRemovals({ clock, log, sealingKey, tree }: Ports, rollout: ConfRollout): Promise<void> {
  const { author: by, change } = rollout;
  const { nodes } = listedNodes(change.before);
  for (const { nodeId, name } of change.leaving ?? []) {
    const addresses = nodes.find((node) => node.nodeId === nodeId)?.addresses.map(({ address }) => address) ?? [];
    await writeRemoved(tree, {
      nodeId,
      name,
      addresses,
      by,
      atMs: clock.now(),
      key: sealingKey(),
      wasOffline: !rollout.nodes.includes(nodeId),
      traces: null,
    });
    log('notice', `${by} removed ${name} from the cluster`);
  }
}

/** Takes a node that has not joined out of corosync.conf. */
import { fitVotes, raiseConfigVersion, removeNode } from '../../core/conf/index.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import { confStages } from '../edit-conf/apply.ts';
import { ConfChanged } from '../../node/conf-write.ts';
import { authorOf, type Node } from '../../node/node.ts';
import type { Say } from '../../core/procedure.ts';
import { newRollout, untilEnded } from '../../rollout/run-rollout.ts';
import { beginRollout, RolloutOpen } from '../../rollout/store.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { writableConf } from '../edit-conf/writable-conf.ts';

/** Resolves to the version that every node runs afterwards, or to null when the node was not in the file. */
export async function takeOut(self: Node, nodeId: number, signal: AbortSignal, say: Say): Promise<number | null> {
  for (;;) {
    const { text: before } = await writableConf(self, signal, say);
    const { nodelist, totem } = modelOf(before);
    if (!nodelist.some((node) => node.nodeId === nodeId)) {
      say('the node is not listed in corosync.conf');
      return null;
    }
    const edited = removeNode(before, nodeId);
    if (!edited.ok) throw new Error(edited.error);
    const fromVersion = totem.configVersion ?? 0;
    const { text: after, version } = raiseConfigVersion(fitVotes(edited.value), fromVersion);
    const asked = `Remove node ${nodeId}, which has not joined, from corosync.conf`;
    const status = await engineStatus(self);
    if (status === null) throw new Error('this node is not in a cluster');
    const rollout = newRollout({
      node: self,
      status,
      author: authorOf(self),
      stages: confStages(status.engine, 'reload'),
      change: { kind: 'conf', fromVersion, version, before, after, method: 'reload', sentences: [], asked },
    });
    try {
      await beginRollout(self.tree, rollout);
    } catch (error) {
      if (!(error instanceof ConfChanged || error instanceof RolloutOpen)) throw error;
      say('the cluster was changed concurrently: reading corosync.conf again');
      continue;
    }
    const { kind, reason } = await untilEnded(self, rollout.id, signal);
    if (kind !== 'confirmed') throw new Error(reason);
    return version;
  }
}

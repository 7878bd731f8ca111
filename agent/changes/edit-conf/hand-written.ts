/**
 * Makes the rollout for a corosync.conf that somebody has written into /etc/pve. The file is in the tree from the beginning, so
 * that the writer's `mv` need not wait. Pure.
 *
 * When the nodes refuse the file, the tree gets back the file that they run, as after an apply, and the text of the person is
 * kept beside it as corosync.conf.refused. Real pmxcfs leaves the refused text in its place. But then the next join or edit
 * would begin with a file that no node uses, and a node that starts would find two different files.
 */
import { dialectOfEngine } from '../../conf/engines.ts';
import type { Writer } from '../../rollout/task-log/hand-edit.ts';
import { plannedChanges, setConfigVersion } from '../../conf/index.ts';
import { confStages } from './apply.ts';
import { changesAbsentNode, harmToRing } from '../../rollout/harm-to-ring.ts';
import { modelOf, versionOf } from '../../node/conf-write.ts';
import { BY_HAND, isByHand, type Rollout } from '../../rollout/record.ts';
import { addedBy } from '../../rollout/kinds/conf-change.ts';
import { newRollout, type Begun } from '../../rollout/run-rollout.ts';

/**
 * People often add a node to the file first and start that node later. When its vote is missing for the quorum, the others wait
 * this long for it before they roll back. Milliseconds.
 */
const START_MS = 150_000;

export const awaitsNode = (rollout: Rollout): boolean =>
  isByHand(rollout) && rollout.stages.some(({ name, withinMs }) => name === 'load' && withinMs === START_MS);

export function rolloutByHand(
  { node, status }: Pick<Begun, 'node' | 'status'>,
  { before, after }: { readonly before: string; readonly after: string },
  { asked, author, from }: Writer,
): Rollout {
  const [present, next] = [modelOf(before), modelOf(after)];
  const added = addedBy({ before, after }).map(({ nodeId }) => nodeId);
  const harm = (joining: readonly number[]): string | null =>
    harmToRing(status, present, next, { joining, isOurs: true, restarts: false });
  const refusal = harm(added) ?? changesAbsentNode(present, next, status.members);
  const awaits = harm([]) !== null;
  const [fromVersion, version] = [versionOf(before) ?? 0, versionOf(after) ?? 0];
  const dialect = dialectOfEngine(status.engine);
  const sentences = plannedChanges(before, setConfigVersion(after, fromVersion), dialect).map((one) => one.sentence);
  const rollout = newRollout({
    node,
    status,
    author,
    // An edit of this file never restarts an engine: settings that need a restart wait until a person restarts it.
    change: { kind: 'conf', fromVersion, version, before, after, method: 'reload', sentences, asked },
    stages: confStages(status.engine, 'reload').map((stage) =>
      awaits && stage.name === 'load' ? { ...stage, withinMs: START_MS } : stage,
    ),
  });
  const undo = refusal === null ? null : { by: node.hostname, reason: refusal };
  return { ...rollout, id: `${BY_HAND}${rollout.id}`, from, undo };
}

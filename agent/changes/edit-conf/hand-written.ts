/**
 * Makes the rollout for a corosync.conf that somebody has written into /etc/pve. The file is in the tree from the beginning, so
 * that the writer's `mv` need not wait. Pure.
 *
 * When the nodes refuse the file, the tree gets back the file that they run, as after an apply, and the text of the person is
 * kept beside it as corosync.conf.refused. Real pmxcfs leaves the refused text in its place. But then the next join or edit
 * would begin with a file that no node uses, and a node that starts would find two different files.
 */
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { modelOf, versionOf } from '../../core/conf/read-model.ts';
import type { Writer } from '../../rollout/task-log/hand-edit.ts';
import { plannedChanges, setConfigVersion, type CorosyncConf } from '../../core/conf/index.ts';
import { confStages } from './apply.ts';
import { proposalOf, whyRefused } from '../../core/conf/refusals/refusals.ts';
import { costsQuorum, cutsMemberOff } from '../../core/conf/refusals/ring.ts';
import type { MemberStatus } from '../../core/engine/engine.ts';
import { BY_HAND, isByHand, type Rollout } from '../../core/rollout/record.ts';
import { addedBy } from '../../core/rollout/kinds/conf-change.ts';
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
  const present = modelOf(before);
  const next = modelOf(after);
  const added = addedBy({ before, after }).map(({ nodeId }) => nodeId);
  const dialect = dialectOfEngine(status.engine);
  const facts = { dialect, hasTree: true, ring: status };
  const harm = (joining: readonly number[]): string | null =>
    whyRefused(proposalOf(before, after, { facts, joining, restarts: false }), [cutsMemberOff, costsQuorum]);
  const refusal = harm(added) ?? changesAbsentNode(present, next, status.members);
  const awaits = harm([]) !== null;
  const fromVersion = versionOf(before) ?? 0;
  const version = versionOf(after) ?? 0;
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

/**
 * Why the file must wait for a node that is not in the ring, or null. Only that node can check its new address, and with
 * a wrong address the others would never reach it again.
 */
function changesAbsentNode(
  before: CorosyncConf,
  after: CorosyncConf,
  members: readonly Pick<MemberStatus, 'nodeId' | 'name' | 'state'>[],
): string | null {
  const entry = (conf: CorosyncConf, id: number): string =>
    JSON.stringify(conf.nodelist.find(({ nodeId }) => nodeId === id)?.addresses ?? null);
  const changed = members.find(
    ({ nodeId, state }) =>
      state === 'absent' && entry(after, nodeId) !== 'null' && entry(before, nodeId) !== entry(after, nodeId),
  );
  if (changed === undefined) return null;
  const name = changed.name ?? `node ${changed.nodeId}`;
  return `the address of ${name} would change while it is offline, so the new address cannot be verified`;
}

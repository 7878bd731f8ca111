/** Ends the trial of an apply: keeps the file when the cluster is as healthy as planned, or rolls it back. */
import { describeLosses, whyNotKept, type ApplyHealth } from '../../core/health/baseline/compare.ts';
import { withoutFullStop } from '../../core/typography.ts';
import { readTreeConf, TREE_CONF } from '../../node/conf-write.ts';
import type { Node } from '../../node/node.ts';
import { toBase64 } from '../../node/tree/tree-files.ts';
import { engineStatus } from '../../node/wait-for.ts';
import { steered, type Grounds } from '../../rollout/decide.ts';
import { isOfConf, isOpen, joiningOf, stageOf, titleOf, wordsOf, type ConfRollout } from '../../core/rollout/record.ts';
import { requestRollback, untilRolledBack } from '../../rollout/run-rollout.ts';
import { changeRecord, endedRollouts, findRollout, lastRollout, readRecord } from '../../rollout/store.ts';
import { examineRollback, examineTrial, type BaselinedApply } from './health/apply-health.ts';
import { readBaseline, removeBaseline } from './health/baseline-file.ts';
import { restartStoppedTimer } from './restart-timer.ts';

export interface Ending {
  readonly words: string;
  /** Null for an apply that an older agent has begun, and when nothing was changed. */
  readonly health: ApplyHealth | null;
}

/** The cluster is worse than planned. The trial goes on. */
export class NotKept extends Error {
  override readonly name = 'NotKept';
  readonly health: ApplyHealth;

  constructor(reason: string, health: ApplyHealth) {
    super(reason);
    this.health = health;
  }
}

/**
 * Confirms the apply that waits for it. Rejects when there is none, or it is too late, and with NotKept for a loss whose key is not
 * among `accepted`.
 */
export async function confirmApply(node: Node, author: string, accepted: readonly string[] = []): Promise<Ending> {
  const { rollout } = await readTrialRecord(node);
  const { after, version } = rollout.change;
  const baseline = await readBaseline(node.tree, rollout);
  if (baseline !== null) await engineStatus(node);
  const health = baseline === null ? null : await examineTrial(node, { rollout, baseline }, accepted);
  for (;;) {
    const { record, rollout: present } = await readTrialRecord(node);
    if (present.id !== rollout.id) throw new Error(`the confirmation period for version ${version} has already ended`);
    const refusal = health === null ? null : whyNotKept(health, accepted);
    if (health !== null && refusal !== null) throw new NotKept(refusal, health);
    const losses = describeLosses(health?.losses ?? []);
    const reason =
      losses === ''
        ? 'it was confirmed'
        : `it was confirmed, and these problems were accepted: ${withoutFullStop(losses)}`;
    const course = { kind: 'end', outcome: 'confirmed', by: author, reason } as const;
    const next = steered(present, course, { by: author, atMs: node.clock.now() });
    if (await changeRecord(node.tree, record, next, [{ path: TREE_CONF, contents: toBase64(after) }])) {
      node.log('notice', `${author} confirmed corosync.conf version ${version}`);
      if (baseline !== null) await removeBaseline(node.tree, rollout);
      return { words: `Version ${version} is confirmed.${losses === '' ? '' : ` Accepted: ${losses}`}`, health };
    }
    if ((await readTreeConf(node)) !== after)
      throw new Error(`version ${version} cannot be confirmed: corosync.conf in /etc/pve was changed in the meantime`);
  }
}

/** Rejects unless an apply waits for its confirmation. */
async function readTrialRecord({ tree }: Pick<Node, 'tree'>) {
  const record = await readRecord(tree);
  const { rollout } = record;
  if (!isOfConf(rollout) || !isOpen(rollout)) {
    const last = (await endedRollouts(tree)).find(isOfConf)?.outcome ?? null;
    const how = last?.kind === 'confirmed' ? 'confirmed' : 'rolled back';
    const words = last === null ? '' : ` The last change was ${how} by ${last.by}: ${last.reason}.`;
    throw new Error(`no change is waiting for confirmation.${words}`);
  }
  const { version } = rollout.change;
  if (joiningOf(rollout).length > 0)
    throw new Error(`${titleOf(rollout)} needs no confirmation and completes automatically`);
  if (rollout.undo !== null)
    throw new Error(`version ${version} is already being rolled back (${rollout.undo.reason})`);
  if (stageOf(rollout).name !== 'confirm')
    throw new Error(`version ${version} cannot be confirmed yet: it is not in effect on every node`);
  return { record, rollout: rollout as ConfRollout };
}

/** Rolls the open apply back. Resolves when the cluster is as healthy as before, or has had the time for that. */
export async function rollBackApply(
  node: Node,
  author: string,
  grounds: Grounds = { reason: `${author} rolled it back`, cause: { code: 'person' } },
): Promise<Ending> {
  const wasOnTrial = node.onTrial() !== null;
  const ended = await restartStoppedTimer(node, author);
  if (ended !== null) return { words: ended, health: null };
  const rollout = await lastRollout(node.tree);
  const baseline = rollout === null ? null : await readBaseline(node.tree, rollout);
  if (
    !isOfConf(rollout) ||
    !isOpen(rollout) ||
    !(await requestRollback(node, rollout.id, { by: author, ...grounds }))
  ) {
    // The app asks all nodes whose timers have stopped at once, so another one may have finished the rollback meanwhile.
    const last = wasOnTrial ? await lastRollout(node.tree) : null;
    if (isOfConf(last) && last.outcome?.kind === 'reverted')
      return { words: await untilRolledBack(node, last.id), health: null };
    throw new Error('no change is in progress; there is nothing to roll back');
  }
  node.log('notice', `${author} is rolling back corosync.conf version ${rollout.change.version}`);
  const words = await untilRolledBack(node, rollout.id);
  return baseline === null ? { words, health: null } : verifyRollback(node, { rollout, baseline }, words);
}

/** Replaces `words`, which rest on the record alone, by the result of the comparison. */
export async function verifyRollback(node: Node, apply: BaselinedApply, words: string): Promise<Ending> {
  const { rollout } = apply;
  const outcome = (await findRollout(node.tree, rollout.id).catch(() => null))?.outcome ?? null;
  if (outcome !== null && outcome.kind !== 'reverted') return { words, health: null };
  const health = await examineRollback(node, apply);
  if (health.losses.length === 0) return { words: wordsOf(rollout).rolledBack, health };
  const incomplete = `The rollback to version ${rollout.change.fromVersion} is not complete. ${describeLosses(health.losses)}`;
  node.log('warning', incomplete);
  return { words: outcome === null ? `${incomplete} ${words}` : incomplete, health };
}

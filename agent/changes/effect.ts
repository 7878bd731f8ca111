/**
 * What a command or a call of the app does to the cluster. Each one declares it (cli/command-effects.ts, rpc/call-effects.ts), and
 * so gets its entry in the log of tasks and its turn among other changes.
 */
import { createHash } from 'node:crypto';
import { tryLock } from '../guests/gate/process-lock.ts';
import type { ChangeStage } from '../core/health/change-gate.ts';
import { authorOf, type Node } from '../node/node.ts';
import type { TaskBegun } from '../node/task-log/record-task.ts';
import { waitAtMost } from '../node/wait-for.ts';
import { UNWATCHED } from '../core/procedure.ts';
import { asNextRollout, withClusterLock, type Waiting } from '../rollout/wait-turn.ts';
import { checkGate, checkLocalFileSystem, checkPlannedFaults, checkVersions } from './check-gate.ts';
import type { HaRuleRequest } from './ha/ha-requests.ts';

export interface Effect {
  /**
   * Its entry in the log. `none`: it only reads. `own`: the change records a task itself, or begins or ends a rollout, whose record is
   * the task. A title names no values of options, which may be passwords.
   */
  readonly task: 'none' | 'own' | TaskBegun;
  /**
   * What it waits for. `rollout`: other changes of the cluster. `cluster`: the same, and it then has the cluster's lock. `node`: other
   * such changes of this node. Without it, the change is atomic, or must work during another one.
   */
  readonly turn?: 'rollout' | 'cluster' | 'node';
  /** It is refused on a cluster that cannot carry a change (health/change-gate.ts). */
  readonly gate?: ChangeStage;
  /** It also runs beside agents of another release, because it upgrades them, ends a change, or concerns only this node. */
  readonly allowsMixed?: true;
}

export const READS = { task: 'none' } as const satisfies Effect;
export const RECORDS_ITSELF = { task: 'own' } as const satisfies Effect;
export const ALWAYS_RUNS = { task: 'own', allowsMixed: true } as const satisfies Effect;

/** `what` names the work to others who wait for it. */
export async function withEffect<T>(
  node: Node,
  { allowsMixed, gate, task, turn }: Effect,
  asked: Waiting & { readonly what: string; readonly author?: string },
  work: () => Promise<T>,
): Promise<T> {
  // A host without a tree has no agent, and may belong to Proxmox VE or Pacemaker: nothing is written there.
  if (!node.files.hasTree()) return work();
  // A node that was removed must be able to leave.
  const isGated = gate !== undefined && node.leftCluster() === null;
  if (isGated) await checkLocalFileSystem(node);
  if (isGated && gate !== 'keep') await checkPlannedFaults();
  const isChange = task !== 'none' || gate === 'plan';
  if (isChange && allowsMixed !== true && turn !== 'node' && gate !== 'keep') await checkVersions(node);
  const checked = isGated ? () => checkGate(node, gate).then(work) : work;
  const recorded = typeof task === 'string' ? checked : () => node.tasks.record(task, UNWATCHED, checked);
  if (turn === undefined) return recorded();
  if (turn === 'node') return withNodeLock(node, asked, recorded);
  return turn === 'rollout'
    ? asNextRollout(node, asked, recorded)
    : withClusterLock(node, { author: authorOf(node), ...asked }, recorded);
}

async function withNodeLock<T>(node: Node, { say, signal, withinMs }: Waiting, work: () => Promise<T>): Promise<T> {
  // The nodes of a lab without root share their sockets.
  const name = `node-${createHash('sha256').update(node.paths.tree).digest('hex').slice(0, 16)}`;
  const other = `another pvecm command is changing ${node.hostname}`;
  let unlock = await tryLock(name);
  if (unlock === null) say(`Waiting for another change to finish (timeout: ${withinMs / 1000} s): ${other}.`);
  unlock ??= await waitAtMost(node, signal, withinMs, 'another change is still in progress', async () => {
    const found = await tryLock(name);
    return found === null ? { missing: other } : { found };
  });
  return work().finally(unlock);
}

export const standbyTask = (node: string, isStandby: boolean): TaskBegun =>
  isStandby
    ? { kind: 'begin-standby', title: `Put ${node} into standby` }
    : { kind: 'end-standby', title: `Take ${node} out of standby` };

export const pauseTask = (isPaused: boolean): TaskBegun =>
  isPaused
    ? { kind: 'pause-ha', title: 'Pause HA: turn maintenance mode on' }
    : { kind: 'resume-ha', title: 'Resume HA: turn maintenance mode off' };

export function ruleTask(rule: HaRuleRequest, isWanted: boolean): TaskBegun {
  const names = rule.names.join(' and ');
  const words = rule.kind === 'prefer' ? `prefer ${rule.node} for ${names}` : `keep ${names} ${rule.kind}`;
  return isWanted
    ? { kind: 'set-ha-rule', title: `Set the HA rule: ${words}` }
    : { kind: 'remove-ha-rule', title: `Remove the HA rule: ${words}` };
}

export const clearTask = (name: string): TaskBegun => ({
  kind: 'clear-ha-error',
  title: `Clear the HA error of ${name}`,
});

/** pmxcfs is the rollback timer of a node with our agent. This module finds a trial that it will not end. */
import { isFileSystemHang } from '../core/health/change-gate.ts';
import { fault, type NodeFinding } from '../core/health/node/fault.ts';
import { TIMER_STOPPED } from '../core/health/observation/stopped-timer.ts';
import type { Node } from '../node/node.ts';
import { instantOn } from '../os/boot-id.ts';
import type { NodeLayout } from '../os/layout.ts';
import { timeLeft } from '../core/stored-deadline.ts';
import type { ServiceState } from '../os/supervisor-control.ts';
import { openTrial } from '../rollout/trial-disk.ts';

/** A pmxcfs that works waits longer than its deadline only for a node that joins. */
const OVERDUE_MS = 300_000;

export async function findStoppedTimer(
  layout: NodeLayout,
  { files, services }: Pick<Node, 'files' | 'services'>,
  states: readonly ServiceState[],
  outage: NodeFinding | null,
): Promise<NodeFinding[]> {
  const trial = openTrial(layout);
  if (trial === null || outage?.id === 'starting' || files.readConf() !== trial.change.after) return [];
  const leftMs = timeLeft(trial, instantOn(layout));
  const isStopped = states.some(({ name, state }) => name === 'pmxcfs' && state !== 'running');
  const isDown = outage !== null && (isStopped || isFileSystemHang(outage));
  // Before the countdown, the change itself may restart pmxcfs.
  if (leftMs > -OVERDUE_MS && !(isDown && (trial.confirming || leftMs <= 0))) return [];
  const cause = `the rollback timer for corosync.conf version ${trial.change.version} has stopped`;
  const step = `run "${services.command('restart', 'pmxcfs')}"`;
  return [{ ...fault('machine', TIMER_STOPPED, cause, step), severity: 'error' }];
}

/** Refuses to arm HA in the middle of an apply that restarts Corosync, because its rollback relies on a disarmed HA. Pure. */
import type { ApplyMethod } from '../../rollout/kinds/conf-change.ts';

interface OpenChange {
  readonly method: ApplyMethod;
  /** `stalled`: no node will roll back by itself any more. */
  readonly phase: 'confirm' | 'effect' | 'install' | 'prepare' | 'revert' | 'stalled';
}

/** Sentences for the administrator, or null when HA may be armed. */
export function whyNotArmed(change: OpenChange | null | undefined): string | null {
  if (change === null || change === undefined || change.method === 'reload' || change.phase === 'stalled') return null;
  const harm = 'With HA active, that would stop guests and resources, or reset nodes.';
  return change.phase === 'confirm'
    ? `A change of corosync.conf is on trial, and its rollback would restart Corosync. ${harm} Keep the change or roll it back first.`
    : `A change of corosync.conf is ${change.phase === 'revert' ? 'being rolled back' : 'in progress'}, and restarts Corosync. ${harm} Wait for this to finish.`;
}

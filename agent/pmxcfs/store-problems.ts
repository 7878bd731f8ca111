/** Words why this node cannot store writes, for the administrator of any node. Pure. */
import { endingInRestart, type StoreProblem } from '../core/health/node/store-fault.ts';
import type { DiskProblem } from './store/disk-problem.ts';

/** Why the replica has stopped writing until pmxcfs restarts. */
export interface WriteFailure {
  readonly reason: string;
  readonly isFull: boolean;
}

/** `found`: the result of the last check of the disk. `restart`: the shell command that restarts pmxcfs. */
export function describeStoreProblem(
  failure: WriteFailure | null,
  found: Exclude<DiskProblem, 'deleted'> | null,
  { directory, restart }: { readonly directory: string; readonly restart: string },
): StoreProblem | null {
  const disk = `the disk that holds ${directory}`;
  const afterRepair = (cause: string): StoreProblem => endingInRestart(cause, 'check "dmesg", fix the disk', restart);
  if (failure !== null && !failure.isFull) return afterRepair(failure.reason);
  if (failure !== null || found === 'full') return { cause: `${disk} is full`, step: 'free up space on that disk' };
  return found === 'read-only' ? afterRepair(`${disk} is read-only`) : null;
}

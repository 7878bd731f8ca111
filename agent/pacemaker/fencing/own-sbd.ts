/** Looks at sbd on this node. */
import { existsSync } from 'node:fs';
import type { ArmedWatchdog } from '../../core/health/cluster/facts.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { runToolWell } from '../run-command.ts';
import { readSbd, SBD_FILES, SBD_SHELL, type Sbd } from '../../core/pacemaker/fencing/sbd.ts';
import { watchdogOfSbd } from '../../core/conf/watchdogs/self-fencing.ts';

export const ownSbd = async (): Promise<Sbd | null> =>
  SBD_FILES.some((file) => existsSync(file)) ? readSbd(await runToolWell('sh', ['-c', SBD_SHELL])) : null;

/** Null where none is armed, and when that cannot be found out. */
export const armedWatchdog = (): Promise<ArmedWatchdog | null> => ownSbd().then(watchdogOfSbd, () => null);

/** A look starts a shell, and the node reports every second. */
const LOOK_EVERY_MS = 10_000;
let last: { readonly atMs: number; readonly sbd: Promise<Result<Sbd | null, unknown>> } | null = null;

/** Like `ownSbd`, but the answer may be some seconds old. `nowMs` is of a monotonic clock. */
export function recentSbd(nowMs: number): Promise<Result<Sbd | null, unknown>> {
  if (last === null || Math.abs(nowMs - last.atMs) > LOOK_EVERY_MS) last = { atMs: nowMs, sbd: ownSbd().then(ok, err) };
  return last.sbd;
}

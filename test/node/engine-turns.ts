/** A suite that runs on both engines takes one of them in a run of all tests. The commit chooses which. */
import { createHash } from 'node:crypto';
import type { EngineKind } from '../../agent/os/engine-preference.ts';
import { ENGINE_TURN, LEFT_OUT } from '../../build/test-run/environment.ts';

/** The name of the suite is part of the choice, so that each run has suites on either engine. Pure. */
export const engineInTurn = (commit: string, suite: string): EngineKind =>
  createHash('sha256').update(`${commit} ${suite}`).digest().readUInt8() % 2 === 0 ? 'totem' : 'corosync';

/** The reason to skip the suite on this engine; false when it is to run. */
export function whyNotInTurn(suite: string, engine: EngineKind): string | false {
  const commit = process.env[ENGINE_TURN];
  if (commit === undefined || engineInTurn(commit, suite) === engine) return false;
  return `${LEFT_OUT}this commit chose the other engine (--both-engines runs both)`;
}

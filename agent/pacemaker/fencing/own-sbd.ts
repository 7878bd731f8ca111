/** Looks at sbd on this node, and holds a change against it. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import type { EngineStatus } from '../../engine/engine.ts';
import { runToolWell } from '../run-command.ts';
import { restartRisk, type ConfStep, type Ring } from './quorum-risk.ts';
import { readSbd, SBD_FILES, SBD_SHELL, type Sbd } from './sbd.ts';
import { judgeSelfFencing, whyNotBeside, type Verdict } from './self-fencing.ts';

export const ownSbd = async (): Promise<Sbd | null> =>
  SBD_FILES.some((file) => existsSync(file)) ? readSbd(await runToolWell('sh', ['-c', SBD_SHELL])) : null;

/** Speaks for this node only. Every other node asks the same in the first stage of a rollout. */
export const judgeOwnFencing = async (ring: Ring, step: ConfStep): Promise<Verdict> =>
  judgeSelfFencing(ring, step, { keeper: 'agent', nodes: [{ node: hostname(), sbd: await ownSbd() }] });

/** Rejects when the change may make a node reset itself. Resolves to what a person should know. */
export async function refuseSelfFencing(ring: Ring, step: ConfStep): Promise<readonly string[]> {
  const { refusal, warnings } = await judgeOwnFencing(ring, step);
  if (refusal !== null) throw new Error(refusal);
  return warnings;
}

/** Rejects while sbd is armed. `harm`: a sentence that says how the quorum would be lost. */
export async function refuseUnderSbd(harm: string): Promise<void> {
  const refusal = whyNotBeside(await ownSbd(), harm);
  if (refusal !== null) throw new Error(refusal);
}

/** Why Corosync may not get a new key on this node, or null. It knows one key only, and that stage has no rollback. */
export const whyNoNewKey = async (): Promise<string | null> =>
  whyNotBeside(await ownSbd(), 'A new key may cost the quorum: a node that misses the reload understands no other.');

/** Rejects when the other nodes would reset themselves while Corosync restarts on this one. */
export async function refuseRestartUnderSbd(status: EngineStatus, conf: string): Promise<void> {
  const risk = restartRisk(status, conf, status.localNode);
  if (risk !== null) await refuseUnderSbd(`Without this node the others have no quorum: ${risk}.`);
}

/** Holds a change of an adopted cluster against the watchdogs of its nodes. */
import { type ConfStep, quorumRisk, type Ring } from '../../../../agent/conf/watchdogs/quorum-risk.ts';
import { readSbd, SBD_SHELL, type Sbd } from '../../../../agent/pacemaker/fencing/sbd.ts';
import {
  judgeProxmoxFencing,
  judgeSelfFencing,
  whyRollbackTooLate,
  type NodeSbd,
  type FencingRisk,
} from '../../../../agent/conf/watchdogs/self-fencing.ts';
import type { ApplyPlan, Check } from '../../api.ts';
import { askFencing } from './fencing.ts';
import type { Survey } from './survey.ts';
import { graceS } from './trial/timer-settings.ts';
import type { TrialHost } from './trial/trial-host.ts';

const ASK_MS = 30_000;

const sbdOf = async (host: TrialHost): Promise<Sbd | null> => readSbd(await host.shell(SBD_SHELL, ASK_MS));

/** Asks every node, because each has settings of its own. Proxmox VE has a watchdog daemon of its own instead. */
export const askSbd = async ({ manager, nodes }: Survey): Promise<NodeSbd[]> =>
  manager === 'proxmox'
    ? []
    : Promise.all(nodes.map(async ({ host, name }) => ({ node: name, sbd: await sbdOf(host) })));

export async function judgeFencing(survey: Survey, step: ConfStep, sbd?: readonly NodeSbd[]): Promise<FencingRisk> {
  if (survey.manager !== 'proxmox')
    return judgeSelfFencing(survey.status, step, { keeper: 'administrator', nodes: sbd ?? (await askSbd(survey)) });
  const verdict = judgeProxmoxFencing(survey.status, step);
  const matters = verdict.refusal !== null || verdict.warnings.length > 0;
  return matters && (await askFencing(survey)) === null ? { refusal: null, warnings: [] } : verdict;
}

/** Why this trial is refused while HA of Proxmox VE stays armed, or null. */
export const whyNotWhileArmed = ({ status }: { readonly status: Ring }, step: ConfStep): string | null =>
  quorumRisk(status, step) === null
    ? null
    : whyRollbackTooLate([step.before, step.after], graceS(step.before, step.after));

export const stepOf = ({ running }: Survey, { method, text }: ApplyPlan): ConfStep => ({
  before: running,
  after: text,
  restarts: method !== 'reload',
});

/** The check of a join or a removal; none where no watchdog is affected. */
export async function checkWatchdogs(survey: Survey, step: ConfStep): Promise<Check[]> {
  const { refusal, warnings } = await judgeFencing(survey, step);
  const check = { id: 'watchdog', title: 'No node fences itself' };
  if (refusal !== null) return [{ ...check, state: 'fail', detail: refusal }];
  return warnings.length === 0 ? [] : [{ ...check, state: 'warn', detail: warnings.join(' ') }];
}

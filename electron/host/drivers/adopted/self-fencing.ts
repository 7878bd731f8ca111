/** Holds a change of an adopted cluster against the watchdogs of its nodes. */
import { type ConfStep, quorumRisk, type Ring } from '../../../../agent/conf/watchdogs/quorum-risk.ts';
import { readSbd, SBD_SHELL, secondsOf, type Sbd } from '../../../../agent/pacemaker/fencing/sbd.ts';
import { whyNoNewcomer } from '../../../../agent/pacemaker/fencing/newcomer.ts';
import {
  judgeProxmoxFencing,
  judgeSelfFencing,
  whyRollbackTooLate,
  type NodeSbd,
  type Verdict,
} from '../../../../agent/conf/watchdogs/self-fencing.ts';
import type { ApplyPlan, Check } from '../../api.ts';
import { HA_SHELL } from '../../node-scripts/scripts.ts';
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

export async function judgeFencing(survey: Survey, step: ConfStep, sbd?: readonly NodeSbd[]): Promise<Verdict> {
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

/** The checks of a join; none where no watchdog has a say. `startsPacemaker`: the join starts Pacemaker on the new node. */
export async function selfFencingChecks(
  survey: Survey,
  step: ConfStep,
  newcomer: { readonly host: TrialHost; readonly startsPacemaker: boolean },
): Promise<Check[]> {
  const { refusal, warnings } = await judgeFencing(survey, step);
  const check = { id: 'watchdog', title: 'No node fences itself' };
  const why = refusal ?? (survey.manager === 'proxmox' ? null : await whyUnfit(survey, step, newcomer));
  if (why !== null) return [{ ...check, state: 'fail', detail: why }];
  return warnings.length === 0 ? [] : [{ ...check, state: 'warn', detail: warnings.join(' ') }];
}

async function whyUnfit(
  { nodes }: Survey,
  { after }: ConfStep,
  { host, startsPacemaker }: Parameters<typeof selfFencingChecks>[2],
): Promise<string | null> {
  const member = startsPacemaker ? nodes.find(({ facts }) => facts.running.pacemaker) : undefined;
  const wait = await member?.host.shell(
    `${HA_SHELL}
for name in fencing stonith; do
  value=$(ask_pacemaker crm_attribute --type crm_config --name $name-watchdog-timeout --query --quiet) ||
    { echo 'Pacemaker does not answer'; exit 1; }
  [ -z "$value" ] || { echo "$value"; break; }
done; exit 0`,
    ASK_MS,
  );
  return whyNoNewcomer(
    { name: host.name, sbd: await sbdOf(host), startsPacemaker },
    { keeper: 'administrator', conf: after, waitS: secondsOf(wait) ?? 0 },
  );
}

/** Holds a change of an adopted cluster against the watchdogs of its nodes. */
import { type ConfStep, quorumRisk, type Ring } from '../../../../agent/core/conf/watchdogs/quorum-risk.ts';
import { readSbd, SBD_SHELL, type Sbd } from '../../../../agent/core/pacemaker/fencing/sbd.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { checkProxmoxTimeouts, whyRollbackTooLate } from '../../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import {
  judgeSelfFencing,
  SAFE,
  type NodeSbd,
  type FencingRisk,
} from '../../../../agent/core/conf/watchdogs/self-fencing.ts';
import { findManager } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import type { ApplyPlan, Check } from '../../api.ts';
import { isHaArmed } from '../proxmox/fencing.ts';
import { unconnectedOf, type Survey } from './survey.ts';
import { findClusterFencing } from './trial/dependent-timers.ts';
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
  if (survey.manager !== 'proxmox') {
    const nodes = sbd ?? (await askSbd(survey));
    return judgeSelfFencing(survey.status, step, {
      keeper: 'administrator',
      nodes,
      fencing: findClusterFencing(survey),
    });
  }
  // The new timeouts stay when HA is armed again.
  const usesHa = isHaArmed(survey.nodes) || (findManager(survey.nodes)?.services.length ?? 0) > 0;
  return usesHa ? checkProxmoxTimeouts(step) : SAFE;
}

/** Why this trial is refused while HA of Proxmox VE stays armed, or null. */
export function whyNotWhileArmed(
  { status }: { readonly status: Ring },
  step: ConfStep,
  advice = 'Disarm HA for this change.',
): string | null {
  if (step.restarts)
    return `Corosync restarts for this change, and again for its rollback. That may take longer than the 60 s after which HA fences a node. ${advice}`;
  const { after, before } = step;
  const tooLate =
    quorumRisk(status, step) === null ? null : whyRollbackTooLate([before, after], graceS(before, after, true));
  return tooLate === null ? null : `${tooLate} ${advice}`;
}

/** pmxcfs gives the file to every online node, but only those that the app is connected to get a rollback timer. */
export function checkTimers(survey: Pick<Survey, 'nodes' | 'status'>, step: ConfStep): FencingRisk {
  const unconnected = unconnectedOf(survey);
  if (unconnected.length === 0) return SAFE;
  const names = listed(unconnected);
  const risk = quorumRisk(survey.status, step);
  if (risk !== null) {
    const refusal = `This change can break cluster communication: ${risk}. ${names} would get no rollback timer, because this app is not connected there. Add every node as a host first.`;
    return { refusal, warnings: [] };
  }
  const warning = `This app is not connected to ${names}, so no rollback timer runs there. The other nodes roll the change back through /etc/pve.`;
  return { refusal: null, warnings: [warning] };
}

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

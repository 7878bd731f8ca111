/** Holds a change of an adopted cluster against the watchdogs of its nodes. */
import type { ConfStep } from '../../../../../agent/pacemaker/fencing/quorum-risk.ts';
import { readSbd, SBD_SHELL, secondsOf, type Sbd } from '../../../../../agent/pacemaker/fencing/sbd.ts';
import {
  judgeProxmoxReset,
  judgeSelfReset,
  type NodeSbd,
  type Verdict,
} from '../../../../../agent/pacemaker/fencing/self-reset.ts';
import { fencingTimes } from '../../../../../agent/pacemaker/fencing/times.ts';
import type { ApplyPlan, Check } from '../../../api.ts';
import { askFencing } from '../fencing.ts';
import type { Ground } from '../survey.ts';
import type { TrialHost } from '../trial/trial-host.ts';
import { words } from '../../../../words/index.ts';

const ASK_MS = 30_000;

const sbdOf = async (host: TrialHost): Promise<Sbd | null> => readSbd(await host.shell(SBD_SHELL, ASK_MS));

/** Asks every node, because each has settings of its own. Proxmox VE has a watchdog daemon of its own instead. */
export const askSbd = async ({ manager, nodes }: Ground): Promise<NodeSbd[]> =>
  manager === 'proxmox'
    ? []
    : Promise.all(nodes.map(async ({ host, name }) => ({ node: name, sbd: await sbdOf(host) })));

export async function judgeReset(ground: Ground, step: ConfStep, sbd?: readonly NodeSbd[]): Promise<Verdict> {
  if (ground.manager !== 'proxmox')
    return judgeSelfReset(ground.status, step, { keeper: 'administrator', nodes: sbd ?? (await askSbd(ground)) });
  const verdict = judgeProxmoxReset(step);
  const matters = verdict.refusal !== null || verdict.warnings.length > 0;
  return matters && (await askFencing('proxmox', ground.nodes[0])) === null ? { refusal: null, warnings: [] } : verdict;
}

export const stepOf = ({ present }: Ground, { method, text }: ApplyPlan): ConfStep => ({
  before: present,
  after: text,
  restarts: method !== 'reload',
});

/** The checks of a join; none where no watchdog has a say. `startsPacemaker`: the join starts Pacemaker on the new node. */
export async function resetChecks(
  ground: Ground,
  step: ConfStep,
  newcomer: { readonly host: TrialHost; readonly startsPacemaker: boolean },
): Promise<Check[]> {
  const { refusal, warnings } = await judgeReset(ground, step);
  const check = { id: 'watchdog', title: words.noNodeResetsItself };
  const why = refusal ?? (ground.manager === 'proxmox' ? null : await whyUnfit(ground, step, newcomer));
  if (why !== null) return [{ ...check, state: 'fail', detail: why }];
  return warnings.length === 0 ? [] : [{ ...check, state: 'warn', detail: warnings.join(' ') }];
}

async function whyUnfit(
  { nodes }: Ground,
  { after }: ConfStep,
  { host, startsPacemaker }: Parameters<typeof resetChecks>[2],
): Promise<string | null> {
  const member = startsPacemaker ? nodes.find(({ facts }) => facts.running.pacemaker) : undefined;
  const wait = await member?.host.shell(
    `for name in fencing stonith; do
  limited 10 crm_attribute --type crm_config --name $name-watchdog-timeout --query --quiet 2>/dev/null && break
done; exit 0`,
    ASK_MS,
  );
  return whyNoNewcomer(host.name, await sbdOf(host), after, secondsOf(wait) ?? 0);
}

/**
 * Pacemaker ends on a node without sbd, or with a longer timeout than `waitS`, its stonith-watchdog-timeout (pcmk__valid_sbd_timeout
 * in lib/common/watchdog.c). Pure.
 */
export function whyNoNewcomer(name: string, sbd: Sbd | null, conf: string, waitS: number): string | null {
  if (sbd?.isEnabled !== true) return waitS === 0 ? null : words.needsSbd(name);
  if (waitS > 0 && sbd.timeoutS >= waitS) return words.sbdTooSlow(name, sbd.timeoutS, waitS);
  const { leastS, witnessS } = fencingTimes({ conf });
  return !sbd.hasDisk && (witnessS ?? 0) > sbd.timeoutS ? words.sbdTooQuick(name, sbd.timeoutS, leastS) : null;
}

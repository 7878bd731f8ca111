/** The sbd nodes of a health check, and the one set of timer values from which all its findings take their advice. */
import type { PacemakerFencing, SbdSetup } from '../../conf/watchdogs/fencing-setup.ts';
import { planTimerSteps, type TimerAdvice, type TimerStep } from '../../conf/watchdogs/timer-advice.ts';
import { computeTimers } from '../../conf/watchdogs/timer-limits.ts';
import { clusterFencingOf, sbdSetupOf } from '../observation/fencing.ts';
import { valueOf } from '../observation/observation.ts';
import type { SbdDetails } from '../observation/settings.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import { listAnswering } from '../cluster/hosts.ts';
import { hasAgent } from '../observation/host-state.ts';
import { confOf, confTextOf } from './on-demand.ts';
import { timersOf } from './token.ts';

export interface SbdNode extends HostFacts {
  readonly sbd: SbdSetup;
  readonly details: SbdDetails;
}

export const listAdopted = (facts: Facts): HostFacts[] =>
  listAnswering(facts).filter(({ observation }) => !hasAgent(observation));

/** The nodes on which sbd runs. */
export const listSbdNodes = (facts: Facts): SbdNode[] =>
  listAdopted(facts).flatMap((node) => {
    const sbd = sbdSetupOf(node.observation);
    const details = valueOf(node.observation.sbdDetails);
    return sbd === null || details === null ? [] : { ...node, sbd, details };
  });

/** crmsh leaves out token_coefficient and rounds down. The values that it has set must pass. */
export function lenientRingS(host: HostFacts): number {
  const { consensus, token } = confOf(host).totem;
  const tokenS = Math.floor((token ?? 0) / 1000);
  return tokenS + Math.floor(consensus ? consensus / 1000 : (tokenS * 6) / 5);
}

export function ringSOf(host: HostFacts): number {
  const { consensus, token } = timersOf(host);
  return Math.ceil((token + consensus) / 1000);
}

/** The VMs that can boot before their fencing is confirmed. A physical server boots more slowly than any fencing takes. */
export const listEarlyNodes = (facts: Facts, { watchdogWaitS }: PacemakerFencing): SbdNode[] =>
  listSbdNodes(facts).filter((node) => {
    const { observation, sbd } = node;
    // crmsh 5.0 leaves out pcmk_delay_max.
    const leastS = computeTimers(lenientRingS(node), { watchdogWaitS, devices: [], sbd }).startDelayS ?? 0;
    return valueOf(observation.hostSettings)?.platform === 'vm' && sbd.startDelayS < leastS;
  });

export const differsInStartDelay = (nodes: readonly SbdNode[]): boolean =>
  new Set(nodes.map(({ details }) => details.settings['SBD_DELAY_START'])).size > 1 &&
  nodes.some(({ sbd }) => sbd.startDelayS > 0);

export function adviseOnTimers(facts: Facts): TimerAdvice<readonly TimerStep[]> {
  const hosts = listAdopted(facts);
  const setup = clusterFencingOf(hosts);
  const fencing = setup?.manager === 'pacemaker' ? setup : undefined;
  const nodes = listSbdNodes(facts);
  const confs = [...new Set(hosts.map(confTextOf).filter(Boolean))];
  const isEarly = fencing?.isEnabled === true && listEarlyNodes(facts, fencing).length > 0;
  return planTimerSteps(
    { confs, ringS: Math.max(0, ...hosts.map(ringSOf)), fencing, nodes },
    { delaysStart: isEarly || differsInStartDelay(nodes) },
  );
}

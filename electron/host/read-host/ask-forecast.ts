/** Collects the inputs of the forecast: the observations, and a fresh answer of Pacemaker's scheduler. Changes nothing. */
import { assessCluster, type ObservedCluster } from '../../../agent/core/health/cluster/assess.ts';
import type { Facts } from '../../../agent/core/health/cluster/facts.ts';
import type { ObservedHost } from '../../../agent/core/health/cluster/identify.ts';
import type { FailureForecast } from '../../../agent/core/health/forecast/effects.ts';
import {
  describeScene,
  forecastLoss,
  reportForecast,
  toNodeLoss,
  type Scene,
  type Simulation,
} from '../../../agent/core/health/forecast/forecast.ts';
import { shutdownOf, type Loss } from '../../../agent/core/health/forecast/membership.ts';
import { forecastRestartTime } from '../../../agent/core/health/forecast/restart-time.ts';
import { failureScript, readFailureSimulation } from '../../../agent/core/pacemaker/simulate-failure.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { sanitized } from '../agent/received.ts';
import type { StopDetails } from '../api.ts';
import { askMembers, type Member } from './ask-members.ts';

type Observed = ObservedCluster<ObservedHost>;

export function assessFacts(observed: Observed): Facts {
  const assessment = assessCluster(observed);
  if (assessment === null) throw new Error('No node has reported the state of the cluster.');
  return assessment.facts;
}

/** Null where no Pacemaker runs. `isExpected`: it is known to run, so a member without it is no answer. */
async function askScheduler(members: readonly Member[], { cluster }: Scene, loss: Loss, isExpected: boolean) {
  const simulation = await askMembers(members, failureScript(toNodeLoss(cluster, loss)), readFailureSimulation);
  if (simulation === null && isExpected) throw new Error('Pacemaker is not responding on any connected node.');
  return simulation;
}

/** Without `simulation`, the forecast rests on the observations alone. */
export function forecastFailure(facts: Facts, loss: Loss, simulation: Simulation | null = null): FailureForecast {
  const scene = describeScene(facts);
  const forecast = reportForecast(scene, forecastLoss(scene, loss, simulation));
  const lost = toNodeLoss(facts.cluster, loss).lost.map(({ name }) => name);
  const restartsAfter = forecast.effects.some(({ to }) => to.length > 0) ? forecastRestartTime(facts, lost) : null;
  return sanitized({ ...forecast, ...(restartsAfter !== null && { restartsAfter }) });
}

/** `members`: null for a capture, which cannot ask. */
export async function askFailureForecast(
  members: readonly Member[] | null,
  observed: Observed,
  loss: Loss,
  isExpected: boolean,
): Promise<FailureForecast> {
  const facts = assessFacts(observed);
  return forecastFailure(facts, loss, members && (await askScheduler(members, describeScene(facts), loss, isExpected)));
}

export async function askShutdownForecast(
  members: readonly Member[],
  observed: Observed,
  nodeIds: readonly number[],
  isExpected: boolean,
): Promise<StopDetails> {
  const scene = describeScene(assessFacts(observed));
  const loss = shutdownOf(nodeIds);
  const pacemaker = await askScheduler(members, scene, loss, isExpected).then(
    (simulation) => simulation && reportForecast(scene, forecastLoss(scene, loss, simulation)).effects,
    messageOf,
  );
  return sanitized({ pacemaker, free: {}, ownStorages: {} });
}

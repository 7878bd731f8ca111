/** Asks Pacemaker what it would do without a node. Changes nothing. */
import type { ObservedCluster } from '../../../agent/core/health/cluster/assess.ts';
import type { ObservedHost } from '../../../agent/core/health/cluster/identify.ts';
import { NO_FORECAST, type FailureForecast, type NodeLoss } from '../../../agent/core/health/failure-forecast.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { listWorkloads } from '../../../agent/core/health/pacemaker/workloads.ts';
import {
  describeTransition,
  failureScript,
  readFailureForecast,
  shutdownOf,
} from '../../../agent/core/pacemaker/simulate-failure.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterMember, ClusterView, StopDetails } from '../api.ts';
import { askMembers, type Member } from './ask-members.ts';

/** `isExpected`: Pacemaker is known to run, so a member without it is no answer. Elsewhere it runs on all nodes or on none. */
export async function askForecast(
  members: readonly Member[],
  node: Pick<ClusterMember, 'name' | 'nodeId'>,
  isExpected: boolean,
): Promise<StopDetails> {
  const loss = shutdownOf(node);
  let doubt: string | null = null;
  const forecast = await askMembers(members, failureScript(loss), (printed) => {
    try {
      const pacemaker = readFailureForecast(printed, loss, [])?.effects ?? null;
      return pacemaker === null && isExpected ? null : { pacemaker };
    } catch (error) {
      doubt = messageOf(error);
      return null;
    }
  });
  return sanitized({ pacemaker: forecast?.pacemaker ?? doubt, free: {}, ownStorages: {} });
}

/** A capture cannot ask. It has the answers of the scheduler for the loss of each node that runs a resource. */
function findRecordedForecast(
  { hosts }: ObservedCluster<ObservedHost>,
  loss: NodeLoss,
  unfenceable: readonly number[],
): FailureForecast {
  const answers = hosts.flatMap(({ observation: { pacemaker, scheduler } }) => {
    const status = valueOf(pacemaker);
    return status === null ? [] : { status, losses: valueOf(scheduler)?.losses };
  });
  if (answers.length === 0) return NO_FORECAST;
  const [lost, ...others] = loss.lost;
  if (others.length > 0 || !loss.isQuorate)
    throw new Error('A capture has a forecast only for the failure of one node that keeps quorum.');
  for (const { losses, status } of answers.filter(({ status }) => status.isQuorate)) {
    const name = status.nodes.find(({ nodeId }) => nodeId === lost?.nodeId)?.name ?? '';
    const isIdle = listWorkloads(status).every(({ nodes }) => !nodes.includes(name));
    const transition = losses?.[name] ?? (isIdle ? { actions: [], fenced: [] } : undefined);
    if (transition !== undefined) return describeTransition(status, transition, loss, unfenceable);
  }
  throw new Error('The capture has no forecast for this node.');
}

/** Asks what Pacemaker would do if nodes failed. `isExpected`: Pacemaker is known to run. */
export async function askFailureForecast(
  members: readonly Member[],
  { capabilities, topology }: Pick<ClusterView, 'capabilities' | 'topology'>,
  observed: ObservedCluster<ObservedHost>,
  loss: NodeLoss,
  isExpected: boolean,
): Promise<FailureForecast> {
  const unfenceable = topology.nodes.flatMap(({ fencing, nodeId }) => (fencing?.isMissing === true ? nodeId : []));
  if (!capabilities.isLive) return findRecordedForecast(observed, loss, unfenceable);
  const forecast = await askMembers(members, failureScript(loss), (printed) =>
    readFailureForecast(printed, loss, unfenceable),
  );
  if (forecast === null && isExpected) throw new Error('Pacemaker is not responding on any connected node.');
  return sanitized(forecast ?? NO_FORECAST);
}

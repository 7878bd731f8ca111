/** Asks Pacemaker what it would do without a node. Changes nothing. */
import { NO_FORECAST, type FailureForecast, type NodeLoss } from '../../../agent/core/health/failure-forecast.ts';
import { failureScript, readFailureForecast, shutdownOf } from '../../../agent/core/pacemaker/simulate-failure.ts';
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

/** Asks what Pacemaker would do if nodes failed. `isExpected`: Pacemaker is known to run. */
export async function askFailureForecast(
  members: readonly Member[],
  { topology }: Pick<ClusterView, 'topology'>,
  loss: NodeLoss,
  isExpected: boolean,
): Promise<FailureForecast> {
  const unfenceable = topology.nodes.flatMap(({ fencing, nodeId }) => (fencing?.isMissing === true ? nodeId : []));
  const forecast = await askMembers(members, failureScript(loss), (printed) =>
    readFailureForecast(printed, loss, unfenceable),
  );
  if (forecast === null && isExpected) throw new Error('Pacemaker is not responding on any connected node.');
  return sanitized(forecast ?? NO_FORECAST);
}

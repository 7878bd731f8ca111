/** The calls of the diagram, for what is too large or too expensive for every snapshot. */
import type { LinkPair } from '../../../agent/core/health/topology/link-pairs.ts';
import type { FailureForecast } from '../../../agent/core/health/failure-forecast.ts';

export interface TopologyCalls {
  /** One entry for each direction that a reachable node reports. */
  linkPairs(clusterId: string, link: number): Promise<LinkPair[]>;
  /** Asks what HA would do if these nodes were lost at once. `isQuorate`: the rest keeps quorum. Changes nothing. */
  forecastFailure(clusterId: string, nodeIds: readonly number[], isQuorate: boolean): Promise<FailureForecast>;
}

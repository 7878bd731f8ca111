/** The calls of the diagram, for what is too large or too expensive for every snapshot. */
import type { LinkPair } from '../../../agent/core/health/topology/link-pairs.ts';
import type { FailureForecast } from '../../../agent/core/health/forecast/effects.ts';

export interface TopologyCalls {
  /** One entry for each direction that a reachable node reports. */
  linkPairs(clusterId: string, link: number): Promise<LinkPair[]>;
  /**
   * Says what would happen if these nodes were lost at once. Changes nothing. A caller that has counted the votes, also those of a
   * draft, passes `cutOff`: those of the nodes that keep running. Otherwise `isQuorate: true` promises nothing, and the forecast counts.
   */
  forecastFailure(
    clusterId: string,
    nodeIds: readonly number[],
    isQuorate: boolean,
    cutOff?: readonly number[],
  ): Promise<FailureForecast>;
}

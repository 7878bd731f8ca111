/** The calls of the diagram. */
import * as z from 'zod';
import { listLinkPairs } from '../../../agent/core/health/topology/link-pairs.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { addressCalls } from './addresses.ts';
import type { Calls } from './call.ts';
import { id, link, nodeId } from './schemas.ts';

export const topologyCalls = {
  ...addressCalls,
  linkPairs: {
    input: z.tuple([id, link]),
    permission: 'always',
    run: ({ fleet }, clusterId, wanted) => {
      const hostIds = new Set(fleet.cluster(clusterId).members.map(({ hostId }) => hostId));
      const reachable = fleet.observations().filter(({ hostId, isLive }) => isLive && hostIds.has(hostId));
      return listLinkPairs(
        reachable.map(({ observation }) => observation),
        wanted,
      );
    },
  },
  forecastFailure: {
    input: z.tuple([id, z.array(nodeId).max(400), z.boolean(), z.array(nodeId).max(400).optional()]),
    permission: 'always',
    run: (context, clusterId, lost, isQuorate, cutOff) => {
      const nodeIds = lost.filter((own) => cutOff?.includes(own) !== true);
      const isCounted = cutOff !== undefined || !isQuorate;
      const loss = { nodeIds, ...(isCounted && { counted: { isQuorate, cutOff: cutOff ?? [] } }) };
      return driverOf(context.fleet.cluster(clusterId)).forecastFailure(context, clusterId, loss);
    },
  },
} satisfies Partial<Calls>;

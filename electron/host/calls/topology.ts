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
    input: z.tuple([id, z.array(nodeId).max(400), z.boolean()]),
    permission: 'always',
    run: (context, clusterId, nodeIds, isQuorate) => {
      const cluster = context.fleet.cluster(clusterId);
      const lost = cluster.members.filter((member) => nodeIds.includes(member.nodeId));
      return driverOf(cluster).forecastFailure(context, clusterId, { lost, isQuorate });
    },
  },
} satisfies Partial<Calls>;

/** The calls before and after work on a node. */
import { z } from 'zod';
import { driverOf } from '../drivers/pick-driver.ts';
import { noMemberReachable } from '../fleet/clusters.ts';
import type { Calls } from './call.ts';
import { id, nodeId } from './schemas.ts';

export const standbyCalls = {
  askBeforeStop: {
    input: z.tuple([id, nodeId]),
    permission: 'always',
    run: (context, clusterId, stopping) => {
      const cluster = context.fleet.cluster(clusterId);
      const node = cluster.members.find((one) => one.nodeId === stopping);
      if (node === undefined) throw new Error(noMemberReachable(cluster.name));
      return driverOf(cluster).askBeforeStop(context, clusterId, node);
    },
  },
  maintain: {
    input: z.tuple([id, nodeId, z.boolean()]),
    permission: 'changes',
    run: async (context, clusterId, maintained, begins) => {
      const cluster = context.fleet.cluster(clusterId);
      const member = cluster.members.find((one) => one.nodeId === maintained);
      if (member === undefined || member.hostId === null) throw new Error('Add this node as a host first.');
      const node = { name: member.name, nodeId: maintained, hostId: member.hostId };
      const { fleet } = context;
      try {
        await driverOf(cluster).standby(context, clusterId, node, begins);
        fleet.maintain(node.hostId, begins);
      } finally {
        await Promise.allSettled(fleet.adoptedMembers(clusterId).map((host) => host.inspect()));
        // A second mark in this app would outlive an end that somebody else orders.
        const { members } = fleet.cluster(clusterId);
        if (members.some((one) => one.nodeId === maintained && one.standby)) fleet.maintain(node.hostId, false);
      }
    },
  },
} satisfies Partial<Calls>;

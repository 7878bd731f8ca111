/** The calls that dissolve clusters, add and remove members and QDevices, and put a node in standby. */
import * as z from 'zod';
import type { QDeviceServer } from '../api.ts';
import { standAlone } from '../drivers/agent/single-host.ts';
import { refuseMixing } from '../fleet/demo-runs.ts';
import type { Method } from '../drivers/driver.ts';
import { listServerHosts, requestQDevice } from '../drivers/qdevice-request.ts';
import { withWork } from '../drivers/stop-work.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { noMemberReachable } from '../fleet/clusters.ts';
import { byDriver, byFeature, gated, needingAllNodes, starts, type Calls } from './call.ts';
import { address, id, link, nodeId, TOO_MANY_NODES } from './schemas.ts';

const hostIds = z.array(id).min(1).max(400);

const nodeIds = z.array(nodeId).min(1).max(400);

/** The planner knows which names the type of cluster allows. */
const newName = z.string().min(1).max(255);

export const answers = z
  .object({
    confirmed: z.array(z.string().max(1000)).max(1000),
    passwords: z.record(
      z.string().max(300),
      z
        .string()
        .max(1024)
        .regex(/^[^\0\n\r]*$/, 'A password cannot contain a line break.'),
    ),
  })
  .optional();

const joinAddresses = z.record(id, z.array(z.object({ link, address })).max(8)).optional();

const PORT_RANGE = 'The port must be a whole number between 1 and 65535.';
const deviceSettings = {
  port: z.int(PORT_RANGE).min(1, PORT_RANGE).max(65_535, PORT_RANGE).optional(),
  drawn: z.string().max(1_000_000).optional(),
};
const qdeviceServer = z.union([
  z.strictObject({ ...deviceSettings, hostId: id }),
  z.strictObject({ ...deviceSettings, address, answer: z.string().max(1_000_000, 'The output is too long.') }),
]);

const unmixedServer =
  <Args extends readonly [QDeviceServer, ...unknown[]], Value>(method: Method<Args, Value>): Method<Args, Value> =>
  (context, clusterId, ...args) => {
    const [server] = args;
    refuseMixing([clusterId, 'hostId' in server ? server.hostId : server.address]);
    return method(context, clusterId, ...args);
  };

/** No real host enters a cluster of the demo, and no simulated host a real cluster. */
const unmixed =
  <Args extends readonly [string | readonly string[], ...unknown[]], Value>(
    method: Method<Args, Value>,
  ): Method<Args, Value> =>
  (context, clusterId, ...args) => {
    refuseMixing([clusterId, args[0]].flat());
    return method(context, clusterId, ...args);
  };

export const membershipCalls = {
  preflightJoin: {
    input: z.tuple([id, hostIds, joinAddresses]),
    permission: 'always',
    run: unmixed(byFeature('join', (feature) => gated('plan', feature.preflightJoin))),
  },
  join: {
    input: z.tuple([id, hostIds, answers, joinAddresses]),
    permission: (_clusterId, hostIds) => ({ action: 'join', hostIds }),
    run: starts(unmixed(byFeature('join', (feature) => gated('start', feature.join)))),
  },
  planRemoval: {
    input: z.tuple([id, nodeIds]),
    permission: 'always',
    run: byFeature('removal', (feature) => gated('plan', feature.planRemoval, (ids) => ids)),
  },
  removeNodes: {
    input: z.tuple([id, nodeIds, z.boolean(), answers]),
    permission: 'remove-node',
    run: starts(byFeature('removal', (feature) => gated('start', feature.removeNodes, (ids) => ids))),
  },
  planSeparation: {
    input: z.tuple([id, nodeId]),
    permission: 'always',
    run: byFeature('separation', (feature) => gated('plan', feature.planSeparation, (leaving) => [leaving])),
  },
  separateNode: {
    input: z.tuple([id, nodeId, answers]),
    permission: (_clusterId, leaving) => ({ action: 'separate-node', nodeId: leaving }),
    run: starts(byFeature('separation', (feature) => gated('start', feature.separateNode, (leaving) => [leaving]))),
  },
  planRename: {
    input: z.tuple([id, nodeId, newName]),
    permission: 'always',
    run: byFeature('rename', (feature) => gated('plan', feature.planRename)),
  },
  renameNode: {
    input: z.tuple([id, nodeId, newName, answers]),
    permission: (_clusterId, renamed) => ({ action: 'rename-node', nodeId: renamed }),
    run: starts(byFeature('rename', (feature) => gated('start', feature.renameNode))),
  },
  leftovers: {
    input: z.tuple([id]),
    permission: 'always',
    run: byDriver((driver) => driver.leftovers?.leftovers ?? (async () => [])),
  },
  cleanUp: {
    input: z.tuple([id, z.string().min(1).max(255), z.array(z.string().max(1000)).min(1).max(1000)]),
    permission: 'clean-up',
    run: starts(byFeature('leftovers', (feature) => gated('start', feature.cleanUp))),
  },
  standAlone: {
    input: z.tuple([id]),
    permission: 'stand-alone',
    run: starts(standAlone),
  },
  dissolve: {
    input: z.tuple([id]),
    permission: 'dissolve',
    run: starts(byFeature('dissolution', (feature) => gated('start', feature.dissolve))),
  },
  dependents: {
    input: z.tuple([id, z.enum(['dissolve', 'upgrade'])]),
    permission: 'always',
    run: byFeature('dissolution', (feature) => feature.dependents),
  },
  requestQDevice: {
    input: z.tuple([id]),
    permission: 'add-qdevice',
    run: byFeature('qdevice', () => requestQDevice),
  },
  planQDevice: {
    input: z.tuple([id, qdeviceServer]),
    permission: 'always',
    run: unmixedServer(byFeature('qdevice', (feature) => gated('plan', needingAllNodes(feature.planQDevice)))),
  },
  addQDevice: {
    input: z.tuple([id, qdeviceServer, answers]),
    permission: (_clusterId, server) => ({ action: 'add-qdevice', hostIds: listServerHosts(server) }),
    run: starts(unmixedServer(byFeature('qdevice', (feature) => gated('start', feature.addQDevice)))),
  },
  planQDeviceRemoval: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('qdevice', (feature) => gated('plan', feature.planQDeviceRemoval), 'qdeviceRemoval'),
  },
  removeQDevice: {
    input: z.tuple([id, answers]),
    permission: 'remove-qdevice',
    run: starts(byFeature('qdevice', (feature) => gated('start', feature.removeQDevice), 'qdeviceRemoval')),
  },
} satisfies Partial<Calls>;

/** The calls before and after work on a node. */
export const standbyCalls = {
  askBeforeStop: {
    input: z.tuple([id, nodeId, z.array(nodeId).max(400, TOO_MANY_NODES).optional()]),
    permission: 'always',
    run: (context, clusterId, stopping, alongWith = []) => {
      const cluster = context.fleet.cluster(clusterId);
      const node = cluster.members.find((one) => one.nodeId === stopping);
      if (node === undefined) throw new Error(noMemberReachable(cluster.name));
      return withWork(
        driverOf(cluster).askBeforeStop(context, clusterId, node, alongWith),
        context.fleet,
        clusterId,
        node,
      );
    },
  },
  setStandby: {
    input: z.tuple([id, nodeId, z.boolean()]),
    permission: (_clusterId, _nodeId, begins) => ({ action: begins ? 'begin-standby' : 'end-standby' }),
    run: async (context, clusterId, wanted, begins) => {
      const cluster = context.fleet.cluster(clusterId);
      const member = cluster.members.find((one) => one.nodeId === wanted);
      if (member === undefined || member.hostId === null) throw new Error('Add this node as a host first.');
      const node = { name: member.name, nodeId: wanted, hostId: member.hostId };
      const { fleet } = context;
      try {
        await driverOf(cluster).standby(context, clusterId, node, begins);
        fleet.setStandby(node.hostId, begins);
      } finally {
        await Promise.allSettled(fleet.adoptedMembers(clusterId).map((host) => host.inspect()));
        // A second mark in this app would outlive an end that somebody else orders.
        const { members } = fleet.cluster(clusterId);
        if (members.some((one) => one.nodeId === wanted && one.standby)) fleet.setStandby(node.hostId, false);
      }
    },
  },
} satisfies Partial<Calls>;

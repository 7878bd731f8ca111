/** The calls about corosync.conf, the engine and the votes of a cluster. */
import * as z from 'zod';
import { compareChecks } from '../../../agent/core/health/baseline/new-failures.ts';
import { whyNotKept } from '../../../agent/core/health/baseline/compare.ts';
import { isPartialCapture, openCapturedConf } from '../captures/captured-conf.ts';
import { expectVotesOn } from '../drivers/agent/single-host.ts';
import { driverOf } from '../drivers/pick-driver.ts';
import { machinesOf } from '../fleet/machines.ts';
import { byDriver, byFeature, gated, starts, type Calls } from './call.ts';
import {
  address,
  clusterName,
  confText,
  digest,
  engine,
  id,
  link,
  nodeId,
  nodeName,
  presentName,
  priority,
  TOO_LONG,
  TOO_MANY_NODES,
  TOO_SHORT,
} from './schemas.ts';

const nodeAddresses = z
  .record(presentName, address)
  .refine((given) => Object.keys(given).length <= 400, TOO_MANY_NODES);

const liveRequest = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('add-link'), link, addresses: nodeAddresses, priority }),
  z.object({ kind: z.literal('remove-link'), link }),
  z.object({ kind: z.literal('readdress'), link, addresses: nodeAddresses }),
  z.object({ kind: z.literal('rename-node'), from: presentName, to: nodeName }),
  z.object({ kind: z.literal('rename-cluster'), to: clusterName }),
]);

const LIVE_ACTIONS = {
  'add-link': 'change-links',
  'remove-link': 'change-links',
  readdress: 'change-links',
  'rename-node': 'rename-node',
  'rename-cluster': 'rename-cluster',
} as const;

const applyRequest = z.object({
  text: confText,
  baseDigest: digest,
  method: z.enum(['reload', 'rolling-restart', 'whole-restart']),
  version: z.number().int().optional(),
  confirmWithinMs: z.number().int().min(5_000, TOO_SHORT).max(3_600_000, TOO_LONG),
  disarmHa: z.boolean().optional(),
  raiseTimers: z.boolean().optional(),
  allowQuorumLoss: z.boolean().optional(),
});

export const confCalls = {
  openConf: {
    input: z.tuple([id]),
    permission: 'always',
    run: (context, clusterId) =>
      isPartialCapture(context.fleet, clusterId)
        ? Promise.resolve(openCapturedConf(context.fleet, clusterId))
        : byDriver((driver) => driver.openConf)(context, clusterId),
  },
  machines: {
    input: z.tuple([id, z.array(z.string().max(253)).max(128)]),
    permission: 'always',
    run: ({ fleet }, clusterId, names) => machinesOf(fleet, clusterId, names),
  },
  planConf: {
    input: z.tuple([id, confText, digest]),
    permission: 'always',
    run: byDriver((driver) => gated('plan', driver.planConf)),
  },
  planApplyCommands: {
    input: z.tuple([id, applyRequest]),
    permission: 'always',
    run: byDriver((driver) => driver.planApplyCommands),
  },
  applyConf: {
    input: z.tuple([id, applyRequest]),
    permission: 'apply-conf',
    run: starts(byDriver((driver) => gated('start', driver.applyConf))),
  },
  confirmConf: {
    input: z.tuple([id, z.array(z.string().max(400)).max(10_000).optional()]),
    permission: 'end-change',
    run: byDriver(({ confirmConf, type }) => async (context, clusterId, accepted) => {
      const { health, trial } = context.fleet.cluster(clusterId);
      const refusal = whyNotKept(compareChecks(trial?.before.passed ?? [], health.checks), accepted ?? []);
      if (refusal !== null) throw new Error(refusal);
      // Without our agent the driver asks the gate itself, after it has held the countdown.
      const confirm = type === 'agent' || type === 'demo' ? gated('keep', confirmConf) : confirmConf;
      return confirm(context, clusterId, accepted);
    }),
  },
  revertConf: {
    input: z.tuple([id]),
    permission: 'end-change',
    run: byDriver((driver) => driver.rollBackConf),
  },
  confHistory: {
    input: z.tuple([id]),
    permission: 'always',
    run: byDriver((driver) => driver.confHistory),
  },
  planLiveChange: {
    input: z.tuple([id, liveRequest]),
    permission: 'always',
    run: byFeature('liveChange', (feature) => gated('plan', feature.planLiveChange)),
  },
  changeLive: {
    input: z.tuple([id, liveRequest]),
    permission: (_clusterId, request) => ({ action: LIVE_ACTIONS[request.kind] }),
    run: starts(byFeature('liveChange', (feature) => gated('start', feature.changeLive))),
  },
  planMove: {
    input: z.tuple([id, engine]),
    permission: 'always',
    run: byFeature('engine', (feature) => gated('plan', feature.planMove)),
  },
  moveEngine: {
    input: z.tuple([id, engine]),
    permission: 'move-engine',
    run: starts(byFeature('engine', (feature) => gated('start', feature.moveEngine))),
  },
  restartEngine: {
    input: z.tuple([id, nodeId]),
    permission: (_clusterId, restarted) => ({ action: 'restart-engine', nodeId: restarted }),
    run: starts(byFeature('engine', (feature) => feature.restartEngine)),
  },
  expectVotes: {
    input: z.tuple([id, z.number().int().min(1, 'Expected votes must be at least 1.').max(1_000_000)]),
    permission: 'force-quorum',
    run: (context, hostId, votes) => {
      const { fleet } = context;
      const clusterId = fleet.hosts().find((host) => host.id === hostId)?.clusterId ?? null;
      if (clusterId === null) return expectVotesOn(fleet, hostId, votes);
      return driverOf(fleet.cluster(clusterId)).expectVotes(context, clusterId, hostId, votes);
    },
  },
} satisfies Partial<Calls>;

/** The calls that test the network, and that create a bridge. */
import * as z from 'zod';
import { MAX_POINTS } from '../../../agent/core/health/link-history/series.ts';
import { refuseMixing } from '../fleet/demo-runs.ts';
import { byFeature, gated, starts, type Calls } from './call.ts';
import { id, presentName } from './schemas.ts';

const numberOrAll = z.union([z.null(), z.number().int().min(0)]);

export const networkCalls = {
  linkHistory: {
    input: z.tuple([
      id,
      z.object({
        node: numberOrAll,
        peer: numberOrAll,
        link: numberOrAll,
        points: z.number().int().min(1).max(MAX_POINTS),
        pointMs: z.number().int().min(60_000).max(3_600_000),
      }),
    ]),
    permission: 'always',
    run: ({ linkHistories }, clusterId, query) => linkHistories.read(clusterId, query),
  },
  testNetwork: {
    input: z.tuple([
      z.object({
        clusterId: z.union([z.null(), id]),
        freeHostIds: z.array(id).max(400),
        packets: z.number().int().min(1).max(1_000_000),
        intervalMs: z.number().min(1).max(10_000),
        soakS: z.number().int().min(0).max(86_400),
        multicast: z.boolean(),
      }),
    ]),
    permission: 'always',
    run: ({ networkTests }, request) => {
      const { clusterId, freeHostIds } = request;
      refuseMixing([...(clusterId === null ? [] : [clusterId]), ...freeHostIds]);
      return { operation: networkTests.start(request) };
    },
  },
} satisfies Partial<Calls>;

const interfaceName = z.string().min(1).max(15);
const request = z.object({ bridge: interfaceName, cards: z.record(presentName, interfaceName) });

/** The calls about the bridge for guests. */
export const bridgeCalls = {
  planBridge: {
    input: z.tuple([id, request]),
    permission: 'always',
    run: byFeature('bridges', (feature) => gated('plan', feature.planBridge)),
  },
  createBridge: {
    input: z.tuple([id, request]),
    permission: 'create-bridge',
    run: starts(byFeature('bridges', (feature) => gated('start', feature.createBridge))),
  },
} satisfies Partial<Calls>;

/** The calls that test the network. */
import { z } from 'zod';
import { checkNetworkBeforeCreate } from '../network/before-changes.ts';
import type { Calls } from './call.ts';
import { id } from './schemas.ts';

export const networkCalls = {
  checkNetwork: {
    input: z.tuple([id]),
    permission: 'always',
    run: ({ fleet }, hostId) => checkNetworkBeforeCreate(fleet, hostId),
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
    run: ({ networkTests }, request) => ({ operation: networkTests.start(request) }),
  },
} satisfies Partial<Calls>;

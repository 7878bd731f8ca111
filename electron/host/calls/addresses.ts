/** The calls that change the addresses of the nodes' interfaces. */
import * as z from 'zod';
import { byFeature, gated, needingAllNodes, starts, type Calls } from './call.ts';
import { answers } from './membership.ts';
import { id, nodeId } from './schemas.ts';

const address = z.string().max(100);
const nodes = <Entry extends z.ZodType>(entry: Entry) => z.array(entry).max(400);

const request = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('change'),
    nodes: nodes(z.object({ nodeId, from: address, to: address })),
    gateway: address.nullable(),
  }),
  z.object({
    kind: z.literal('add-link'),
    nodes: nodes(z.object({ nodeId, device: z.string().regex(/^\w[\w.-]{0,14}$/), to: address })),
  }),
]);

export const addressCalls = {
  nodeInterfaces: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('addressChange', (feature) => feature.nodeInterfaces),
  },
  planAddressChange: {
    input: z.tuple([id, request]),
    permission: 'always',
    run: byFeature('addressChange', (feature) => gated('plan', needingAllNodes(feature.planAddressChange))),
  },
  changeAddresses: {
    input: z.tuple([id, request, answers]),
    permission: 'change-addresses',
    run: starts(byFeature('addressChange', (feature) => gated('start', feature.changeAddresses))),
  },
} satisfies Partial<Calls>;

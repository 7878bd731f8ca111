/** The calls about high availability (HA). */
import * as z from 'zod';
import { byDriver, byFeature, starts, type Calls } from './call.ts';
import { fenceAgent, fenceDeviceRequest, id, nodeId, presentName } from './schemas.ts';

const resourceName = z
  .string()
  .regex(
    /^(?:(?:vm|ct):)?[1-9][0-9]{2,8}$|^service:[A-Za-z0-9_.@\\:-]{1,200}$/,
    'is neither a guest such as vm:100 nor a service such as service:nginx',
  );

const haRequest = z.object({
  names: z.array(resourceName).max(100),
  fencing: z.union([
    z.null(),
    z.object({
      kind: z.literal('watchdog'),
      timeoutS: z.int().min(1).max(999).exactOptional(),
      softdog: z.boolean().exactOptional(),
    }),
    fenceDeviceRequest,
  ]),
});

const haRule = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['together', 'apart']), names: z.tuple([resourceName, resourceName]) }),
  z.object({ kind: z.literal('prefer'), names: z.tuple([resourceName]), node: presentName }),
]);

function hasNoFrozenGuests(): never {
  throw new Error('Only Proxmox VE HA freezes guests, and this cluster does not use it.');
}

export const haCalls = {
  haState: {
    input: z.tuple([id]),
    permission: 'always',
    run: byDriver((driver) => driver.haState),
  },
  planHa: {
    input: z.tuple([id, haRequest]),
    permission: 'always',
    run: byFeature('haSetup', (feature) => feature.planHa),
  },
  fenceParameters: {
    input: z.tuple([id, fenceAgent]),
    permission: 'always',
    run: byFeature('haSetup', (feature) => feature.fenceParameters),
  },
  addToHa: {
    input: z.tuple([id, haRequest]),
    permission: 'set-up-ha',
    run: starts(byFeature('haSetup', (feature) => feature.addToHa)),
  },
  removeFromHa: {
    input: z.tuple([id, z.array(resourceName).min(1).max(100)]),
    permission: 'set-up-ha',
    run: starts(byFeature('haSetup', (feature) => feature.removeFromHa)),
  },
  setHaRule: {
    input: z.tuple([id, haRule, z.boolean()]),
    permission: 'set-up-ha',
    run: byFeature('haSetup', (feature) => feature.setHaRule),
  },
  clearHaError: {
    input: z.tuple([id, z.string().regex(/^\w[\w.@\\:-]{0,254}$/, 'is not a valid resource name')]),
    permission: 'clear-ha-error',
    run: byFeature('haControl', (feature) => feature.clearHaError),
  },
  pauseHa: {
    input: z.tuple([id, z.boolean()]),
    permission: (_clusterId, pauses) => ({ action: pauses ? 'disarm-ha' : 'arm-ha' }),
    run: byFeature('haControl', (feature) => feature.pauseHa),
  },
  recoverGuests: {
    input: z.tuple([id, nodeId, z.literal(true, 'Confirm that the node is powered off.')]),
    permission: 'recover-guests',
    run: starts(byDriver((driver) => driver.recoverGuests ?? hasNoFrozenGuests)),
  },
} satisfies Partial<Calls>;

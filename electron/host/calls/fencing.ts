/** The calls about the power fencing of Pacemaker clusters without our agent. */
import * as z from 'zod';
import type { Fleet } from '../fleet/fleet.ts';
import type { Member } from '../read-host/ask-members.ts';
import { askFenceParameters, listFenceAgents } from '../read-host/fence-agents.ts';
import { byFeature, gated, starts, type Calls } from './call.ts';
import { answers } from './membership.ts';
import { fenceAgent, fenceDeviceRequest, id } from './schemas.ts';

const hostIds = z.array(id).max(100);

const toMembers = (fleet: Fleet, ids: readonly string[]): Member[] =>
  ids.map((hostId) => {
    const { entry, ssh } = fleet.host(hostId);
    if (ssh === null) throw new Error(`${entry.name} is not connected.`);
    return { name: entry.name, ssh };
  });

export const fencingCalls = {
  hostFenceAgents: {
    input: z.tuple([hostIds]),
    permission: 'always',
    run: async ({ fleet }, ids) => [...new Set((await Promise.all(toMembers(fleet, ids).map(listFenceAgents))).flat())],
  },
  hostFenceParameters: {
    input: z.tuple([hostIds, fenceAgent]),
    permission: 'always',
    run: ({ fleet }, ids, agent) => askFenceParameters(toMembers(fleet, ids), agent),
  },
  fencingNeeds: {
    input: z.tuple([id]),
    permission: 'always',
    run: byFeature('fencing', (feature) => feature.fencingNeeds),
  },
  planFencing: {
    input: z.tuple([id, fenceDeviceRequest.nullable()]),
    permission: 'always',
    run: gated(
      'plan',
      byFeature('fencing', (feature) => feature.planFencing),
    ),
  },
  setUpFencing: {
    input: z.tuple([id, fenceDeviceRequest.nullable(), answers]),
    permission: 'set-up-fencing',
    run: starts(
      gated(
        'start',
        byFeature('fencing', (feature) => feature.setUpFencing),
      ),
    ),
  },
} satisfies Partial<Calls>;

/** The calls that build a new cluster. */
import * as z from 'zod';
import { buildCluster, planBuild } from '../build/build.ts';
import { describeHost } from '../build/describe-host.ts';
import { starts, type Calls } from './call.ts';
import { answers } from './membership.ts';
import { confText, engine, fenceDeviceRequest, id, TOO_MANY_NODES } from './schemas.ts';

const hostIds = z.array(id).min(1, 'Select at least one host.').max(64, TOO_MANY_NODES);

const request = z.object({
  text: confText,
  target: z.enum(['proxmox', 'pacemaker', 'agent']),
  engine,
  startsAtBoot: z.boolean(),
  fencing: fenceDeviceRequest.optional(),
  qdeviceHostId: id.optional(),
});

export const buildCalls = {
  describeHosts: {
    input: z.tuple([hostIds, z.array(z.string().max(253)).max(128)]),
    permission: 'always',
    run: ({ fleet }, ids, names) => Promise.all(ids.map((hostId) => describeHost(fleet.host(hostId), names))),
  },
  planBuild: {
    input: z.tuple([hostIds, request]),
    permission: 'always',
    run: planBuild,
  },
  buildCluster: {
    input: z.tuple([hostIds, request, answers]),
    permission: (ids, { qdeviceHostId }) => ({ action: 'create-cluster', hostIds: ids.concat(qdeviceHostId ?? []) }),
    run: starts(buildCluster),
  },
} satisfies Partial<Calls>;

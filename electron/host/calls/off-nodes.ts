/** The calls about nodes that are off on purpose. */
import * as z from 'zod';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterMember, ClusterView } from '../api.ts';
import { planWake, wakeNode } from '../drivers/off-nodes/wake.ts';
import { newestVersionOf, type OffRecord } from '../fleet/off-marks.ts';
import { starts, type CallContext, type Calls } from './call.ts';
import { id, nodeId } from './schemas.ts';

/** An absent node may have missed a change already. One that the app has never seen is taken to have the cluster's file. */
function findLastVersion({ fleet, history }: CallContext, cluster: ClusterView, member: ClusterMember): number {
  const newest = newestVersionOf(cluster);
  if (member.state === 'member') return member.runningVersion ?? newest;
  const seen = fleet.observations().find(({ hostId }) => hostId === member.hostId)?.observation;
  const isRecorded = cluster.adopted !== null && cluster.simulated !== true;
  const recorded = isRecorded ? history.nodeVersions(cluster.name).get(member.addresses[0]?.address ?? '') : undefined;
  // A host whose connection was lost may have received later changes, which its peers have then reported.
  const known = [seen && statusOf(seen)?.configVersion, recorded].filter((version) => version !== undefined);
  return known.length === 0 ? newest : Math.min(newest, Math.max(...known));
}

function markOff(context: CallContext, clusterId: string, wanted: number, isMarked: boolean): void {
  const { fleet, offMarks } = context;
  const cluster = fleet.cluster(clusterId);
  const member = cluster.members.find((candidate) => candidate.nodeId === wanted);
  if (member === undefined) throw new Error(`${cluster.name} has no node with the ID ${wanted}.`);
  const known = offMarks.find(cluster, member);
  if (isMarked) {
    if (member.addresses.length === 0) throw new Error(`${member.name} has no address in corosync.conf.`);
    const record: OffRecord = {
      cluster: cluster.name,
      nodeId: wanted,
      addresses: member.addresses.map(({ address }) => address),
      sinceMs: Date.now(),
      state: member.state === 'member' ? 'leaving' : 'off',
      version: known?.version ?? findLastVersion(context, cluster, member),
      ...(cluster.simulated === true && { isDemo: true }),
    };
    offMarks.replace(record, record);
  } else if (known !== undefined) offMarks.replace(known, { ...known, state: 'ended' });
  fleet.reassess();
  context.changed();
}

export const offNodeCalls = {
  markOff: { input: z.tuple([id, nodeId, z.boolean()]), permission: 'always', run: markOff },
  planWake: { input: z.tuple([id, nodeId]), permission: 'always', run: planWake },
  wakeNode: { input: z.tuple([id, nodeId]), permission: 'wake-node', run: starts(wakeNode) },
} satisfies Partial<Calls>;

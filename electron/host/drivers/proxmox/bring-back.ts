/** The call `bringBack` of earlier releases. It runs the repair, as long as that changes only the stranded node and needs no confirmation. */
import { shortName } from '../../../../agent/core/health/observation/configured-cluster.ts';
import type { DriverContext } from '../driver.ts';
import { reviewRepair, startRepair } from '../repair/run-repair.ts';

export async function bringBack(context: DriverContext, clusterId: string, nodeId: number): Promise<string> {
  const { findings, members } = context.fleet.cluster(clusterId);
  const { hostId, name = '' } = members.find((member) => member.nodeId === nodeId) ?? {};
  if (!findings.some(({ fault, nodes }) => fault === 'stranded' && nodes.some((node) => shortName(node) === name)))
    throw new Error(
      'This node is not isolated by an outdated corosync.conf, so there is nothing to fix. Nothing was changed.',
    );
  const { blockers, confirmations, id, steps } = await reviewRepair(context, clusterId, {});
  if (blockers.length > 0) throw new Error(blockers.join(' '));
  const changesOthers = steps.some((step) => step.hostId !== hostId && !/^(back-up|wait-)/.test(step.action.kind));
  if (steps.length === 0 || confirmations.length > 0 || changesOthers)
    throw new Error(`${name} needs more than the cluster's corosync.conf. Use Repair instead.`);
  return startRepair(context, clusterId, {}, { planId: id, confirmed: [] });
}

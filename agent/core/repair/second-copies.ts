/** Guests and resources that run twice: which copy must stop. */
import { listReporters } from '../health/cluster/identify.ts';
import { rankPartitions } from '../health/cluster/partitions.ts';
import { formatForceStop, listResourceStops, listUnmanaged } from '../health/faults/split-copies.ts';
import { formatGuestStop } from '../tool-output/proxmox-guests.ts';
import { isStray, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { findGuestOwners, listOwnGuests } from './guests.ts';
import { isIn, isRunning, isQuorate, memberIdsOf, guestsOf, nameOf, hasMember, engineOf } from './host.ts';
import type { ManualCommand, RepairPlan } from './plan-types.ts';

/** The node whose config.db or CIB stays in effect. A database in local mode has quorum of its own, and no authority. */
function findKeeper(evidence: ClusterEvidence, plan: RepairPlan): RepairHost | undefined {
  const kept = plan.nodes.find(({ name }) => name === plan.keepData?.selected)?.hostId;
  const [best] = rankPartitions(listReporters(evidence.hosts.filter((node) => !isStray(node, evidence))));
  const rank = (node: RepairHost): number[] =>
    [
      node.id === kept,
      evidence.kind !== 'proxmox' || node.store !== null,
      !node.isLocalMode,
      isQuorate(node),
      best?.quorate === true && isIn(best, node),
      memberIdsOf(node).length,
      node.store?.counter ?? 0,
    ].map(Number);
  const compare = (a: number[], b: number[]): number =>
    b.map((value, index) => value - (a[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
  return evidence.hosts.filter((node) => !isStray(node, evidence)).sort((a, b) => compare(rank(a), rank(b)))[0];
}

/** The copy on the node that has the guest's configuration is the one that the cluster knows. */
function stopGuestCopies(ids: readonly string[], keeper: RepairHost, evidence: ClusterEvidence, plan: RepairPlan) {
  const owners = findGuestOwners(keeper);
  const hasStep = ({ id }: RepairHost): boolean =>
    plan.steps.some((step) => step.action.kind === 'stop-guests' && step.hostId === id);
  return evidence.hosts.flatMap((node) =>
    guestsOf(node)
      .filter((id) => ids.includes(id) && owners.get(id) !== nameOf(node) && !listOwnGuests(node, keeper).includes(id))
      .map((id) => ({ where: nameOf(node), command: formatGuestStop(id), isStep: hasStep(node) })),
  );
}

function stopResourceCopies(ids: readonly string[], keeper: RepairHost, { hosts }: ClusterEvidence): ManualCommand[] {
  const others = hosts.filter(
    (node) => isRunning(node, 'pacemaker') && !hasMember(keeper, engineOf(node)?.localNode ?? 0),
  );
  if (others.length > 0)
    return others.flatMap((node) =>
      listResourceStops({ name: nameOf(node), observation: node.observation }, ids).map(({ command }) => ({
        where: nameOf(node),
        command,
      })),
    );
  // Within one partition no copy has precedence, so the administrator chooses the node.
  return [
    ...listUnmanaged(keeper.observation, ids).map((resource) => ({
      where: resource.nodes.join(' or '),
      command: formatForceStop(resource),
    })),
    { where: nameOf(keeper), command: 'crm_resource --refresh' },
  ];
}

/** Returns the commands that end the double start of these guests or resources, or null if the steps of the plan end it. */
export function listSecondCopyStops(
  ids: readonly string[],
  evidence: ClusterEvidence,
  plan: RepairPlan,
): ManualCommand[] | null {
  if (plan.protection !== undefined && evidence.kind !== 'agent') return null;
  const keeper = findKeeper(evidence, plan);
  if (keeper === undefined || evidence.kind === 'agent') return [];
  if (evidence.kind === 'proxmox') {
    const stops = stopGuestCopies(ids, keeper, evidence, plan);
    const manual = stops.flatMap(({ isStep, ...command }) => (isStep ? [] : command));
    return stops.length > 0 && manual.length === 0 ? null : manual;
  }
  const joinsNodes = plan.steps.some(({ action }) => action.kind === 'wait-for-members');
  const isManaged = evidence.hosts.every(({ observation }) => listUnmanaged(observation, ids).length === 0);
  return joinsNodes && isManaged ? null : stopResourceCopies(ids, keeper, evidence);
}

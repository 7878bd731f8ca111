/** Guests and resources that run twice: which copy must stop, and which ones a repair has left. */
import { listed } from '../conf/named-node.ts';
import { valueOf, type PacemakerResource } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import { isStray, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { findGuestOwners, formatGuestStop, listOwnGuests } from './guests.ts';
import { isRunning, isQuorate, memberIdsOf, guestsOf, nameOf, hasMember, engineOf } from './host.ts';
import type { ManualCommand, RepairPlan } from './plan-types.ts';

/** The node whose config.db or CIB stays in effect. A database in local mode has quorum of its own, and no authority. */
function findKeeper(evidence: ClusterEvidence, plan: RepairPlan): RepairHost | undefined {
  const kept = plan.nodes.find(({ name }) => name === plan.keepData?.selected)?.hostId;
  const rank = (node: RepairHost): number[] =>
    [
      node.id === kept,
      evidence.kind !== 'proxmox' || node.store !== null,
      !node.isLocalMode,
      isQuorate(node),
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

/** Pacemaker does not stop these, neither at its own shutdown nor after a refresh. */
function listUnmanaged({ observation }: RepairHost, ids: readonly string[]): PacemakerResource[] {
  const { isPaused = false, resources = [] } = valueOf(observation.pacemaker) ?? {};
  return resources.filter(
    ({ id, isManaged, state }) => ids.includes(id) && (isPaused || !isManaged || state === 'blocked'),
  );
}

const forceStop = ({ id }: PacemakerResource): string => `crm_resource --resource ${quote(id)} --force-stop`;

function stopResourceCopies(ids: readonly string[], keeper: RepairHost, { hosts }: ClusterEvidence): ManualCommand[] {
  const others = hosts.filter(
    (node) => isRunning(node, 'pacemaker') && !hasMember(keeper, engineOf(node)?.localNode ?? 0),
  );
  if (others.length > 0)
    return others.flatMap((node) =>
      [...listUnmanaged(node, ids).map(forceStop), 'systemctl stop pacemaker'].map((command) => ({
        where: nameOf(node),
        command,
      })),
    );
  // Within one partition no copy has precedence, so the administrator chooses the node.
  return [
    ...listUnmanaged(keeper, ids).map((resource) => ({
      where: resource.nodes.join(' or '),
      command: forceStop(resource),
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
  const keeper = findKeeper(evidence, plan);
  if (keeper === undefined) return [];
  if (evidence.kind === 'proxmox') {
    const stops = stopGuestCopies(ids, keeper, evidence, plan);
    const manual = stops.flatMap(({ isStep, ...command }) => (isStep ? [] : command));
    return stops.length > 0 && manual.length === 0 ? null : manual;
  }
  const joinsNodes = plan.steps.some(({ action }) => action.kind === 'wait-for-members');
  const isManaged = evidence.hosts.every((node) => listUnmanaged(node, ids).length === 0);
  return joinsNodes && isManaged ? null : stopResourceCopies(ids, keeper, evidence);
}

interface Copy {
  readonly id: string;
  /** The copy's node. For a promotion it is the partition's first promoted node, because a clone may allow several. */
  readonly node: string;
  readonly state: 'running' | 'promoted';
}

/** A partition knows only what runs on its own nodes. */
function listResources(host: RepairHost): Copy[] {
  const pacemaker = valueOf(host.observation.pacemaker);
  if (pacemaker === null || pacemaker.dc === null) return [];
  const isInside = (name: string): boolean => {
    const nodeId = pacemaker.nodes.find((node) => node.name === name)?.nodeId ?? null;
    return nodeId === null || hasMember(host, nodeId);
  };
  return pacemaker.resources.flatMap(({ id, isClone, isFenceDevice, nodes, promotedOn, state }): Copy[] => {
    if (isFenceDevice || state === 'moving') return [];
    const names = isClone ? promotedOn.filter(isInside).sort().slice(0, 1) : nodes.filter(isInside);
    return names.map((node) => ({ id, node, state: isClone ? 'promoted' : 'running' }));
  });
}

/** Returns a sentence for each guest or resource that runs on several nodes, and for each node whose guests are unknown. */
export function describeDoubleStarts(evidence: ClusterEvidence, plan: RepairPlan): string[] {
  const { hosts: nodes, kind } = evidence;
  const keeper = findKeeper(evidence, plan);
  // During a live migration both nodes have a process.
  const leaving = nodes.flatMap(({ observation }) => valueOf(observation.guests)?.leaving ?? []);
  const copies = nodes.flatMap((node) => {
    const own = isStray(node, evidence) ? listOwnGuests(node, keeper) : [];
    const guests = guestsOf(node).filter((id) => !own.includes(id) && !leaving.includes(id));
    return [...guests.map((id): Copy => ({ id, node: nameOf(node), state: 'running' })), ...listResources(node)];
  });
  const twice = [...Map.groupBy(copies, ({ id }) => id)].flatMap(([id, same]) => {
    const names = [...new Set(same.map(({ node }) => node))].sort();
    return names.length < 2 ? [] : `${id} is still ${same[0]?.state} twice: on ${listed(names)}.`;
  });
  return [
    ...twice,
    ...(twice.length === 0 ? [] : ['Open the repair again for the commands that stop the second copy.']),
    ...nodes
      .filter(({ observation }) => kind === 'proxmox' && observation.guests.state === 'unreadable')
      .map((node) => `The guests that run on ${nameOf(node)} could not be read.`),
  ];
}

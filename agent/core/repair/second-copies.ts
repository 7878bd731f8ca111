/** Guests and resources that run twice: which copy must stop, and which ones a repair has left. */
import { listed } from '../conf/named-node.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import type { PacemakerResource } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import { isRunning, type ClusterEvidence, type NodeEvidence } from './evidence.ts';
import { findGuestOwners, formatGuestStop, listOwnGuests } from './guests.ts';
import type { ManualCommand, RepairPlan } from './plan-types.ts';

const nameOf = ({ hostname }: NodeEvidence): string => shortName(hostname);

const isStray = ({ hostId }: NodeEvidence, { strays }: ClusterEvidence): boolean =>
  strays.some((stray) => stray.hostId === hostId);

/** The node whose config.db or CIB stays in effect. A database in local mode has quorum of its own, and no authority. */
function findKeeper(evidence: ClusterEvidence, plan: RepairPlan): NodeEvidence | undefined {
  const kept = plan.nodes.find(({ name }) => name === plan.keepData?.selected)?.hostId;
  const rank = (node: NodeEvidence): number[] =>
    [
      node.hostId === kept,
      evidence.kind !== 'proxmox' || node.store !== null,
      !node.isLocalMode,
      node.ring?.isQuorate === true,
      node.ring?.members.length ?? 0,
      node.store?.counter ?? 0,
    ].map(Number);
  const compare = (a: number[], b: number[]): number =>
    b.map((value, index) => value - (a[index] ?? 0)).find((difference) => difference !== 0) ?? 0;
  return evidence.nodes.filter((node) => !isStray(node, evidence)).sort((a, b) => compare(rank(a), rank(b)))[0];
}

/** The copy on the node that has the guest's configuration is the one that the cluster knows. */
function stopGuestCopies(ids: readonly string[], keeper: NodeEvidence, evidence: ClusterEvidence, plan: RepairPlan) {
  const owners = findGuestOwners(keeper);
  const hasStep = ({ hostId }: NodeEvidence): boolean =>
    plan.steps.some((step) => step.action.kind === 'stop-guests' && step.hostId === hostId);
  return evidence.nodes.flatMap((node) =>
    node.guests
      .filter((id) => ids.includes(id) && owners.get(id) !== nameOf(node) && !listOwnGuests(node, keeper).includes(id))
      .map((id) => ({ where: nameOf(node), command: formatGuestStop(id), isStep: hasStep(node) })),
  );
}

/** Pacemaker does not stop these, neither at its own shutdown nor after a refresh. */
const listUnmanaged = ({ pacemaker }: NodeEvidence, ids: readonly string[]): PacemakerResource[] =>
  (pacemaker?.resources ?? []).filter(
    ({ id, isManaged, state }) =>
      ids.includes(id) && (pacemaker?.isPaused === true || !isManaged || state === 'blocked'),
  );

const forceStop = ({ id }: PacemakerResource): string => `crm_resource --resource ${quote(id)} --force-stop`;

function stopResourceCopies(ids: readonly string[], keeper: NodeEvidence, { nodes }: ClusterEvidence): ManualCommand[] {
  const others = nodes.filter(
    (node) => isRunning(node, 'pacemaker') && !keeper.ring?.members.includes(node.ring?.nodeId ?? 0),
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
  const isManaged = evidence.nodes.every((node) => listUnmanaged(node, ids).length === 0);
  return joinsNodes && isManaged ? null : stopResourceCopies(ids, keeper, evidence);
}

interface Copy {
  readonly id: string;
  /** The copy's node. For a promotion it is the partition's first promoted node, because a clone may allow several. */
  readonly node: string;
  readonly state: 'running' | 'promoted';
}

/** A partition knows only what runs on its own nodes. */
function listResources({ pacemaker, ring }: NodeEvidence): Copy[] {
  if (pacemaker === null || pacemaker.dc === null) return [];
  const isInside = (name: string): boolean => {
    const nodeId = pacemaker.nodes.find((node) => node.name === name)?.nodeId ?? null;
    return nodeId === null || ring?.members.includes(nodeId) === true;
  };
  return pacemaker.resources.flatMap(({ id, isClone, isFenceDevice, nodes, promotedOn, state }): Copy[] => {
    if (isFenceDevice || state === 'moving') return [];
    const names = isClone ? promotedOn.filter(isInside).sort().slice(0, 1) : nodes.filter(isInside);
    return names.map((node) => ({ id, node, state: isClone ? 'promoted' : 'running' }));
  });
}

/** Returns a sentence for each guest or resource that runs on several nodes, and for each node whose guests are unknown. */
export function describeDoubleStarts(evidence: ClusterEvidence, plan: RepairPlan): string[] {
  const { kind, nodes } = evidence;
  const keeper = findKeeper(evidence, plan);
  // During a live migration both nodes have a process.
  const leaving = nodes.flatMap(({ leavingGuests = [] }) => leavingGuests);
  const copies = nodes.flatMap((node) => {
    const own = isStray(node, evidence) ? listOwnGuests(node, keeper) : [];
    const guests = node.guests.filter((id) => !own.includes(id) && !leaving.includes(id));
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
      .filter(({ areGuestsUnknown }) => kind === 'proxmox' && areGuestsUnknown === true)
      .map((node) => `The guests that run on ${nameOf(node)} could not be read.`),
  ];
}

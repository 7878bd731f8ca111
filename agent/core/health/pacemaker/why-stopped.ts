/**
 * Says why a resource runs nowhere, now or after the loss of a node. The scheduler decides whether it runs. This file only looks for
 * the reason among the facts that Pacemaker reports, and admits when it finds none. Pure.
 */
import type { PacemakerStatus } from '../observation/observation.ts';
import type { Constraints, Dependency, FailedProbe } from '../observation/pacemaker-facts.ts';
import type { Workload } from './workloads.ts';

/**
 * `probe`: its agent has found the node unfit. `ban`: a constraint of "ban" or "move". `condition`: a rule on the time or a node attribute.
 * `constraint`: any other one.
 */
export const OBSTACLES = ['fail-count', 'probe', 'ban', 'condition', 'unavailable', 'constraint'] as const;

/** One reason why a node does not take a resource. */
export interface Obstacle {
  readonly kind: (typeof OBSTACLES)[number];
  readonly node: string;
  /** The id in the CIB of the resource, group or clone that it applies to. */
  readonly resource: string;
  /** The id of the constraint, the result of the probe, or the state of an unavailable node. */
  readonly detail: string;
  /** The further obstacles on the same node. */
  readonly others?: readonly Obstacle[];
}

export type Reason =
  | { readonly kind: 'disabled' | 'unmanaged' }
  | { readonly kind: 'ticket'; readonly ticket: string }
  /** A rule on the time keeps it stopped now. */
  | { readonly kind: 'schedule'; readonly rule: string }
  | { readonly kind: 'fencing'; readonly nodes: readonly string[] }
  /** `isComplete`: every node has an obstacle. */
  | { readonly kind: 'placement'; readonly obstacles: readonly Obstacle[]; readonly isComplete: boolean };

export interface Diagnosis {
  /** The resource that the reason applies to: the one that was asked for, or one that it depends on. */
  readonly root: Workload;
  /** The root runs, but is not promoted. */
  readonly lacksPromotion: boolean;
  readonly reason: Reason;
}

export interface Scene {
  readonly status: PacemakerStatus;
  readonly constraints: Constraints | undefined;
  readonly failedProbes?: readonly FailedProbe[] | undefined;
  readonly workloads: readonly Workload[];
  /** The nodes that are assumed to have failed. */
  readonly lost: readonly string[];
  placeOf(workload: Workload): Pick<Workload, 'nodes' | 'promotedOn'>;
}

export const isSwitchedOff = ({ kind }: Reason): boolean =>
  kind === 'disabled' || kind === 'unmanaged' || kind === 'ticket' || kind === 'schedule';

interface Need extends Pick<Dependency, 'id' | 'kind' | 'needsPromoted'> {
  readonly other: Workload;
}

function listNeeds({ constraints, workloads }: Scene, workload: Workload, isPromotion: boolean): Need[] {
  const before = workloads.find(({ cibId }) => cibId === workload.follows);
  const declared = (constraints?.dependencies ?? [])
    .filter(({ isPromotedOnly, resource }) => workload.ids.includes(resource) && (isPromotion || !isPromotedOnly))
    .flatMap((dependency) =>
      workloads.flatMap((other) => (other.ids.includes(dependency.other) ? { ...dependency, other } : [])),
    );
  return before === undefined ? declared : [{ id: '', kind: 'with', needsPromoted: false, other: before }, ...declared];
}

/** With symmetric-cluster=false, a resource needs a location constraint for each of its nodes. */
export const isOptedIn = (
  { constraints, status }: Pick<Scene, 'constraints' | 'status'>,
  ids: readonly string[],
  node: string,
): boolean =>
  status.isOptIn !== true ||
  constraints === undefined ||
  constraints.allowed.some(
    ({ node: own, resource }) => (resource === null || ids.includes(resource)) && (own ?? node) === node,
  );

export const OPT_IN = 'symmetric-cluster=false';

function findOwnObstacles(scene: Scene, workload: Workload, node: string, isPromotion: boolean) {
  const { constraints, failedProbes = [], status } = scene;
  const { cibId, ids } = workload;
  const counts = (status.exhausted ?? [])
    .filter((count) => count.node === node && ids.includes(count.resource))
    .map(({ resource }): Obstacle => ({ kind: 'fail-count', node, resource, detail: '' }));
  const bans = (status.bans ?? [])
    .filter((ban) => ban.node === node && ids.includes(ban.resource) && (isPromotion || !ban.isPromotedOnly))
    .map(({ id, resource }): Obstacle => {
      const kind = id.startsWith('cli-') ? 'ban' : constraints?.conditional.includes(id) ? 'condition' : 'constraint';
      return { kind, node, resource, detail: id };
    });
  const probes = failedProbes
    .filter((probe) => probe.node === node && ids.includes(probe.resource))
    .map(({ reason, resource }): Obstacle => ({ kind: 'probe', node, resource, detail: reason }));
  const optIn: Obstacle = { kind: 'constraint', node, resource: cibId, detail: OPT_IN };
  return [...counts, ...probes, ...bans, ...(isOptedIn(scene, ids, node) ? [] : [optIn])];
}

/** A resource shares the obstacles of those that it must run with. A constraint comes first, because it outlasts the others. */
function findObstacle(scene: Scene, workload: Workload, node: string, isPromotion: boolean): Obstacle | undefined {
  const partners = new Set([workload]);
  const avoided: Obstacle[] = [];
  for (const partner of partners)
    for (const { id, kind, needsPromoted, other } of listNeeds(scene, partner, isPromotion && partner === workload)) {
      if (kind === 'with') partners.add(other);
      if (kind === 'apart' && scene.placeOf(other)[needsPromoted ? 'promotedOn' : 'nodes'].includes(node))
        avoided.push({ kind: 'constraint', node, resource: partner.cibId, detail: id });
    }
  const { excluded, nodes } = scene.status;
  const state = excluded?.[node] ?? nodes.find(({ name }) => name === node)?.state ?? 'offline';
  const all: Obstacle[] = [
    ...[...partners].flatMap((partner) => findOwnObstacles(scene, partner, node, isPromotion && partner === workload)),
    ...avoided,
    ...(state === 'online' ? [] : [{ kind: 'unavailable', node, resource: workload.cibId, detail: state } as const]),
  ];
  const first = all.find(({ kind }) => kind === 'constraint') ?? all[0];
  return first && { ...first, others: all.filter((obstacle) => obstacle !== first) };
}

function explainPlacement(scene: Scene, workload: Workload, isPromotion: boolean) {
  const { lost, status } = scene;
  const found = status.nodes
    .filter(({ name }) => !lost.includes(name))
    .map((node) => ({ node, obstacle: findObstacle(scene, workload, node.name, isPromotion) }))
    // Many resources never run on remote nodes. List a remote node only if it is unavailable, or the resource has failed there.
    .filter(
      ({ node, obstacle }) =>
        node.nodeId !== null || obstacle?.kind === 'unavailable' || obstacle?.kind === 'fail-count',
    )
    .filter(({ node }) => !status.resources.some(({ bundle, id }) => bundle !== undefined && id === node.name));
  const obstacles = found.flatMap(({ obstacle }) => obstacle ?? []);
  return { kind: 'placement', obstacles, isComplete: obstacles.length === found.length } as const;
}

/** Each node is ruled out for good or at this time, so the administrator wants the resource stopped now. */
function findSchedule(scene: Scene, workload: Workload, isPromotion: boolean): Reason | undefined {
  const isTimed = ({ detail }: Obstacle): boolean => scene.constraints?.timed?.includes(detail) === true;
  const meant = scene.status.nodes
    .filter(({ nodeId }) => nodeId !== null)
    .map(({ name }) =>
      findOwnObstacles(scene, workload, name, isPromotion).filter((own) => own.kind === 'constraint' || isTimed(own)),
    );
  const timed = meant.flat().find(isTimed);
  return timed && meant.every(({ length }) => length > 0) ? { kind: 'schedule', rule: timed.detail } : undefined;
}

function findOwnReason(scene: Scene, workload: Workload, isPromotion: boolean): Reason | undefined {
  const { constraints, status } = scene;
  if (!workload.isWanted || (isPromotion && !workload.needsPromotion)) return { kind: 'disabled' };
  if (!workload.isManaged && workload.state !== 'blocked') return { kind: 'unmanaged' };
  const missing = constraints?.tickets.find(
    ({ isPromotedOnly, resource, ticket }) =>
      workload.ids.includes(resource) && (isPromotion || !isPromotedOnly) && status.tickets?.includes(ticket) === false,
  );
  return missing ? { kind: 'ticket', ticket: missing.ticket } : findSchedule(scene, workload, isPromotion);
}

/** The resources that provide the remote and guest nodes on which it waits, if it can run nowhere else. */
function listCarriers({ status, workloads }: Scene, { isComplete, obstacles }: ReturnType<typeof explainPlacement>) {
  const open = obstacles.filter(({ kind }) => kind !== 'constraint');
  const carriers = open.flatMap(
    ({ node }) => workloads.find(({ cibId }) => cibId === (status.containers?.[node] ?? node)) ?? [],
  );
  return isComplete && carriers.length === open.length ? carriers : [];
}

/** `workload` must run nowhere in this scene, or be promoted nowhere. */
export function diagnose(scene: Scene, workload: Workload, seen = new Map<Workload, Diagnosis | null>()): Diagnosis {
  const lacksPromotion = scene.placeOf(workload).nodes.length > 0;
  const own = (reason: Reason): Diagnosis => ({ root: workload, lacksPromotion, reason });
  const switchedOff = findOwnReason(scene, workload, lacksPromotion);
  if (switchedOff !== undefined) return own(switchedOff);

  // Null marks the resources on the path to this one, because constraints can form a circle.
  seen.set(workload, null);
  const follow = (other: Workload, needsPromoted: boolean): Diagnosis | [] => {
    if (scene.placeOf(other)[needsPromoted ? 'promotedOn' : 'nodes'].length > 0) return [];
    if (!seen.has(other)) seen.set(other, diagnose(scene, other, seen));
    return seen.get(other) ?? [];
  };
  const placement = explainPlacement(scene, workload, lacksPromotion);
  const inherited = [
    ...listNeeds(scene, workload, lacksPromotion).flatMap(({ kind, needsPromoted, other }) =>
      kind === 'apart' ? [] : follow(other, needsPromoted),
    ),
    ...listCarriers(scene, placement).flatMap((carrier) => follow(carrier, false)),
  ];
  const cause = inherited.find(({ reason }) => isSwitchedOff(reason)) ?? inherited[0];
  if (cause !== undefined) return cause;

  const unclean = scene.status.nodes.flatMap(({ name, state }) => (state === 'unclean' ? name : []));
  const lastOn = unclean.filter((node) => workload.lostOn?.includes(node));
  if (lastOn.length > 0) return own({ kind: 'fencing', nodes: lastOn });
  // Pacemaker starts nothing that needs fencing while any node is unclean.
  const isBarred =
    placement.isComplete &&
    placement.obstacles.every(({ detail, kind }) => kind !== 'unavailable' || detail !== 'unclean');
  return own(unclean.length > 0 && !isBarred ? { kind: 'fencing', nodes: unclean } : placement);
}

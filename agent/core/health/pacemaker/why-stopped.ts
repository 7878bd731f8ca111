/**
 * Says why a resource runs nowhere, now or after the loss of a node. The scheduler decides whether it runs. This file only looks for
 * the reason among the facts that Pacemaker reports, and admits when it finds none. Pure.
 */
import type { PacemakerStatus } from '../observation/observation.ts';
import type { Constraints, Dependency, FailedProbe } from '../observation/pacemaker-facts.ts';
import { foldGraph } from './fold-graph.ts';
import { lookUpBy, ofResources, withId } from './lookup.ts';
import { referredToBy, withCibId, type Workload } from './workloads.ts';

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

export interface Need extends Pick<Dependency, 'id' | 'kind' | 'needsPromoted'> {
  readonly other: Workload;
}

export function listNeeds(
  { constraints, workloads }: Pick<Scene, 'constraints' | 'workloads'>,
  workload: Workload,
  isPromotion: boolean,
): Need[] {
  const [before] = workload.follows === undefined ? [] : withCibId(workloads, [workload.follows]);
  const declared = ofResources(constraints?.dependencies, workload.ids)
    .filter(({ isPromotedOnly }) => isPromotion || !isPromotedOnly)
    .flatMap(({ id, kind, needsPromoted, other }) =>
      referredToBy(workloads, [other]).map((needed) => ({ id, kind, needsPromoted, other: needed })),
    );
  return before === undefined ? declared : [{ id: '', kind: 'with', needsPromoted: false, other: before }, ...declared];
}

/** No resource has an empty id, so that key stands for a pattern. */
const allowing = lookUpBy(({ resource }: Constraints['allowed'][number]) => resource ?? '');

/** With symmetric-cluster=false, a resource needs a location constraint for each of its nodes. */
export const isOptedIn = (
  { constraints, status }: Pick<Scene, 'constraints' | 'status'>,
  ids: readonly string[],
  node: string,
): boolean =>
  status.isOptIn !== true ||
  constraints === undefined ||
  allowing(constraints.allowed, [...ids, '']).some(({ node: own }) => (own ?? node) === node);

export const listPreferredNodes = (constraints: Constraints | undefined, ids: readonly string[]): string[] =>
  allowing(constraints?.allowed, ids).flatMap(({ node }) => node ?? []);

export const OPT_IN = 'symmetric-cluster=false';

const among = lookUpBy((id: string) => id);

function findOwnObstacles(scene: Scene, workload: Workload, node: string, isPromotion: boolean) {
  const { constraints, failedProbes, status } = scene;
  const { cibId, ids } = workload;
  const counts = ofResources(status.exhausted, ids)
    .filter((count) => count.node === node)
    .map(({ resource }): Obstacle => ({ kind: 'fail-count', node, resource, detail: '' }));
  const bans = ofResources(status.bans, ids)
    .filter((ban) => ban.node === node && (isPromotion || !ban.isPromotedOnly))
    .map(({ id, resource }): Obstacle => {
      const kind = id.startsWith('cli-')
        ? 'ban'
        : among(constraints?.conditional, [id]).length > 0
          ? 'condition'
          : 'constraint';
      return { kind, node, resource, detail: id };
    });
  const probes = ofResources(failedProbes, ids)
    .filter((probe) => probe.node === node)
    .map(({ reason, resource }): Obstacle => ({ kind: 'probe', node, resource, detail: reason }));
  const optIn: Obstacle = { kind: 'constraint', node, resource: cibId, detail: OPT_IN };
  return [...counts, ...probes, ...bans, ...(isOptedIn(scene, ids, node) ? [] : [optIn])];
}

/** The obstacles on this node from the resources that it must stay apart from. */
const findAvoided = (scene: Scene, workload: Workload, node: string, isPromotion: boolean): Obstacle[] =>
  listNeeds(scene, workload, isPromotion).flatMap(({ id, kind, needsPromoted, other }) =>
    kind === 'apart' && scene.placeOf(other)[needsPromoted ? 'promotedOn' : 'nodes'].includes(node)
      ? ({ kind: 'constraint', node, resource: workload.cibId, detail: id } as const)
      : [],
  );

const listColocated = (scene: Scene, workload: Workload, isPromotion: boolean): Workload[] =>
  listNeeds(scene, workload, isPromotion).flatMap(({ kind, other }) => (kind === 'with' ? other : []));

/** Returns a function that lists a resource and all that it must run with, but only those that have an obstacle somewhere. */
function findHindered(scene: Scene): (workload: Workload) => readonly Workload[] {
  const isHindered = (workload: Workload): boolean =>
    scene.status.nodes.some(
      ({ name }) =>
        findOwnObstacles(scene, workload, name, false).length + findAvoided(scene, workload, name, false).length > 0,
    );
  return foldGraph<Workload, readonly Workload[]>(
    (workload) => listColocated(scene, workload, false),
    (circle, reached) => [...new Set([...circle.filter(isHindered), ...reached.flat()])],
  );
}

/** A resource shares the obstacles of its `partners`, which it must run with. A constraint comes first, because it outlasts the others. */
function findObstacle(
  scene: Scene,
  workload: Workload,
  partners: readonly Workload[],
  node: string,
  isPromotion: boolean,
): Obstacle | undefined {
  const { excluded, nodes } = scene.status;
  const state = excluded?.[node] ?? nodes.find(({ name }) => name === node)?.state ?? 'offline';
  // A node loses its transient attributes, such as that of ping, when it stops its resources. The rule then only repeats its state.
  const isEffect = ({ detail, kind }: Obstacle): boolean =>
    kind === 'condition' &&
    state !== 'online' &&
    state !== 'maintenance' &&
    among(scene.constraints?.lasting, [detail]).length + among(scene.constraints?.timed, [detail]).length === 0;
  const all: Obstacle[] = [
    ...partners
      .flatMap((partner) => findOwnObstacles(scene, partner, node, isPromotion && partner === workload))
      .filter((obstacle) => !isEffect(obstacle)),
    ...partners.flatMap((partner) => findAvoided(scene, partner, node, isPromotion && partner === workload)),
    ...(state === 'online' ? [] : [{ kind: 'unavailable', node, resource: workload.cibId, detail: state } as const]),
  ];
  const first = all.find(({ kind }) => kind === 'constraint') ?? all[0];
  return first && { ...first, others: all.filter((obstacle) => obstacle !== first) };
}

type Placement = Extract<Reason, { kind: 'placement' }>;

function explainPlacement(
  scene: Scene,
  workload: Workload,
  partners: readonly Workload[],
  isPromotion: boolean,
): Placement {
  const { lost, status } = scene;
  const found = status.nodes
    .filter(({ name }) => !lost.includes(name))
    .map((node) => ({ node, obstacle: findObstacle(scene, workload, partners, node.name, isPromotion) }))
    // Many resources never run on remote nodes. List a remote node only if it is unavailable, or the resource has failed there.
    .filter(
      ({ node, obstacle }) =>
        node.nodeId !== null || obstacle?.kind === 'unavailable' || obstacle?.kind === 'fail-count',
    )
    .filter(({ node }) => withId(status.resources, [node.name]).every(({ bundle }) => bundle === undefined));
  const obstacles = found.flatMap(({ obstacle }) => obstacle ?? []);
  return { kind: 'placement', obstacles, isComplete: obstacles.length === found.length };
}

/** Each node is ruled out for good or at this time, so the administrator wants the resource stopped now. */
function findSchedule(scene: Scene, workload: Workload, isPromotion: boolean): Reason | undefined {
  const isTimed = ({ detail }: Obstacle): boolean => among(scene.constraints?.timed, [detail]).length > 0;
  if (!scene.constraints?.timed?.length) return undefined;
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
  const missing = ofResources(constraints?.tickets, workload.ids).find(
    ({ isPromotedOnly, ticket }) => (isPromotion || !isPromotedOnly) && status.tickets?.includes(ticket) === false,
  );
  return missing ? { kind: 'ticket', ticket: missing.ticket } : findSchedule(scene, workload, isPromotion);
}

/** The resource that provides each remote and guest node. */
const findCarriers = ({ status, workloads }: Scene): Map<string, Workload> =>
  new Map(
    status.nodes.flatMap(({ name, nodeId }) =>
      nodeId === null
        ? withCibId(workloads, [status.containers?.[name] ?? name]).map((carrier) => [name, carrier] as const)
        : [],
    ),
  );

/** The carriers of the nodes on which it waits, if it can run nowhere else. */
function listAwaited(carriers: ReadonlyMap<string, Workload>, { isComplete, obstacles }: Placement): Workload[] {
  const open = obstacles.filter(({ kind }) => kind !== 'constraint');
  const awaited = open.flatMap(({ node }) => carriers.get(node) ?? []);
  return isComplete && awaited.length === open.length ? awaited : [];
}

function findLastReason({ status }: Scene, workload: Workload, placement: Placement): Reason {
  const unclean = status.nodes.flatMap(({ name, state }) => (state === 'unclean' ? name : []));
  const lastOn = unclean.filter((node) => workload.lostOn?.includes(node));
  if (lastOn.length > 0) return { kind: 'fencing', nodes: lastOn };
  // Pacemaker starts nothing that needs fencing while any node is unclean.
  const isBarred =
    placement.isComplete &&
    placement.obstacles.every(({ detail, kind }) => kind !== 'unavailable' || detail !== 'unclean');
  return unclean.length > 0 && !isBarred ? { kind: 'fencing', nodes: unclean } : placement;
}

/** The workload must run nowhere in the scene, or be promoted nowhere. */
export type Diagnose = (workload: Workload) => Diagnosis;

/** It examines each resource once, however many depend on it. */
export function diagnoseIn(scene: Scene): Diagnose {
  const listHindered = findHindered(scene);
  const carriers = findCarriers(scene);
  const runs = (workload: Workload): boolean => scene.placeOf(workload).nodes.length > 0;
  const isCarrierDown = ![...carriers.values()].every(runs);
  const place = (workload: Workload): Placement => {
    const partners = new Set([workload, ...listColocated(scene, workload, runs(workload)).flatMap(listHindered)]);
    return explainPlacement(scene, workload, [...partners], runs(workload));
  };
  const listMissing = (workload: Workload): Workload[] =>
    findOwnReason(scene, workload, runs(workload)) === undefined
      ? [
          ...listNeeds(scene, workload, runs(workload)).flatMap(({ kind, needsPromoted, other }) =>
            kind === 'apart' || scene.placeOf(other)[needsPromoted ? 'promotedOn' : 'nodes'].length > 0 ? [] : other,
          ),
          ...(isCarrierDown ? listAwaited(carriers, place(workload)).filter((carrier) => !runs(carrier)) : []),
        ]
      : [];
  return foldGraph<Workload, Diagnosis>(listMissing, (circle, inherited) => {
    const cause = inherited.find(({ reason }) => isSwitchedOff(reason)) ?? inherited[0];
    if (cause !== undefined) return cause;
    // Of resources that wait for each other, one with a failure or an obstacle says most.
    const root =
      circle.find(({ state }) => state === 'blocked' || state === 'failed') ??
      circle.find((member) => listHindered(member).includes(member)) ??
      circle[0];
    const reason = findOwnReason(scene, root, runs(root)) ?? findLastReason(scene, root, place(root));
    return { root, lacksPromotion: runs(root), reason };
  });
}

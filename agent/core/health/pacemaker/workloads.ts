/** Presents the resources of Pacemaker as administrators see them, and applies a transition of the scheduler to them. Pure. */
import type { PacemakerResource, PacemakerStatus } from '../observation/observation.ts';
import type { Transition } from '../observation/pacemaker-facts.ts';
import { lookUpBy, ofResources, withId } from './lookup.ts';

/** The resource agent for the guests of our agent. */
export const GUEST_AGENT = 'ocf:ringmaster:guest';

/** A resource, or a bundle with all its parts. */
export interface Workload extends PacemakerResource {
  /** Its id in the CIB. The app calls the resource vm-100 of our agent vm:100. */
  readonly cibId: string;
  /** The ids by which a constraint, a fail count or a failed action can refer to it. */
  readonly ids: readonly string[];
  /** The ids of the resources whose actions start and stop it. */
  readonly instances: readonly string[];
  /** The containers of a bundle. */
  readonly containers?: readonly string[];
}

/** The workloads that these ids of resources, groups, clones or bundles refer to. */
export const referredToBy = lookUpBy(({ ids }: Workload) => ids);
export const withCibId = lookUpBy(({ cibId }: Workload) => cibId);

export const toCibId = (id: string): string => id.replace(':', '-');

function describeBundle(id: string, parts: readonly PacemakerResource[]): Workload | [] {
  const inner = parts.filter(({ purpose }) => purpose === undefined);
  const serving = inner.length > 0 ? inner : parts.filter(({ purpose }) => purpose === 'container');
  const main = serving.find(({ nodes }) => nodes.length > 0) ?? serving[0];
  if (main === undefined) return [];
  const isStarting = main.nodes.length === 0 && parts.some(({ state }) => state === 'starting');
  return {
    ...main,
    id,
    cibId: id,
    ids: [id, ...parts.map((part) => part.id)],
    instances: serving.map((part) => part.id),
    containers: parts.flatMap((part) => (part.purpose === 'container' ? part.id : [])),
    state: isStarting ? 'starting' : main.state,
    nodes: serving.flatMap(({ nodes }) => nodes),
    lostOn: parts.flatMap(({ lostOn = [] }) => lostOn),
  };
}

/** Includes the fence devices, and the connections to remote and guest nodes. */
export function listWorkloads({ resources }: PacemakerStatus): Workload[] {
  const bundles = Map.groupBy(resources, ({ bundle }) => bundle);
  return resources.flatMap((resource) => {
    const { bundle, id, parents = [] } = resource;
    const cibId = toCibId(id);
    if (bundle === undefined) return { ...resource, cibId, ids: [id, cibId, ...parents], instances: [cibId] };
    const parts = bundles.get(bundle) ?? [];
    return parts[0] === resource ? describeBundle(bundle, parts) : [];
  });
}

export const isService = ({ isFenceDevice, purpose }: PacemakerResource): boolean =>
  !isFenceDevice && purpose !== 'connection';

const NODE_MONITORS = /^ocf:[^:]+:(pingd?|ethmonitor|ifspeed|SysInfo|Health(CPU|IOWait|SMART))$/;

/** It only measures its own node, and sets an attribute for the location rules of the services. */
export const isNodeMonitor = ({ agent = '', isClone }: PacemakerResource): boolean =>
  isClone && NODE_MONITORS.test(agent);

/** These nodes, and the guest nodes that run on them. */
export function withGuestNodes({ containers = {}, resources }: PacemakerStatus, nodes: readonly string[]): string[] {
  const isHosted = (container: string): boolean =>
    withId(resources, [container]).some(({ nodes: hosts }) => hosts.some((host) => nodes.includes(host)));
  return [...nodes, ...Object.entries(containers).flatMap(([guest, container]) => (isHosted(container) ? guest : []))];
}

export interface Outcome {
  readonly nodes: readonly string[];
  readonly promotedOn: readonly string[];
  /** The nodes on which the transition starts it. */
  readonly startedOn: readonly string[];
  /** The scheduler's reasons for stopping or blocking it. */
  readonly reasons: readonly string[];
}

export const LEAVES = /^(Stop|Move|Migrate|Recover|Restart)$/;
export const STARTS = /^(Start|Move|Migrate|Recover|Restart)$/;

/** The agent of a promotable clone sets its promotion score only after its start, so new instances count as promotable. */
export const willServe = ({ needsPromotion }: Workload, { nodes, promotedOn, startedOn }: Outcome): boolean =>
  nodes.length > 0 && (!needsPromotion || promotedOn.length > 0 || nodes.every((node) => startedOn.includes(node)));

/** `lost`: the nodes that have failed. What ran there is gone, even if Pacemaker cannot confirm that. */
export function applyTransition(workload: Workload, { actions }: Transition, lost: readonly string[] = []): Outcome {
  const own = ofResources(actions, workload.instances);
  const done = own.filter(({ isBlocked }) => !isBlocked);
  const left = [...lost, ...done.flatMap(({ from, verb }) => (LEAVES.test(verb) ? from : []))];
  const demoted = [...left, ...done.flatMap(({ from, verb }) => (verb === 'Demote' ? from : []))];
  const startedOn = done.flatMap(({ to, verb }) => (STARTS.test(verb) ? to : []));
  const promoted = done.flatMap(({ isPromoted, to }) => (isPromoted ? to : []));
  const nodes = [...new Set([...workload.nodes.filter((node) => !left.includes(node)), ...startedOn, ...promoted])];
  // The resource in a bundle may start only in a later transition, when its container has a node.
  if (nodes.length === 0 && workload.containers !== undefined) {
    const hosts = ofResources(actions, workload.containers).flatMap(({ isBlocked, to, verb }) =>
      !isBlocked && STARTS.test(verb) ? to : [],
    );
    if (hosts.length > 0) return { nodes: hosts, promotedOn: [], startedOn: hosts, reasons: [] };
  }
  return {
    nodes,
    promotedOn: [...new Set([...workload.promotedOn.filter((node) => !demoted.includes(node)), ...promoted])],
    startedOn,
    reasons: [...new Set(own.flatMap(({ reason }) => reason || []))],
  };
}

/** Reads the output of `crm_mon --one-shot --inactive --output-as=xml` without the CIB, for the observation of a host. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { PacemakerResource, PacemakerStatus } from '../health/observation/observation.ts';
import type { FencingEvent, HaFailure, HaNode, HaResource } from './ha-state.ts';
import type { ReportedFencing, ResourceDetails, StatusDetails } from '../health/observation/pacemaker-facts.ts';
import { allIn, childOf, childrenOf, readXml, valueOf } from './xml.ts';

const idOf = (element: Element): string => valueOf(element, 'id').replace(/:\d+$/, '');

/** Throws when the text is not XML. */
export function readSummary(text: string) {
  // crm_mon may print warnings first.
  const root = readXml(text.slice(Math.max(0, text.search(/^</m))), 'the output of crm_mon');
  const summary = childOf(root, 'summary');
  const options = childOf(summary, 'cluster_options');
  const dc = childOf(summary, 'current_dc');
  const nodes = childrenOf(childOf(root, 'nodes'), 'node').map((node) => ({
    ...nodeOf(node),
    nodeId: valueOf(node, 'type') === 'remote' ? null : Number(valueOf(node, 'id')) || null,
  }));
  // Nothing is monitored on these nodes, so crm_mon shows what ran there last.
  const remotes = childrenOf(childOf(root, 'nodes'), 'node').flatMap((node) =>
    valueOf(node, 'type') === 'remote' && !node.hasAttribute('id_as_resource') ? valueOf(node, 'name') : [],
  );
  const unmonitored = nodes.flatMap(({ name, state }) =>
    state === 'pending' || state === 'unclean' || (state === 'offline' && remotes.includes(name)) ? name : [],
  );
  const failures = failuresIn(childOf(root, 'failures'));
  return {
    root,
    dc: dc !== null && valueOf(dc, 'present') === 'true' ? valueOf(dc, 'name') : null,
    isQuorate: dc !== null && valueOf(dc, 'with_quorum') === 'true',
    isPaused: options !== null && valueOf(options, 'maintenance-mode') === 'true',
    nodes,
    failures,
    resources: readResources(root, unmonitored, new Set(failures.map(({ resource }) => resource))),
    resets: fencingEventsIn(childOf(root, 'fence_history')),
  };
}

/** Returns one entry for each instance of a clone. The instances share an id, or are numbered as in "web:0". */
function readResources(
  status: Element,
  unmonitored: readonly string[],
  failed: ReadonlySet<string>,
): PacemakerResource[] {
  const list = childOf(status, 'resources');
  const instances = Map.groupBy(list === null ? [] : allIn(list, 'resource'), idOf);
  return [...instances].map(([id, elements]) => readResource(id, elements, unmonitored, failed.has(id)));
}

/** The nodes that crm_mon lists for a resource. It may still be running where it has failed, or is no longer monitored. */
export const listPossibleNodes = ({ failedOn = [], lostOn = [], nodes }: PacemakerResource): string[] => [
  ...new Set([...nodes, ...failedOn, ...lostOn]),
];

export function readPacemakerStatus(text: string): PacemakerStatus {
  const { failures, resets, root, ...summary } = readSummary(text);
  const byDevices = resets.filter(({ isConfirmation }) => !isConfirmation);
  const hasFailed = (events: readonly FencingEvent[], name: string): boolean =>
    events.find(({ node, state }) => node === name && state !== 'running')?.state === 'failed';
  const names = summary.nodes.map(({ name }) => name);
  const confirmedByHand = names.filter((name) => hasFailed(byDevices, name) && !hasFailed(resets, name));
  const fenced = summary.nodes.flatMap(({ name, state }) => {
    const last = byDevices.find(({ node }) => node === name);
    return state === 'offline' && last?.state === 'done' && last.atMs !== null ? { node: name, atMs: last.atMs } : [];
  });
  const fencings = listSuccessfulFencings(childOf(root, 'fence_history'));
  const beingFenced = [...new Set(resets.flatMap(({ node, state }) => (state === 'running' ? node : [])))];
  return {
    ...summary,
    ...(confirmedByHand.length > 0 && { confirmedByHand }),
    ...(fenced.length > 0 && { fenced }),
    ...(fencings.length > 0 && { fencings }),
    ...(beingFenced.length > 0 && { beingFenced }),
    ...readStatusDetails(root),
    failedActions: failures.map(({ failure: { atMs, node, operation, reason }, isExitReason, resource }) => ({
      resource,
      node,
      operation,
      reason,
      ...(isExitReason && { isExitReason }),
      ...(atMs !== null && { atMs }),
    })),
    // Pacemaker retries at once, so the newest event of such a node is often a pending one.
    unfenced: names.filter((name) => hasFailed(resets, name)),
  };
}

const readScore = (text: string): number => (text.includes('INFINITY') ? 1_000_000 : Number(text));

function readStatusDetails(root: Element): StatusDetails {
  const options = childOf(childOf(root, 'summary'), 'cluster_options');
  const isExhausted = (history: Element): boolean => {
    const threshold = readScore(valueOf(history, 'migration-threshold'));
    return threshold > 0 && readScore(valueOf(history, 'fail-count')) >= threshold;
  };
  const byNode = (elements: readonly Element[], node: string, name: string): Record<string, string> =>
    Object.fromEntries(
      elements.flatMap((element) => (valueOf(element, name) ? [[valueOf(element, node), valueOf(element, name)]] : [])),
    );
  const histories = childrenOf(childOf(root, 'node_history'), 'node').flatMap((node) =>
    childrenOf(node, 'resource_history').map((history) => ({
      history,
      resource: idOf(history),
      node: valueOf(node, 'name'),
    })),
  );
  const failCounts = histories
    .map(({ history, ...place }) => ({ ...place, count: readScore(valueOf(history, 'fail-count')) }))
    .filter(({ count }) => count > 0);
  const excluded = childrenOf(childOf(root, 'nodes'), 'node').flatMap((node): [string, 'on-fail' | 'unhealthy'][] => {
    if (valueOf(node, 'online') !== 'true') return [];
    if (valueOf(node, 'standby_onfail') === 'true') return [[valueOf(node, 'name'), 'on-fail']];
    return valueOf(node, 'health') === 'red' ? [[valueOf(node, 'name'), 'unhealthy']] : [];
  });
  // The newest event comes first. The exit reason of an older one is not that of the present failure.
  const failed = childrenOf(childOf(root, 'fence_history'), 'fence_event').filter(
    (event) => valueOf(event, 'status') === 'failed',
  );
  const lastFailures = [...Map.groupBy(failed, (event) => valueOf(event, 'target')).values()].flatMap((events) =>
    events.slice(0, 1),
  );
  return {
    bans: childrenOf(childOf(root, 'bans'), 'ban').map((ban) => ({
      id: valueOf(ban, 'id'),
      resource: valueOf(ban, 'resource'),
      node: valueOf(ban, 'node'),
      isPromotedOnly: valueOf(ban, 'promoted-only') === 'true' || valueOf(ban, 'master_only') === 'true',
    })),
    exhausted: histories
      .filter(({ history }) => isExhausted(history))
      .map(({ node, resource }) => ({ resource, node })),
    ...(failCounts.length > 0 && { failCounts }),
    ...(excluded.length > 0 && { excluded: Object.fromEntries(excluded) }),
    tickets: childrenOf(childOf(root, 'tickets'), 'ticket')
      .filter((ticket) => valueOf(ticket, 'status') === 'granted' && valueOf(ticket, 'standby') !== 'true')
      .map(idOf),
    containers: byNode(childrenOf(childOf(root, 'nodes'), 'node'), 'name', 'id_as_resource'),
    fencingErrors: byNode(lastFailures, 'target', 'exit-reason'),
    ...(options !== null && valueOf(options, 'stop-all-resources') === 'true' && { stopsAll: true }),
    ...(options !== null && valueOf(options, 'symmetric-cluster') === 'false' && { isOptIn: true }),
  };
}

/** The group, clone and bundle around a resource, the nearest first. */
function listParents({ parentNode }: Element): Element[] {
  const parent = parentNode as Element | null;
  if (parent === null || parent.tagName === 'resources') return [];
  return [...(parent.tagName === 'replica' ? [] : [parent]), ...listParents(parent)];
}

/** The agents of Debian's resource-agents that run a whole machine, and ours. */
const MACHINES = /:(VirtualDomain|Xen|vmware|ManageVE|ringmaster:guest)$/;

function findPrevious({ previousSibling }: Pick<Element, 'previousSibling'>): Element | undefined {
  if (previousSibling === null) return undefined;
  return previousSibling.nodeName === 'resource' ? (previousSibling as Element) : findPrevious(previousSibling);
}

function readResourceDetails(element: Element): ResourceDetails {
  const parents = listParents(element);
  const bundle = parents.filter(({ tagName }) => tagName === 'bundle').map(idOf)[0];
  const follows = parents[0]?.tagName === 'group' ? findPrevious(element) : undefined;
  const suffix =
    bundle !== undefined && idOf(element).startsWith(`${bundle}-`) ? idOf(element).slice(bundle.length) : '';
  const purposes = {
    connection: valueOf(element, 'resource_agent').endsWith(':pacemaker:remote'),
    container: /^-(docker|podman|rkt)-\d+$/.test(suffix),
    address: suffix.startsWith('-ip-'),
  };
  const purpose = (['connection', 'container', 'address'] as const).find((name) => purposes[name]);
  return {
    agent: valueOf(element, 'resource_agent').replace('::', ':'),
    ...(parents.length > 0 && { parents: parents.map(idOf) }),
    ...(bundle !== undefined && { bundle }),
    ...(purpose !== undefined && { purpose }),
    ...(follows !== undefined && { follows: idOf(follows) }),
    ...(element.hasAttribute('locked_to') && { lockedTo: valueOf(element, 'locked_to') }),
    ...(MACHINES.test(valueOf(element, 'resource_agent')) && { isMachine: true }),
    ...(valueOf(element, 'maintenance') === 'true' && { isInMaintenance: true }),
  };
}

function readResource(
  id: string,
  elements: readonly Element[],
  unmonitored: readonly string[],
  hasFailures: boolean,
): PacemakerResource {
  const instances = elements.map((element) => ({ ...seenIn(element), role: valueOf(element, 'role') }));
  const active = instances
    .filter(({ state }) => state !== 'failed' && state !== 'stopped')
    .map((instance) => ({ ...instance, nodes: instance.nodes.filter((node) => !unmonitored.includes(node)) }));
  const isWanted = instances.some((instance) => instance.isWanted);
  const [first] = elements;
  const clone = (first && listParents(first).find(({ tagName }) => tagName !== 'group')) ?? null;
  const lostOn = instances.flatMap((instance) => instance.nodes.filter((node) => unmonitored.includes(node)));
  const failedOn = instances.flatMap(({ nodes, state }) => (state === 'failed' ? nodes : []));
  const unmanagedOn = instances.flatMap(({ isManaged, nodes }) => (isManaged ? [] : nodes));
  const role = elements.map((element) => valueOf(element, 'target_role')).join();
  // A bundle does not say that it is promotable, but the roles of its replicas do.
  const isPromotable =
    clone !== null &&
    (valueOf(clone, 'multi_state') === 'true' ||
      instances.some((instance) => /^(Unpromoted|Slave)$/.test(instance.role)));
  const worst = (['blocked', 'failed', 'moving', 'starting', 'stopping'] as const).find((state) =>
    instances.some((instance) => instance.state === state),
  );
  const nodes = active.flatMap((instance) => instance.nodes);
  const isDown = active.length === 0 && isWanted && hasFailures;
  return {
    id,
    ...(first && readResourceDetails(first)),
    ...(lostOn.length > 0 && { lostOn }),
    ...(failedOn.length > 0 && { failedOn }),
    ...(unmanagedOn.length > 0 && { unmanagedOn }),
    isFenceDevice: first !== undefined && valueOf(first, 'resource_agent').startsWith('stonith:'),
    isClone: clone !== null,
    needsPromotion: isPromotable && !/unpromoted|slave/i.test(role),
    isWanted,
    isManaged: instances.every(({ isManaged }) => isManaged),
    state: worst ?? (nodes.length > 0 ? 'running' : isDown ? 'failed' : 'stopped'),
    nodes,
    // Pacemaker before 2.1 calls the role Master.
    promotedOn: active.flatMap((instance) => (/^(Promoted|Master)$/.test(instance.role) ? instance.nodes : [])),
  };
}

function nodeOf(element: Element): HaNode {
  const is = (name: string): boolean => valueOf(element, name) === 'true';
  const state = (): HaNode['state'] => {
    if (is('unclean')) return 'unclean';
    if (!is('online')) return 'offline';
    if (is('pending')) return 'pending';
    if (is('standby') || is('standby_onfail')) return 'standby';
    return is('maintenance') ? 'maintenance' : 'online';
  };
  return { name: valueOf(element, 'name'), state: state() };
}

/**
 * States of a resource that is about to change. Older versions write them into the attribute `pending`, newer ones into `role`.
 */
const PENDING: Readonly<Record<string, HaResource['state']>> = {
  Starting: 'starting',
  Stopping: 'stopping',
  Migrating: 'moving',
  Promoting: 'starting',
  Demoting: 'stopping',
};

function seenIn(element: Element): Pick<HaResource, 'isManaged' | 'isWanted' | 'nodes' | 'state'> {
  const is = (name: string): boolean => valueOf(element, name) === 'true';
  const state = (): HaResource['state'] => {
    if (is('blocked')) return 'blocked';
    const pending = PENDING[valueOf(element, 'pending')] ?? PENDING[valueOf(element, 'role')];
    if (pending !== undefined) return pending;
    if (is('failed') && !is('failure_ignored')) return 'failed';
    return is('active') ? 'running' : 'stopped';
  };
  return {
    state: state(),
    nodes: childrenOf(element, 'node').map((node) => valueOf(node, 'name')),
    isManaged: is('managed'),
    isWanted: valueOf(element, 'target_role').toLowerCase() !== 'stopped',
  };
}

/** Pacemaker 2.1 writes "2026-12-24 12:03:12Z". Null for anything else. */
function timeOf(text: string): number | null {
  const ms = Date.parse(text.replace(' ', 'T').replace(' ', ''));
  return Number.isNaN(ms) ? null : ms;
}

const newestFirst = (one: { atMs: number | null }, other: { atMs: number | null }): number =>
  (other.atMs ?? Infinity) - (one.atMs ?? Infinity) || 0;

function failuresIn(
  list: Element | null,
): { readonly resource: string; readonly isExitReason: boolean; readonly failure: HaFailure }[] {
  return childrenOf(list, 'failure')
    .map((element) => {
      // vm-100_migrate_to_0
      const [, resource = '', operation = ''] =
        /^(.*?)_(start|stop|monitor|migrate_to|migrate_from|promote|demote|notify|asyncmon)_\d+$/.exec(
          valueOf(element, 'op_key'),
        ) ?? [];
      const reason = valueOf(element, 'exitreason') || valueOf(element, 'exitstatus');
      const atMs = timeOf(valueOf(element, 'last-rc-change'));
      // After a timeout or an error of its own, Pacemaker sets the exit reason itself.
      const isExitReason =
        valueOf(element, 'exitreason') !== '' && /^(complete|done)$/i.test(valueOf(element, 'status'));
      return { resource, isExitReason, failure: { node: valueOf(element, 'node'), operation, reason, atMs } };
    })
    .sort((one, other) => newestFirst(one.failure, other.failure));
}

const FENCING_STATES: Readonly<Record<string, FencingEvent['state']>> = { success: 'done', failed: 'failed' };

/** The fencer records a confirmation as a success, with this delegate (fenced_remote.c). */
const isConfirmation = (event: Element): boolean => valueOf(event, 'delegate') === 'a human';

const listSuccessfulFencings = (list: Element | null): ReportedFencing[] =>
  childrenOf(list, 'fence_event')
    .flatMap((event) => {
      const atMs = timeOf(valueOf(event, 'completed'));
      if (valueOf(event, 'status') !== 'success' || isConfirmation(event) || atMs === null) return [];
      const executor = valueOf(event, 'delegate');
      const isRequested = /^stonith_admin(?!\.cman)/.test(valueOf(event, 'client'));
      return {
        node: valueOf(event, 'target'),
        atMs,
        ...(executor && { executor }),
        ...(isRequested && { isRequested }),
      };
    })
    .sort(newestFirst);

const fencingEventsIn = (list: Element | null): FencingEvent[] =>
  childrenOf(list, 'fence_event')
    .map((element) => ({
      node: valueOf(element, 'target'),
      state: FENCING_STATES[valueOf(element, 'status')] ?? 'running',
      atMs: timeOf(valueOf(element, 'completed')),
      ...(isConfirmation(element) && { isConfirmation: true as const }),
    }))
    .sort(newestFirst);

/** Reads the output of `crm_mon --one-shot --inactive --output-as=xml` without the CIB, for the observation of a host. Pure. */
import type { Element } from '@xmldom/xmldom';
import type { PacemakerResource, PacemakerStatus } from '../health/observation/observation.ts';
import { readSummary, seenIn } from './monitor.ts';
import type { ResourceDetails, StatusDetails } from '../health/observation/pacemaker-facts.ts';
import { allIn, childOf, childrenOf, valueOf } from './xml.ts';

const idOf = (element: Element): string => valueOf(element, 'id').replace(/:\d+$/, '');

/** Throws when the text is not XML. */
export function readPacemakerStatus(text: string): PacemakerStatus {
  const { failures, resets, root, unmonitored, ...summary } = readSummary(text);
  const failed = failures.map(({ resource }) => resource);
  const list = childOf(root, 'resources');
  const instances = Map.groupBy(list === null ? [] : allIn(list, 'resource'), idOf);
  return {
    ...summary,
    ...readStatusDetails(root),
    failedActions: failures.map(({ failure: { node, operation, reason }, resource }) => ({
      resource,
      node,
      operation,
      reason,
    })),
    // Pacemaker retries at once, so the newest event of such a node is often a pending one.
    unfenced: summary.nodes.flatMap(({ name }) =>
      resets.find(({ node, state }) => node === name && state !== 'running')?.state === 'failed' ? name : [],
    ),
    resources: [...instances].map(([id, elements]) => readResource(id, elements, unmonitored, failed.includes(id))),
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
  return {
    bans: childrenOf(childOf(root, 'bans'), 'ban').map((ban) => ({
      id: valueOf(ban, 'id'),
      resource: valueOf(ban, 'resource'),
      node: valueOf(ban, 'node'),
      isPromotedOnly: valueOf(ban, 'promoted-only') === 'true' || valueOf(ban, 'master_only') === 'true',
    })),
    exhausted: childrenOf(childOf(root, 'node_history'), 'node').flatMap((node) =>
      childrenOf(node, 'resource_history')
        .filter(isExhausted)
        .map((history) => ({ resource: idOf(history), node: valueOf(node, 'name') })),
    ),
    tickets: childrenOf(childOf(root, 'tickets'), 'ticket')
      .filter((ticket) => valueOf(ticket, 'status') === 'granted' && valueOf(ticket, 'standby') !== 'true')
      .map(idOf),
    containers: byNode(childrenOf(childOf(root, 'nodes'), 'node'), 'name', 'id_as_resource'),
    fencingErrors: byNode(
      childrenOf(childOf(root, 'fence_history'), 'fence_event').toReversed(),
      'target',
      'exit-reason',
    ),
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

function readResourceDetails(element: Element): ResourceDetails {
  const parents = listParents(element);
  const bundle = parents.filter(({ tagName }) => tagName === 'bundle').map(idOf)[0];
  const members = parents[0]?.tagName === 'group' ? childrenOf(parents[0], 'resource') : [];
  const follows = members[members.indexOf(element) - 1];
  const suffix =
    bundle !== undefined && idOf(element).startsWith(`${bundle}-`) ? idOf(element).slice(bundle.length) : '';
  const purposes = {
    connection: valueOf(element, 'resource_agent').endsWith(':pacemaker:remote'),
    container: /^-(docker|podman|rkt)-\d+$/.test(suffix),
    address: suffix.startsWith('-ip-'),
  };
  const purpose = (['connection', 'container', 'address'] as const).find((name) => purposes[name]);
  return {
    ...(parents.length > 0 && { parents: parents.map(idOf) }),
    ...(bundle !== undefined && { bundle }),
    ...(purpose !== undefined && { purpose }),
    ...(follows !== undefined && { follows: idOf(follows) }),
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

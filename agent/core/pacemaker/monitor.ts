/** Reads what `crm_mon --one-shot --output-as=xml` prints: the state of Pacemaker's nodes and resources. Pure. */
import type { Element } from '@xmldom/xmldom';
import { fenceDevices, fencingKind, isDevice, nameOfResource, guestOf, type Configuration } from './configuration.ts';
import type { HaFailure, HaNode, FencingEvent, HaResource, HaState } from './ha-state.ts';
import { allIn, childOf, childrenOf, readXml, valueOf } from './xml.ts';

export type SeenState = Pick<HaState, 'isPaused' | 'isQuorate' | 'nodes' | 'resources' | 'rules' | 'fencing'>;

/** The part of the output that needs no CIB. Throws when the text is not XML. */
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
  return {
    root,
    dc: dc !== null && valueOf(dc, 'present') === 'true' ? valueOf(dc, 'name') : null,
    isQuorate: dc !== null && valueOf(dc, 'with_quorum') === 'true',
    isPaused: options !== null && valueOf(options, 'maintenance-mode') === 'true',
    nodes,
    /** Nothing is monitored on these nodes, so crm_mon shows what ran there last. */
    unmonitored: nodes.flatMap(({ name, state }) => (state === 'pending' || state === 'unclean' ? name : [])),
    failures: failuresIn(childOf(root, 'failures')),
    resets: fencingEventsIn(childOf(root, 'fence_history')),
  };
}

export function readMonitor(text: string, configuration: Configuration): SeenState {
  const { failures, isPaused, isQuorate, nodes, resets, root, unmonitored } = readSummary(text);
  const seen = seenResources(childOf(root, 'resources'));
  const devices = fenceDevices(configuration).map((device) => ({
    ...device,
    runsOn: seen.get(device.id)?.nodes[0] ?? null,
  }));
  return {
    isPaused,
    isQuorate,
    nodes: nodes.map(({ name, state }) => ({ name, state })),
    resources: configuration.primitives
      .filter((one) => !isDevice(one))
      .map((primitive): HaResource => {
        const found = seen.get(primitive.id) ?? UNSEEN;
        const own = failures.filter(({ resource }) => resource === primitive.id).map(({ failure }) => failure);
        return {
          id: primitive.id,
          name: nameOfResource(primitive),
          vmid: guestOf(primitive)?.vmid ?? null,
          group: primitive.group,
          nodes: found.nodes,
          ...(found.promotedOn && { promotedOn: found.promotedOn }),
          ...(found.state === 'running' &&
            found.nodes.length > 0 &&
            found.nodes.every((node) => unmonitored.includes(node)) && { doubt: 'unknown' }),
          isManaged: found.isManaged,
          isWanted: found.isWanted,
          state: found.state === 'stopped' && found.isWanted && own.length > 0 ? 'failed' : found.state,
          onlyOn:
            configuration.rules.find(
              ({ kind, resources: [id] }) => kind === 'only' && (id === primitive.id || id === primitive.group),
            )?.nodes ?? null,
          failures: own,
        };
      }),
    rules: configuration.rules,
    fencing: { kind: fencingKind(configuration), devices, resets },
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

type ResourceStatus = Pick<HaResource, 'state' | 'nodes' | 'promotedOn' | 'isManaged' | 'isWanted'>;
const UNSEEN: ResourceStatus = { state: 'stopped', nodes: [], isManaged: true, isWanted: true };

/**
 * The state of each resource, by its id. A clone has an entry for each copy, with the same id, or with the number of the copy
 * behind a colon.
 */
export function seenResources(list: Element | null): ReadonlyMap<string, ResourceStatus> {
  const found = new Map<string, ResourceStatus>();
  for (const element of list === null ? [] : allIn(list, 'resource')) {
    const id = valueOf(element, 'id').replace(/:\d+$/, '');
    const one = seenIn(element);
    const former = found.get(id);
    const strongest =
      former === undefined || former.state === 'stopped' || Object.values(PENDING).includes(one.state) ? one : former;
    // Pacemaker before 2.1 calls the role Master.
    const promotedOn = [
      ...(former?.promotedOn ?? []),
      ...(/^(Promoted|Master)$/.test(valueOf(element, 'role')) ? one.nodes : []),
    ];
    found.set(id, {
      ...strongest,
      nodes: [...(former?.nodes ?? []), ...one.nodes],
      ...(promotedOn.length > 0 && { promotedOn }),
    });
  }
  return found;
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

export function seenIn(element: Element): ResourceStatus {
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

function failuresIn(list: Element | null): { readonly resource: string; readonly failure: HaFailure }[] {
  return childrenOf(list, 'failure')
    .map((element) => {
      // vm-100_migrate_to_0
      const [, resource = '', operation = ''] =
        /^(.*?)_(start|stop|monitor|migrate_to|migrate_from|promote|demote|notify|asyncmon)_\d+$/.exec(
          valueOf(element, 'op_key'),
        ) ?? [];
      const reason = valueOf(element, 'exitreason') || valueOf(element, 'exitstatus');
      const atMs = timeOf(valueOf(element, 'last-rc-change'));
      return { resource, failure: { node: valueOf(element, 'node'), operation, reason, atMs } };
    })
    .sort((one, other) => newestFirst(one.failure, other.failure));
}

const FENCING_STATES: Readonly<Record<string, FencingEvent['state']>> = { success: 'done', failed: 'failed' };

const fencingEventsIn = (list: Element | null): FencingEvent[] =>
  childrenOf(list, 'fence_event')
    .map((element) => ({
      node: valueOf(element, 'target'),
      state: FENCING_STATES[valueOf(element, 'status')] ?? 'running',
      atMs: timeOf(valueOf(element, 'completed')),
    }))
    .sort(newestFirst);

export const hasError = ({ failures, state }: HaResource): boolean =>
  failures.length > 0 || state === 'failed' || state === 'blocked';

/** A failure that has happened since does not count: Pacemaker may have tried again already. */
export const isCleared = (before: HaResource, now: HaResource): boolean =>
  !before.failures.some((one) => now.failures.some(({ atMs, node }) => node === one.node && atMs === one.atMs));

/** Says what follows after the failures of a resource were cleared. */
export function clearedWords({ failures: [again], isManaged, isWanted, name }: HaResource, isPaused: boolean): string {
  const cleared = `The error state of ${name} is cleared`;
  if (again !== undefined)
    return `${cleared}, but ${again.operation} has failed again on ${again.node}: ${again.reason}`;
  if (isPaused || !isManaged)
    return `${cleared}. HA is not currently managing the resource and will not start or stop it.`;
  return `${cleared}. ${isWanted ? 'HA starts it if it is not running.' : 'It remains stopped until you start it.'}`;
}

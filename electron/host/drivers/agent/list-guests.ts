/**
 * Lists the guests of a cluster. Each node reports its own guests; another node reports those of a node that cannot be asked.
 */
import type { ConfiguredGuest } from '../../../../agent/core/health/missing-workloads.ts';
import { withinOr } from '../../../../agent/os/wait.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { ClusterGuests, GuestView, HaResource } from '../../api.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { DriverContext } from '../driver.ts';
import { isHost, refuseMember } from '../guest-operation.ts';
import { haState } from './ha.ts';
import { agentUnreachable } from './members.ts';

export async function listGuests(context: DriverContext, clusterId: string): Promise<ClusterGuests> {
  const { fleet } = context;
  if (isHost(fleet, clusterId)) return listHostGuests(context, clusterId);
  const { members } = fleet.cluster(clusterId);
  // A removed node that has just started still has the guests that were recovered elsewhere.
  const hosts = fleet
    .reachableMembers(clusterId)
    .filter((host) => members.some(({ hostId, name }) => hostId === host.id || name === nodeOf(host)));
  const asked = await Promise.all(hosts.map((host) => ask(host, [nodeOf(host)])));
  const told = new Set(hosts.flatMap((host, index) => (asked[index]?.ok === true ? [nodeOf(host)] : [])));
  // Ask for nodes without a host too: a removed node may have left guests in the tree.
  const counted = hosts.flatMap(({ report }) => report?.guests ?? []).map(({ node }) => node);
  const others = [...new Set([...members.map((member) => member.name), ...counted])].filter((node) => !told.has(node));
  const speaker = hosts.find((host) => told.has(nodeOf(host)));
  const rest = speaker === undefined || others.length === 0 ? null : await ask(speaker, others);
  const merged = mergeGuests([...asked, ...(rest === null ? [] : [rest])]);
  const [first] = hosts;
  if (first === undefined || !merged.guests.some(({ isInHa }) => isInHa)) return merged;
  const resources = await recentResources(context, clusterId, first);
  return { ...merged, guests: merged.guests.map((guest) => withHaState(guest, resources)) };
}

export const configuredGuests = async (context: DriverContext, clusterId: string): Promise<ConfiguredGuest[]> =>
  listBootStarts((await listGuests(context, clusterId)).guests);

export function listBootStarts(guests: readonly GuestView[]): ConfiguredGuest[] {
  return guests.map(({ detail, isBootPending, kind, node, onBoot, state, vmid }) => ({
    id: `${kind === 'vm' ? 'vm' : 'ct'}:${vmid}`,
    node,
    // A guest that is simply off was stopped on purpose: the agent reports each start that has failed.
    ...(onBoot && (state === 'failed' || state === 'unknown') && { bootStart: 'over' }),
    ...(isBootPending === true && { bootStart: 'starting' }),
    ...(state === 'failed' && detail !== null && { failure: detail }),
  }));
}

/** Pacemaker is asked at most this often, and the list waits at most this long for it. Milliseconds. */
const HA_EVERY_MS = 4_000;
const HA_WITHIN_MS = 3_000;

interface HaQuestion {
  readonly resources: Promise<readonly HaResource[]>;
  /** Infinity while the question is open. */
  answeredMs: number;
}
const haQuestions = new WeakMap<RemoteHost, HaQuestion>();

/** Empty when Pacemaker gives no answer in time. */
function recentResources(context: DriverContext, clusterId: string, host: RemoteHost): Promise<readonly HaResource[]> {
  let last = haQuestions.get(host);
  if (last === undefined || performance.now() - last.answeredMs > HA_EVERY_MS) {
    const resources = haState(context, clusterId).then(
      (state) => state.resources,
      () => [],
    );
    const question = { resources, answeredMs: Infinity };
    void resources.then(() => (question.answeredMs = performance.now()));
    haQuestions.set(host, (last = question));
  }
  return withinOr(last.resources, HA_WITHIN_MS, []);
}

const HA_STATES: Readonly<Record<HaResource['state'], string>> = {
  running: 'started',
  starting: 'request_start',
  stopping: 'request_stop',
  moving: 'migrate',
  stopped: 'stopped',
  failed: 'error',
  blocked: 'error',
};

export function withHaState(guest: GuestView, resources: readonly HaResource[]): GuestView {
  const resource = resources.find(({ vmid }) => vmid === guest.vmid);
  if (resource === undefined) return guest.isInHa === true ? { ...guest, haState: 'unknown' } : guest;
  const {
    awayStorages = [],
    failures: [last],
    state,
  } = resource;
  if (HA_STATES[state] === 'error' && last !== undefined)
    return { ...guest, haState: 'error', haNote: `Its ${last.operation} failed on ${last.node}: ${last.reason}` };
  if (state === 'running' && awayStorages.length > 0)
    return { ...guest, haState: 'storage-away', haNote: `The storage ${awayStorages.join(', ')} is not responding.` };
  return { ...guest, haState: HA_STATES[state] };
}

/** Lists the guests of a host that is in no cluster. */
export async function listHostGuests({ fleet }: DriverContext, hostId: string): Promise<ClusterGuests> {
  const host = fleet.host(hostId);
  refuseMember(fleet, hostId);
  return mergeGuests([await ask(host, [nodeOf(host)])]);
}

type GuestListing =
  | { readonly ok: true; readonly guests: readonly GuestView[] }
  | { readonly ok: false; readonly why: string; readonly nodes: readonly string[] };

/**
 * Merges the answers of the nodes. Two nodes may report a guest that migrates at this moment: then the one that runs it is right.
 */
export function mergeGuests(answers: readonly GuestListing[]): ClusterGuests {
  const found = new Map<number, GuestView>();
  for (const guest of answers.flatMap((answer) => (answer.ok ? answer.guests : []))) {
    const before = found.get(guest.vmid);
    if (before === undefined || before.state !== 'running') found.set(guest.vmid, guest);
  }
  const guests = [...found.values()].sort((a, b) => a.vmid - b.vmid);
  return {
    guests: guests.map((guest) => (guest.isTemplate ? withClones(guest, guests) : guest)),
    missing: answers.flatMap((answer) => (answer.ok ? [] : [answer.why])),
    missingOn: Object.fromEntries(
      answers.flatMap((answer) => (answer.ok ? [] : answer.nodes.map((node) => [node, answer.why]))),
    ),
  };
}

/** The node of a template reports only its own guests, and linked clones may be on any node. */
function withClones(template: GuestView, all: readonly GuestView[]): GuestView {
  const clones = all.filter(({ linkedTo = [] }) => linkedTo.includes(template.vmid)).map(({ vmid }) => vmid);
  if (clones.length === 0 || template.obstacles === undefined) return template;
  const why = `Linked clones depend on its disks: ${clones.join(', ')}. Destroy them first.`;
  const isLocal = (template.ownStorages ?? []).length > 0;
  return { ...template, obstacles: { destroy: why, ...(isLocal && { migrate: why }), ...template.obstacles } };
}

export const nodeOf = ({ entry, report }: RemoteHost): string => report?.hostname ?? entry.name;

async function ask(host: RemoteHost, nodes: readonly string[]): Promise<GuestListing> {
  const node = nodeOf(host);
  if (host.client === null) return { ok: false, nodes, why: agentUnreachable(node) };
  try {
    return { ok: true, guests: await host.client.guests(nodes) };
  } catch (error) {
    return { ok: false, nodes, why: `The guests on ${node} cannot be read: ${messageOf(error)}` };
  }
}

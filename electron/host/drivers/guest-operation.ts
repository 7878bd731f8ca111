/** Changes several guests as one operation, each on its own node. The driver says how one guest is changed. */
import { messageOf } from '../../../agent/core/result.ts';
import type { ClusterGuests, GuestsRequest, GuestView, OperationView } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../fleet/remote-host.ts';
import type { Running } from '../operations.ts';
import type { SshConnection } from '../ssh/connection.ts';
import type { DriverContext } from './driver.ts';

export type Making = Extract<GuestsRequest, { readonly node: string }>;
export type Changing = Exclude<GuestsRequest, Making>;
export type OwnRequest = Exclude<Changing, { readonly kind: 'spread' }>;

interface GuestWork {
  /** The guests of the cluster as they are now. */
  readonly guests: readonly GuestView[];
  readonly cancellable: boolean;
  /** Throws with a sentence when the guest cannot be changed. Nothing has begun then. */
  prepare(guest: GuestView, request: OwnRequest): { readonly hostId: string; run(running: Running): Promise<unknown> };
}

/** Returns the id of the operation. Throws when a guest of the request is gone, or its node cannot be reached. */
export function startGuestOperation(
  { fleet, operations }: DriverContext,
  /** The id of a cluster, or of a host that is in none. */
  id: string,
  request: Changing,
  { cancellable, guests, prepare }: GuestWork,
): string {
  const wanted =
    'vmid' in request ? [request.vmid] : 'moves' in request ? request.moves.map(({ vmid }) => vmid) : request.vmids;
  const chosen = wanted.map((vmid) => {
    const guest = guestIn({ guests }, vmid);
    const own = requestFor(vmid, request);
    if (own.kind === 'move' && guest.node === own.target)
      throw new Error(`${labelOf(guest)} is already on ${guest.node}.`);
    return { guest, ...prepare(guest, own) };
  });
  const labels = chosen.length <= 3 ? chosen.map(({ guest }) => labelOf(guest)).join(', ') : null;
  return operations.start(
    {
      kind: 'change-guests',
      ...titlesOf(request, labels ?? `${chosen.length} guests`),
      cancellable,
      locks: chosen.map(({ guest }) => `${id}/guest/${guest.vmid}`),
      ...placeOfOperation(fleet, id, { doing: request.kind, vmids: wanted }),
    },
    async (running) => {
      const nodes = Map.groupBy(chosen, ({ hostId }) => hostId);
      const failures: string[] = [];
      await Promise.all(
        [...nodes.values()].map(async (ofNode) => {
          for (const one of ofNode) {
            if (running.signal.aborted) return;
            await one.run(running).catch((error: unknown) => {
              failures.push(`${labelOf(one.guest)}: ${messageOf(error)}`);
            });
          }
        }),
      );
      if (running.signal.aborted) throw new Error('Canceled.');
      if (failures.length === 0) return;
      const why = failures.join(' ');
      throw new Error(chosen.length === 1 ? why : `${failures.length} of ${chosen.length} failed. ${why}`);
    },
  );
}

export const isHost = (fleet: Fleet, id: string): boolean => fleet.hosts().some((host) => host.id === id);

/** The guests of a member are changed through its cluster, whose operations lock them. */
export function refuseMember(fleet: Fleet, hostId: string): void {
  if (fleet.hosts().some(({ clusterId, id, leftCluster }) => id === hostId && clusterId !== null && !leftCluster))
    throw new Error(`${fleet.host(hostId).entry.name} is in a cluster. Its guests are on the Guests page.`);
}

type ChangedGuests = NonNullable<OperationView['guests']>;

/** Tells the page whose guests an operation changes. `id`: of a cluster, or of a host that is in none. */
export const placeOfOperation = (
  fleet: Fleet,
  id: string,
  guests: ChangedGuests,
): { readonly clusterId?: string; readonly guests: ChangedGuests } =>
  isHost(fleet, id) ? { guests: { ...guests, hostId: id } } : { clusterId: id, guests };

export const guestGone = (vmid: number): string => `Guest ${vmid} no longer exists.`;

export function guestIn({ guests }: Pick<ClusterGuests, 'guests'>, vmid: number): GuestView {
  const guest = guests.find((one) => one.vmid === vmid);
  if (guest === undefined) throw new Error(guestGone(vmid));
  return guest;
}

/** Returns the part of the request that concerns this guest. */
const requestFor = (vmid: number, request: Changing): OwnRequest =>
  request.kind === 'spread'
    ? { kind: 'move', vmids: [vmid], target: request.moves.find((one) => one.vmid === vmid)?.target ?? '' }
    : request;

export const guestName = (name: string | null, vmid: number): string =>
  name === null ? `guest ${vmid}` : `${name} (${vmid})`;

export const labelOf = ({ name, vmid }: Pick<GuestView, 'name' | 'vmid'>): string => guestName(name, vmid);

/** The host of a node that answers. Throws with a sentence about `what`. */
export function hostOfNode(fleet: Fleet, clusterId: string, node: string, what: string): RemoteHost {
  const hostId = isHost(fleet, clusterId)
    ? clusterId
    : (fleet.cluster(clusterId).members.find((member) => member.name === node)?.hostId ?? null);
  const host = hostId === null ? null : fleet.host(hostId);
  if (host?.answers !== true)
    throw new Error(
      `${what} is on ${node}, which is unreachable. The guest cannot be changed until that node responds.`,
    );
  return host;
}

/** The SSH connection to a node that answers. Throws with a sentence about `what`. */
export function sshOfNode(fleet: Fleet, clusterId: string, node: string, what: string): SshConnection {
  const { entry, ssh } = hostOfNode(fleet, clusterId, node, what);
  if (ssh === null) throw new Error(notConnected(entry.name));
  return ssh;
}

function titlesOf(request: Changing, guests: string): { readonly title: string; readonly result: string } {
  switch (request.kind) {
    case 'start':
      return { title: `Start ${guests}`, result: `Started: ${guests}.` };
    case 'shut-down':
      return { title: `Shut down ${guests}`, result: `Shut down: ${guests}.` };
    case 'stop':
      return { title: `Stop ${guests} immediately`, result: `Stopped: ${guests}.` };
    case 'reboot':
      return { title: `Reboot ${guests}`, result: `Rebooted: ${guests}.` };
    case 'resume':
      return { title: `Resume ${guests}`, result: `Resumed: ${guests}.` };
    case 'destroy':
      return { title: `Destroy ${guests}`, result: `Destroyed: ${guests}.` };
    case 'move':
      return {
        title: `Migrate ${guests} to ${request.target}`,
        result: `Now on ${request.target}: ${guests}.`,
      };
    case 'spread':
      return { title: `Migrate ${guests} to the other nodes`, result: `Migrated to other nodes: ${guests}.` };
    case 'back-up':
      return { title: `Back up ${guests}`, result: `Backed up: ${guests}.` };
    case 'template':
      return { title: `Convert ${guests} to a template`, result: `${guests} was converted to a template.` };
    case 'resize':
      return {
        title: `Enlarge ${request.slot} of ${guests}`,
        result: `${request.slot} of ${guests} was resized.`,
      };
    case 'snapshot':
      return {
        title: `Take the snapshot ${request.name} of ${guests}`,
        result: `The snapshot ${request.name} of ${guests} was created.`,
      };
    case 'rollback':
      return {
        title: `Roll ${guests} back to ${request.name}`,
        result: `${guests} was rolled back to ${request.name}.`,
      };
    case 'delete-snapshot':
      return {
        title: `Delete the snapshot ${request.name} of ${guests}`,
        result: `The snapshot ${request.name} of ${guests} was deleted.`,
      };
    case 'change': {
      const names = [...Object.keys(request.set), ...request.remove].join(', ');
      return { title: `Change ${names} of ${guests}`, result: `Changed on ${guests}: ${names}.` };
    }
  }
}

/** Changes guests through the agents of their nodes. */
import type { GuestRequest, GuestsRequest, GuestView, HostGuestsRequest } from '../../api.ts';
import { author } from '../../author.ts';
import type { DriverContext } from '../driver.ts';
import { hostOfNode, labelOf, startGuestOperation, type OwnRequest } from '../guest-operation.ts';
import { listGuests } from './list-guests.ts';
import { makeGuest } from './make-guest.ts';
import { throughAgent } from './through-agent.ts';

/**
 * Returns the id of the operation. Rejects when a guest of the request is gone, or its node cannot be reached. `id`: of a cluster,
 * or of a host that is in none.
 */
export async function changeGuests(context: DriverContext, id: string, request: GuestsRequest): Promise<string> {
  if ('node' in request) return makeGuest(context, id, request);
  const { guests } = await listGuests(context, id);
  return startGuestOperation(context, id, request, {
    guests,
    cancellable: true,
    prepare: (guest, own) => {
      const host = hostOfNode(context.fleet, id, guest.node, labelOf(guest));
      const asked = agentRequest(guest, own);
      return { hostId: host.id, run: (running) => throughAgent(context, running, host.id, `g${guest.vmid}`, asked) };
    },
  });
}

export const changeHostGuests = (context: DriverContext, hostId: string, request: HostGuestsRequest): Promise<string> =>
  changeGuests(context, context.fleet.host(hostId).id, request);

const isAtWork = ({ state }: GuestView): boolean => state === 'running' || state === 'paused';

function agentRequest(guest: GuestView, request: OwnRequest): GuestRequest {
  const { vmid } = guest;
  const by = author();
  switch (request.kind) {
    case 'move': {
      // A running container cannot migrate: it is stopped here, and started on the other node.
      const online = guest.kind === 'vm' && isAtWork(guest);
      return { kind: 'move', vmid, move: { target: request.target, online, storage: null, by } };
    }
    case 'back-up':
      return {
        kind: 'back-up',
        vmid,
        backup: { mode: request.mode, to: request.to, compress: 'zstd', prune: null, by },
      };
    case 'destroy': {
      const withSnapshots = request.withSnapshots?.includes(vmid) === true;
      return { kind: 'destroy', vmid, destroy: { purge: true, withSnapshots, by } };
    }
    case 'change':
      return {
        kind: 'change',
        vmid,
        change: { set: request.set, remove: request.remove, expected: request.expected, by },
      };
    case 'resize':
      return { kind: 'resize', vmid, resize: { slot: request.slot, size: request.size, by } };
    case 'snapshot': {
      const { description, name, withMemory } = request;
      return { kind: 'snapshot', vmid, snapshot: { name, description, vmstate: withMemory, by } };
    }
    case 'rollback':
      return { kind: 'rollback', vmid, snapshot: { name: request.name, start: request.start, by } };
    case 'delete-snapshot':
      return { kind: 'delete-snapshot', vmid, snapshot: { name: request.name, by } };
    default:
      return { kind: request.kind, vmid, by };
  }
}

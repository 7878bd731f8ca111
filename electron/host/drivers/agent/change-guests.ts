/** Creates, restores and changes guests through the agents of their nodes. */
import { words } from '../../../words/index.ts';
import type { GuestOrder, GuestsOrder, GuestView } from '../../api.ts';
import { author } from '../../author.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { hostOfNode, labelOf, startGuestOperation, type Making, type OwnOrder } from '../guest-operation.ts';
import { listGuests } from './list-guests.ts';
import { agentOn } from './members.ts';

/** Returns the id of the operation. Rejects when a guest of the order is gone, or its node cannot be reached. */
export async function changeGuests(context: DriverContext, clusterId: string, order: GuestsOrder): Promise<string> {
  if ('node' in order) return makeGuest(context, clusterId, order);
  const { guests } = await listGuests(context, clusterId);
  return startGuestOperation(context, clusterId, order, {
    guests,
    cancellable: true,
    prepare: (guest, own) => {
      const hostId = hostOfNode(context.fleet, clusterId, guest.node, labelOf(guest)).id;
      return {
        hostId,
        run: (running) => throughAgent(context, running, hostId, `g${guest.vmid}`, agentOrder(guest, own)),
      };
    },
  });
}

function makeGuest(context: DriverContext, clusterId: string, order: Making): string {
  const { kind, node } = order;
  const name = kind === 'create' ? order.name : order.archive;
  const hostId = hostOfNode(context.fleet, clusterId, node, name).id;
  return context.operations.start(
    {
      kind: 'change-guests',
      title: kind === 'create' ? words.createGuest(name, node) : words.restoreGuest(name, node),
      result: kind === 'create' ? words.guestCreated(name, node) : words.guestRestored(node),
      cancellable: true,
      locks: [],
      clusterId,
    },
    (running) => throughAgent(context, running, hostId, 'new', makingOrder(order)),
  );
}

function makingOrder(order: Making): GuestOrder {
  const { start, storage } = order;
  const common = { vmid: null, storage, start, by: author() };
  if (order.kind === 'restore')
    return { kind: 'restore', restore: { ...common, archive: order.archive, unique: order.unique } };
  const named = { [order.guest === 'vm' ? 'name' : 'hostname']: order.name };
  return { kind: 'create', guest: { ...common, kind: order.guest, options: { ...order.options, ...named } } };
}

const isAtWork = ({ state }: GuestView): boolean => state === 'running' || state === 'paused';

function agentOrder(guest: GuestView, order: OwnOrder): GuestOrder {
  const { vmid } = guest;
  const by = author();
  switch (order.kind) {
    case 'move': {
      // A running container cannot move: it is stopped here, and started on the other node.
      const online = guest.kind === 'vm' && isAtWork(guest);
      return { kind: 'move', vmid, move: { target: order.target, online, storage: null } };
    }
    case 'back-up':
      return {
        kind: 'back-up',
        vmid,
        backup: { mode: order.mode, to: order.to, compress: 'zstd', prune: null, by },
      };
    case 'destroy':
      return { kind: 'destroy', vmid, destroy: { purge: true, by } };
    case 'change':
      return { kind: 'change', vmid, change: { set: order.set, remove: order.remove, by } };
    default:
      return { kind: order.kind, vmid, by };
  }
}

/** `part`: keeps the steps of this guest apart from those of others. */
async function throughAgent(
  { fleet }: DriverContext,
  { id, signal, step }: Running,
  hostId: string,
  part: string,
  order: GuestOrder,
): Promise<void> {
  const agent = agentOn(fleet, hostId);
  const operation = `${id}.${part}`;
  const cancel = (): void => void agent.cancel(operation).catch(() => undefined);
  signal.addEventListener('abort', cancel);
  try {
    const notes = await agent.changeGuest(operation, order);
    const shown = {
      id: `${part}-notes`,
      title: words.guestNotes,
      command: null,
      where: fleet.host(hostId).entry.name,
      hostId,
    };
    // The steps of a start show these notes already.
    if (notes.length > 0 && order.kind !== 'start') step({ ...shown, state: 'done', output: notes });
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

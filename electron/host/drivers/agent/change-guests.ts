/** Changes several guests as one operation, each on its own node. */
import { messageOf } from '../../../../agent/result.ts';
import type { ProxmoxOrder } from '../adopted/proxmox/guests.ts';
import { author } from '../../author.ts';
import type { GuestOrder, GuestsOrder, GuestView } from '../../api.ts';
import { proxmoxState } from '../adopted/ha.ts';
import type { Running } from '../../operations.ts';
import { agentOn, type ProcedureContext } from './cluster-operations.ts';
import { words } from '../../../words/index.ts';
import { listGuests } from './list-guests.ts';
import { whyRefused } from '../adopted/proxmox/guest-progress.ts';
import { throughProxmox } from '../adopted/proxmox/change-guest.ts';

/** Returns the id of the operation. Rejects when a guest of the order is gone, or its node cannot be reached. */
export async function changeGuests(context: ProcedureContext, clusterId: string, order: GuestsOrder): Promise<string> {
  const { fleet } = context;
  const { adopted, name } = fleet.cluster(clusterId);
  if ('node' in order) return makeGuest(context, clusterId, order);
  const proxmox = adopted?.manager === 'proxmox' ? await proxmoxState(fleet, clusterId, order.kind === 'move') : null;
  const { guests } = proxmox ?? (await listGuests(fleet, clusterId));
  const wanted = 'vmid' in order ? [order.vmid] : 'moves' in order ? order.moves.map(({ vmid }) => vmid) : order.vmids;
  const chosen = wanted.map((vmid) => {
    const guest = guests.find((one) => one.vmid === vmid);
    if (guest === undefined) throw new Error(words.guestGone(vmid));
    const own = orderFor(vmid, order);
    if (own.kind === 'move' && guest.node === own.target)
      throw new Error(words.guestIsThere(labelOf(guest), guest.node));
    // A spread moves the guests that it can, and names the others at its end.
    const why = proxmox !== null && isProxmoxOrder(order) ? whyRefused(proxmox, vmid, order) : null;
    if (why !== null) throw new Error(`${labelOf(guest)}: ${why}`);
    return { guest, own, hostId: hostOf(context, clusterId, guest.node, labelOf(guest)) };
  });
  const work = (running: Running, { guest, hostId, own }: (typeof chosen)[number]): Promise<void> => {
    if (adopted === null) return throughAgent(context, running, hostId, `g${guest.vmid}`, agentOrder(guest, own));
    if (!isProxmoxOrder(own)) throw new Error(words.proxmoxDoesThat(name));
    return throughProxmox(fleet, running, { clusterId, hostId, guest, order: own });
  };
  if (adopted !== null && chosen.some(({ own }) => !isProxmoxOrder(own))) throw new Error(words.proxmoxDoesThat(name));
  const labels = chosen.length <= 3 ? chosen.map(({ guest }) => labelOf(guest)).join(', ') : null;
  return context.operations.start(
    {
      kind: 'change-guests',
      ...titlesOf(order, labels ?? words.severalGuests(chosen.length)),
      cancellable: adopted === null,
      locks: wanted.map((vmid) => `${clusterId}/guest/${vmid}`),
      clusterId,
      guests: { doing: order.kind, vmids: wanted },
    },
    async (running) => {
      const nodes = Map.groupBy(chosen, ({ hostId }) => hostId);
      const failures: string[] = [];
      await Promise.all(
        [...nodes.values()].map(async (ofNode) => {
          for (const one of ofNode) {
            if (running.signal.aborted) return;
            await work(running, one).catch((error: unknown) => {
              failures.push(`${labelOf(one.guest)}: ${messageOf(error)}`);
            });
          }
        }),
      );
      if (running.signal.aborted) throw new Error(words.cancelled);
      if (failures.length === 0) return;
      const why = failures.join(' ');
      throw new Error(chosen.length === 1 ? why : words.someFailed(failures.length, chosen.length, why));
    },
  );
}

type Making = Extract<GuestsOrder, { readonly node: string }>;
type Changing = Exclude<GuestsOrder, Making>;
type OwnOrder = Exclude<Changing, { readonly kind: 'spread' }>;

/** Returns the part of the order that concerns this guest. */
const orderFor = (vmid: number, order: Changing): OwnOrder =>
  order.kind === 'spread'
    ? { kind: 'move', vmids: [vmid], target: order.moves.find((one) => one.vmid === vmid)?.target ?? '' }
    : order;

function makeGuest(context: ProcedureContext, clusterId: string, order: Making): string {
  const { adopted, name: cluster } = context.fleet.cluster(clusterId);
  if (adopted !== null) throw new Error(words.proxmoxDoesThat(cluster));
  const { kind, node } = order;
  const name = kind === 'create' ? order.name : order.archive;
  const hostId = hostOf(context, clusterId, node, name);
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

export const labelOf = ({ name, vmid }: Pick<GuestView, 'name' | 'vmid'>): string => words.guest(name, vmid);

/** The host of a node that answers. Throws with a sentence about `what`. */
export function hostOf(
  { fleet }: Pick<ProcedureContext, 'fleet'>,
  clusterId: string,
  node: string,
  what: string,
): string {
  const { adopted, members } = fleet.cluster(clusterId);
  const hostId = members.find((member) => member.name === node)?.hostId ?? null;
  const host = hostId === null ? null : fleet.host(hostId);
  if (host === null || !(adopted === null ? host.reachable : host.adoptedLive))
    throw new Error(words.guestNodeUnreachable(what, node));
  return host.id;
}

const isAtWork = ({ state }: GuestView): boolean => state === 'running' || state === 'paused';

const isProxmoxOrder = (order: GuestsOrder): order is Extract<GuestsOrder, ProxmoxOrder> =>
  ['start', 'shut-down', 'stop', 'move'].includes(order.kind);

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
  { fleet }: ProcedureContext,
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

function titlesOf(order: Changing, guests: string): { readonly title: string; readonly result: string } {
  switch (order.kind) {
    case 'start':
      return { title: words.startGuests(guests), result: words.guestsStarted(guests) };
    case 'shut-down':
      return { title: words.shutDownGuests(guests), result: words.guestsShutDown(guests) };
    case 'stop':
      return { title: words.stopGuests(guests), result: words.guestsStopped(guests) };
    case 'destroy':
      return { title: words.destroyGuests(guests), result: words.guestsDestroyed(guests) };
    case 'move':
      return { title: words.moveGuests(guests, order.target), result: words.guestsMoved(guests, order.target) };
    case 'spread':
      return { title: words.spreadGuests(guests), result: words.guestsSpread(guests) };
    case 'back-up':
      return { title: words.backUpGuests(guests), result: words.guestsBackedUp(guests) };
    case 'change':
      return { title: words.changeGuest(guests), result: words.guestChanged(guests) };
  }
}

/** Keeps Pacemaker from moving, starting or stopping a guest while an operation works on it (pacemaker/holds.ts). */
import { processMark } from '../../os/process-state.ts';
import { holdsIn, putHold, removeHold, unmanages, type Hold } from '../../pacemaker/holds.ts';
import type { SeenState } from '../../core/pacemaker/monitor.ts';
import { lookAtPacemaker, refreshResource } from '../../pacemaker/pacemaker.ts';
import { messageOf } from '../../core/result.ts';
import { type NamedGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { haGuest } from './ha-guests.ts';

type Ports = Pick<GuestPorts, 'clock' | 'log' | 'node'>;

/** `crm_resource --refresh` may return before Pacemaker has forgotten the old state of the resource, so wait this long. */
const CLEARED_MS = 500;

export const lastFencedMs = ({ fencing }: Pick<SeenState, 'fencing'>, node: string): number =>
  Math.max(0, ...fencing.resets.map((one) => (one.node === node && one.state === 'done' ? (one.atMs ?? 0) : 0)));

type Wanted = Pick<Hold, 'kind' | 'node' | 'resource' | 'vmid'> & Partial<Hold>;

export async function beginHold(wanted: Wanted): Promise<Hold> {
  const fencedMs = unmanages(wanted) ? lastFencedMs(await lookAtPacemaker(), wanted.node) : 0;
  const hold: Hold = { format: 1, process: null, target: null, reason: '', fencedMs, ...wanted };
  await putHold(hold);
  return hold;
}

export async function endHold({ clock }: Pick<Ports, 'clock'>, hold: Hold): Promise<void> {
  // Somebody may have taken the guest out of HA, or ended the hold.
  if (unmanages(hold) && holdsIn((await lookAtPacemaker()).configuration).some(({ vmid }) => vmid === hold.vmid)) {
    // Pacemaker first looks where the guest runs now, before it controls the guest again.
    await refreshResource(hold.resource);
    await clock.sleep(CLEARED_MS);
  }
  await removeHold(hold);
}

/** A hold that cannot be ended goes to the node's service, also when this process lives on (look-after-holds.ts). */
const endOwn = (ports: Ports, hold: Hold): Promise<void> =>
  endHold(ports, hold).catch(async (error: unknown) => {
    ports.log('warning', `Pacemaker temporarily cannot move ${hold.resource}: ${messageOf(error)}`);
    await putHold({ ...hold, process: null }).catch(() => undefined);
  });

const own = ({ node }: Ports, vmid: number, resource: string) => ({
  node,
  vmid,
  resource,
  process: processMark(process.pid),
});

/** Keeps Pacemaker from acting while `work` has stopped the guest, or migrates it to `target`. */
export async function whileUnmanaged<T>(
  ports: Ports,
  { vmid }: Pick<NamedGuest, 'vmid'>,
  work: () => Promise<T>,
  target: string | null = null,
): Promise<T> {
  const id = haGuest(vmid)?.resource.id;
  if (id === undefined) return work();
  const hold = await beginHold({ ...own(ports, vmid, id), kind: 'unmanaged', target });
  return work().finally(() => endOwn(ports, hold));
}

/** Keeps a preferred node that returns, or a changed rule, from moving the guest during `work`. A failover still happens. */
export async function whileInPlace<T>(ports: Ports, guest: NamedGuest, work: () => Promise<T>): Promise<T> {
  const id = haGuest(guest.vmid)?.resource.id;
  // A Pacemaker that does not answer moves nothing, and must not cost a backup.
  const hold =
    id === undefined ? null : await beginHold({ ...own(ports, guest.vmid, id), kind: 'locked' }).catch(() => null);
  if (hold === null) return work();
  try {
    const seen = await lookAtPacemaker().catch(() => null);
    if (seen !== null && isLeaving(seen, hold))
      throw new Error(`HA is currently stopping or moving ${nameOf(guest)}: try again`);
    return await work();
  } finally {
    await endOwn(ports, hold);
  }
}

function isLeaving({ isPaused, nodes, resources }: SeenState, { node, resource }: Hold): boolean {
  const found = resources.find(({ id }) => id === resource);
  if (isPaused || found?.isManaged !== true || !found.nodes.includes(node)) return false;
  return (
    /^(moving|stopping)$/.test(found.state) || nodes.some(({ name, state }) => name === node && state === 'standby')
  );
}

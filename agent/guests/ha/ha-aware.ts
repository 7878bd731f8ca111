/**
 * Starts, stops and migrates a guest for a person. When Pacemaker manages the guest, this changes Pacemaker's configuration
 * instead, so that the two never work against each other.
 */
import { listOtherAgents } from '../../rollout/other-agents.ts';
import { VersionMismatch } from '../../core/agent-version.ts';
import type { HaResource } from '../../core/pacemaker/ha-state.ts';
import { quote } from '../../core/shell-word.ts';
import { holdsIn, isOfMove } from '../../pacemaker/holds.ts';
import { clearMove, lookAtPacemaker, moveResource, refreshResource, setMeta } from '../../pacemaker/pacemaker.ts';
import { escaped } from '../../core/pacemaker/xml.ts';
import { Procedure, throwIfCancelled, type Watcher } from '../../core/procedure.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { throughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { whyRefused } from '../gate/rules.ts';
import { nameOf, type NamedGuest } from '../guest-files.ts';
import { migrateGuest, migrationTask, refuseStandby, type MigrationRequest } from '../migration/migrate-guest.ts';
import { endBootStart } from '../power/boot-starts.ts';
import { startGuest, type StartOptions } from '../power/start-guest.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { DOWN_S } from '../../core/guests/conf/startup.ts';
import { stopGuest, type StopOptions } from '../power/stop-guest.ts';
import { haGuest } from './ha-guests.ts';
import { endHold, whileUnmanaged } from './leave-alone.ts';
import { followDisks } from './look-after-holds.ts';
import { moveByOrder, type Order } from './moves.ts';

const POLL_MS = 500;
const START_MS = 240_000;
/** Time for Pacemaker before and after the work itself. Milliseconds. */
const MARGIN_MS = 60_000;

const lookAt = async (id: string): Promise<HaResource> => {
  const found = (await lookAtPacemaker()).resources.find((one) => one.id === id);
  if (found === undefined) throw new Error(`Pacemaker no longer manages ${id}: try again`);
  return found;
};

/** Resolves to sentences for the person. */
export async function startHaAware(
  ports: GuestPorts,
  guest: HeldGuest,
  options: StartOptions = {},
): Promise<readonly string[]> {
  const id = haGuest(guest.vmid)?.resource.id;
  if (id === undefined) return startGuest(ports, guest, options);
  const before = await lookAt(id);
  if (before.state === 'running') throw new Error(`${nameOf(guest)} already running`);
  const refusal = whyRefused({ operation: 'recover' }, { ...guest, isOff: true });
  if (refusal !== null) throw new Error(`${refusal}, and Pacemaker does not start locked guests`);
  // Pacemaker's resource agent needs the turn.
  await guest.endTurn();
  await setMeta(id, 'target-role', null);
  // Pacemaker does not start a resource that has failed before, until the failure is forgotten.
  if (before.failures.length > 0) await refreshResource(id);
  const { clock, node } = ports;
  const begunMs = clock.monotonic();
  for (; ; await clock.sleep(POLL_MS)) {
    const { failures, isWanted, nodes, state } = await lookAt(id);
    if (state === 'running') {
      const [place = ''] = nodes;
      return place === node ? [] : [`${nameOf(guest)} is running on ${place}, the node that Pacemaker chose`];
    }
    if (!isWanted) throw new Error(`another command stopped ${nameOf(guest)} before it had finished starting`);
    if (state === 'failed' || state === 'blocked')
      throw new Error(`${nameOf(guest)} did not start: ${failures[0]?.reason ?? 'see pvecm ha status'}`);
    if (clock.monotonic() > begunMs + START_MS)
      throw new Error('Pacemaker has not started it yet: see pvecm ha status');
  }
}

/** Resolves when it is off. It stays off until a person starts it. */
export async function stopHaAware(ports: GuestPorts, guest: HeldGuest, options: StopOptions = {}): Promise<void> {
  const id = haGuest(guest.vmid)?.resource.id;
  if (id === undefined) {
    // After a boot it may still wait for its place in the order of starts, which would undo the stop.
    endBootStart(ports, guest.vmid);
    return stopGuest(ports, guest, options);
  }
  await setMeta(id, 'target-role', 'Stopped');
  for (const hold of holdsIn((await lookAtPacemaker()).configuration))
    if (hold.resource === id && isOfMove(hold)) await endHold(ports, hold);
  if (options.atOnce === true) await stopGuest(ports, guest, options);
  // Pacemaker first finishes a start or a migration that it has begun, and those need the turn.
  await guest.endTurn();
  const { clock } = ports;
  const dueMs = clock.monotonic() + (options.withinS ?? DOWN_S) * 1000;
  for (; (await lookAt(id)).state !== 'stopped'; await clock.sleep(POLL_MS, options.signal)) {
    if (options.signal !== undefined) throwIfCancelled(options.signal);
    if (options.force === true && clock.monotonic() > dueMs) await stopGuest(ports, guest, { atOnce: true });
    if (clock.monotonic() > dueMs + MARGIN_MS) throw new Error(`${nameOf(guest)} did not stop: see pvecm ha status`);
  }
}

export const migrateHaAware = (
  ports: GuestPorts,
  named: NamedGuest,
  request: MigrationRequest,
  watcher: Watcher,
): Promise<void> =>
  throughGate(ports, named, migrationTask(named, request), watcher, (guest, watched) =>
    migrate(ports, guest, request, watched),
  );

async function migrate(
  ports: GuestPorts,
  guest: HeldGuest,
  request: MigrationRequest,
  watcher: Watcher,
): Promise<void> {
  // A rolling update may itself be installing the new agent.
  const others = request.isOfRun === true ? [] : await listOtherAgents(ports.tree);
  const other = others.find(({ name }) => name === request.target);
  if (other !== undefined) throw new VersionMismatch([other]);
  const managed = haGuest(guest.vmid);
  if (managed === null) {
    if (request.isOfRun !== true) await refuseStandby(ports, request.target);
    return migrateGuest(ports, guest, request, watcher);
  }
  const { id } = managed.resource;
  const { configuration, isPaused, nodes, resources, rules } = await lookAtPacemaker();
  const target = nodes.find(({ name }) => name === request.target);
  if (target === undefined) throw new Error(`no such cluster node '${request.target}'`);
  if (request.target === ports.node) throw new Error('target is local node.');
  if (target.state !== 'online')
    throw new Error(`target node '${request.target}' is not accepting guests: see pvecm ha status`);
  const present = resources.find((one) => one.id === id);
  const preferred = rules.find((rule) => rule.kind === 'prefer' && rule.resources[0] === id)?.nodes[0];
  if (preferred !== undefined && preferred !== request.target)
    throw new Error(
      `${nameOf(guest)} prefers ${preferred} and would return there: change the preferred node with "pvecm ha prefer ${guest.vmid} ${request.target}"`,
    );
  const isHeld = holdsIn(configuration).some((hold) => hold.resource === id && isOfMove(hold));
  const isActing = !isPaused && present !== undefined && (isHeld || (present.isManaged && present.state === 'running'));
  const isWhole = isActing && present.onlyOn === null && request.storage === null;
  if (present !== undefined && /^(starting|stopping|moving)$/.test(present.state))
    throw new Error(`Pacemaker is ${present.state} ${nameOf(guest)}: try again when that has finished`);
  if (isWhole && guest.kind === 'vm' && !request.online) throw new Error("can't migrate running VM without --online");
  if (isWhole && request.network !== undefined)
    throw new Error(
      `Pacemaker migrates ${nameOf(guest)} over the network set in datacenter.cfg: omit --migration_network`,
    );
  if (isWhole) return migrateThroughPacemaker(ports, guest, id, request, watcher);
  if (managed.resource.group !== null)
    throw new Error(
      `${nameOf(guest)} belongs to ${managed.resource.group} and has disks that cannot migrate with the group`,
    );
  await migrateUnmanaged(ports, guest, id, request, watcher);
}

async function migrateThroughPacemaker(
  ports: GuestPorts,
  guest: HeldGuest,
  id: string,
  { target }: MigrationRequest,
  watcher: Watcher,
): Promise<void> {
  const title = `Migrate ${nameOf(guest)} to ${target}`;
  const command = `crm_resource --move --resource ${quote(id)} --node ${quote(target)}`;
  const procedure = new Procedure([{ id: 'move', title, command }], watcher);
  // Pacemaker's resource agent needs the turn.
  await guest.endTurn();
  const order: Order = {
    imagined: {
      added: [`<rsc_location id="cli-prefer-${id}" rsc="${id}" node="${escaped(target)}" score="INFINITY"/>`],
    },
    concerns: (resource) => resource.id === id,
    needs: { id, to: target },
    give: () => moveResource(id, target),
    takeBack: () => clearMove(id),
  };
  await procedure.step('move', async (say) => {
    const place = (await moveByOrder(ports, order, say)).find((move) => move.id === id)?.to;
    await clearMove(id);
    if (place !== target) throw new Error(`${nameOf(guest)} did not start on ${target} and is now running on ${place}`);
  });
}

/**
 * Migrates a guest outside of Pacemaker. Copying disks may take hours, in which Pacemaker could do nothing else, so it leaves the
 * guest alone meanwhile.
 */
async function migrateUnmanaged(
  ports: GuestPorts,
  guest: HeldGuest,
  id: string,
  request: MigrationRequest,
  watcher: Watcher,
): Promise<void> {
  const { target } = request;
  // A migration that fails at its very end has moved the disks too.
  const work = (): Promise<void> =>
    migrateGuest(ports, guest, request, watcher).finally(() =>
      followDisks(ports, { resource: id, vmid: guest.vmid, target }),
    );
  await whileUnmanaged(ports, guest, work, target);
}

/**
 * Tells Pacemaker that the guest should run. Call it after starting an HA guest directly: an earlier `qm stop` has left
 * target-role=Stopped, and Pacemaker would stop the guest again.
 */
export async function markStarted({ vmid }: Pick<GuestFile, 'vmid'>): Promise<void> {
  const id = haGuest(vmid)?.resource.id;
  if (id !== undefined) await setMeta(id, 'target-role', null);
}

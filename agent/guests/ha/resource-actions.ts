/**
 * Starts, stops and migrates a guest on this node when Pacemaker asks for it (ocf:ringmaster:guest). Each action may be repeated.
 * Rejects with a sentence.
 */
import { messageOf } from '../../core/result.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import type { SeenState } from '../../core/pacemaker/monitor.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { DOWN_S, readStartup } from '../../core/guests/conf/startup.ts';
import { GuestBusy, holdGuest, operationOn, throughGate } from '../gate/gate.ts';
import { findGuest, nameOf } from '../guest-files.ts';
import { checkMigration, migrateGuest, migrationTask } from '../migration/migrate-guest.ts';
import { startGuest } from '../power/start-guest.ts';
import { whyReadOnly, type GuestPorts } from '../guest-ports.ts';
import { stopPastGate } from '../power/stop-guest.ts';
import { isShuttingDown } from './before-shutdown.ts';
import { haGuest } from './ha-guests.ts';
import { beginHold } from './leave-alone.ts';
import type { MoveVerdict } from './moves.ts';
import { CannotRunHere, hasEndedMigration, takeOver } from './take-over.ts';

export interface HaPorts extends GuestPorts {
  look(): Promise<Pick<SeenState, 'fencing' | 'nodes'>>;
  /** The time at which the action must be over, by the monotonic clock. */
  readonly deadlineMs: number;
}

type Named = Pick<GuestFile, 'kind' | 'vmid'>;

const AGAIN_MS = 1_000;

/** Reads vm:100 or ct:101. */
export function readHaName(name: string): Named | null {
  const [, kind, digits] = /^(vm|ct):([1-9][0-9]{2,8})$/.exec(name) ?? [];
  return digits === undefined ? null : { kind: kind === 'vm' ? 'vm' : 'container', vmid: Number(digits) };
}

/**
 * Tries again for a while: right after a failure the tree may be read-only, or may not know yet that the guest has stopped
 * elsewhere.
 */
export async function startHaGuest(ports: HaPorts, named: Named): Promise<void> {
  const { clock, deadlineMs, tree } = ports;
  for (;;) {
    try {
      if (await runsHere(ports, named)) return;
      const readOnly = await whyReadOnly(tree);
      if (readOnly !== null) throw new Error(readOnly);
      const guest = await findGuest(tree, named.vmid);
      if (guest === null)
        throw new CannotRunHere(`${nameOf(named)} does not exist: no node has its configuration file`);
      const own = await takeOver(ports, guest, () => ports.look());
      return await holdGuest(ports, own, { operation: 'recover', waitMs: AGAIN_MS }, UNWATCHED, async (held) => {
        await startGuest(ports, held, { isUnattended: true });
      });
    } catch (error) {
      if (error instanceof CannotRunHere || clock.monotonic() + AGAIN_MS >= deadlineMs) throw error;
      ports.log('info', `${nameOf(named)} cannot be started yet: ${messageOf(error)}`);
    }
    await clock.sleep(AGAIN_MS);
  }
}

/**
 * Tells whether the guest runs here. A copy that arrives by a migration does not count: it is paused until the migration has ended.
 */
async function runsHere(ports: HaPorts, { kind, vmid }: Named): Promise<boolean> {
  if (!(await hasEndedMigration(ports, vmid))) return false;
  return (await ports.runners[kind].list()).some((one) => one.vmid === vmid && one.state !== 'off');
}

/** Time that is kept back to end a guest that does not shut down. Milliseconds. */
const END_MS = 20_000;

export async function stopHaGuest(ports: HaPorts, named: Named): Promise<void> {
  const { clock, deadlineMs, tree } = ports;
  const guest = await findGuest(tree, named.vmid).catch(() => null);
  const startup = readStartup(guest?.conf.options.get('startup'));
  const wished = (startup.ok ? startup.value.down : null) ?? DOWN_S;
  const withinS = Math.max(1, Math.min(wished, (deadlineMs - clock.monotonic() - END_MS) / 1000));
  await stopPastGate(ports, named, { withinS, force: true }).catch((error: unknown) => {
    ports.log('warning', `${nameOf(named)} is being stopped immediately: ${messageOf(error)}`);
    return endForCertain(ports, named);
  });
}

/**
 * Ends the guest. A person may end it at the same moment, and the request to shut down then fails. That is no failure:
 * Pacemaker fences a node that cannot stop a resource, so only a guest that still runs may count as one.
 */
async function endForCertain({ clock, deadlineMs, runners }: HaPorts, { kind, vmid }: Named): Promise<void> {
  for (; ; await clock.sleep(AGAIN_MS)) {
    try {
      const found = (await runners[kind].list()).find((one) => one.vmid === vmid);
      if (found === undefined || found.state === 'off') return;
      if (clock.monotonic() >= deadlineMs) throw new Error(`${nameOf({ kind, vmid })} did not stop`);
      await runners[kind].stop(vmid);
    } catch (error) {
      if (clock.monotonic() + AGAIN_MS >= deadlineMs) throw error;
    }
  }
}

/** Pacemaker does nothing else during a migration, not even a failover. So it does not wait long for a person's command. */
const TURN_MS = 10_000;

const requestTo = (target: string) => ({ target, online: true, storage: null, by: 'Pacemaker' });

/** Says whether the guest of this node could migrate now. `onlyLooks`: the target installs and changes nothing. */
export async function checkHaMove(
  ports: GuestPorts,
  named: Named,
  target: string,
  onlyLooks = false,
): Promise<MoveVerdict> {
  let hasPassed = false;
  try {
    await holdGuest(ports, named, { operation: 'migrate', waitMs: 0 }, UNWATCHED, (held) => {
      hasPassed = true;
      return checkMigration(ports, held, { ...requestTo(target), onlyLooks });
    });
    return { reason: null, busyWith: null };
  } catch (error) {
    const busyWith = hasPassed ? null : await operationOn(named);
    if (!(error instanceof GuestBusy)) return { reason: messageOf(error), busyWith };
    // The other operation has ended at this moment.
    return { reason: error.reason, busyWith: busyWith ?? 'unknown' };
  }
}

/** Migrates the guest live, with its memory. Only called for virtual machines. */
export async function sendHaGuest(ports: HaPorts, named: Named, target: string): Promise<void> {
  const guest = await findGuest(ports.tree, named.vmid);
  if (guest === null) throw new Error(`guest ${named.vmid} does not exist`);
  if (guest.node === target) return;
  const request = requestTo(target);
  try {
    await throughGate(ports, guest, { ...migrationTask(guest, request), waitMs: TURN_MS }, UNWATCHED, (held, watched) =>
      migrateGuest(ports, held, request, watched),
    );
  } catch (error) {
    await holdAfterFailure(ports, named, target, messageOf(error)).catch((failure: unknown) =>
      ports.log('error', `Pacemaker will restart ${nameOf(named)}: ${messageOf(failure)}`),
    );
    throw error;
  }
}

/**
 * Pacemaker answers a failed migrate_to with a stop and a start, unless the resource is unmanaged when it learns of the failure.
 * moves.ts or look-after-holds.ts puts the guest back under HA.
 */
async function holdAfterFailure(ports: HaPorts, named: Named, target: string, reason: string): Promise<void> {
  const { log, node, tree } = ports;
  const { vmid } = named;
  const resource = haGuest(vmid)?.resource.id;
  const isHere = (await runsHere(ports, named)) && (await findGuest(tree, vmid))?.node === node;
  if (resource === undefined || !isHere || (await isShuttingDown(node))) return;
  await beginHold({ kind: 'failed-move', resource, vmid, node, target, reason });
  log('warning', `${nameOf(named)} did not migrate to ${target} and is still running on ${node}: ${reason}`);
}

export async function receiveHaGuest(ports: HaPorts, named: Named): Promise<void> {
  for (const { clock, deadlineMs, node } = ports; ; await clock.sleep(AGAIN_MS)) {
    if (await runsHere(ports, named)) return;
    if (clock.monotonic() + AGAIN_MS >= deadlineMs)
      throw new Error(`${nameOf(named)} is not running on the target node ${node}`);
  }
}

/**
 * Takes a guest over from a failed node: renames its file into the folder of this node when Pacemaker starts it here. Pacemaker
 * fences a failed node before it starts the node's resources elsewhere. This module checks that once more, because two running
 * copies of a guest destroy its disk.
 */
import type { SeenState } from '../../core/pacemaker/monitor.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { moveGuestFile, setLock } from '../gate/edit-guest.ts';
import { holdForTakeOver } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { findGuest, storagesOf, nameOf } from '../guest-files.ts';
import { endMigration } from '../migration/end-migration.ts';
import { readJournal, lockMigration } from '../migration/migration-journal.ts';
import { allRecords, decide } from '../migration/migration-record.ts';
import { LOCK } from '../migration/migration-volumes.ts';
import { withoutLock } from '../gate/old-locks.ts';
import { finishRollback, withoutHalfSnapshots } from '../snapshots/finish-snapshots.ts';
import { withGuest, allPublished, publishGuests, type PublishedGuests } from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { canRunOn } from './where-it-can-run.ts';

export interface TakeOverView {
  readonly self: string;
  readonly vmid: number;
  /** The node whose folder has the file. */
  readonly owner: string;
  readonly published: ReadonlyMap<string, PublishedGuests>;
  /** Names of the nodes in the ring. */
  readonly present: ReadonlySet<string>;
  readonly pacemaker: Pick<SeenState, 'fencing' | 'nodes'>;
}

/**
 * Finds the failed nodes that had the guest, whose reports about it are no longer true. Fails with the reason why another copy
 * may still run. Pure.
 */
export function formerNodes(view: TakeOverView): Result<readonly string[], string> {
  const { owner, pacemaker, present, self, published, vmid } = view;
  const running = [...published].flatMap(([node, { guests }]) => (guests[vmid]?.state === 'running' ? [node] : []));
  const concerned = [...new Set([...running, owner])].filter((node) => node !== self);
  const gone: string[] = [];
  for (const node of concerned) {
    if (present.has(node)) {
      if (running.includes(node)) return err(`guest ${vmid} is still running on ${node}`);
      continue;
    }
    if (pacemaker.fencing.kind === 'none')
      return err(`${node} is unreachable and may still be running guest ${vmid}, and Pacemaker cannot fence it`);
    if (pacemaker.nodes.find(({ name }) => name === node)?.state !== 'offline')
      return err(`${node} is unreachable and may still be running guest ${vmid}: it has not been fenced yet`);
    gone.push(node);
  }
  return ok(gone);
}

const TURN_MS = 1_000;

const movedNow = (guest: GuestFile): string => `${nameOf(guest)} has just been moved: try again`;

/**
 * Resolves to the guest's file in the folder of this node. Rejects with a sentence when the guest cannot be taken over.
 */
export async function takeOver(
  ports: GuestPorts,
  guest: GuestFile,
  look: () => Promise<TakeOverView['pacemaker']>,
): Promise<GuestFile> {
  const { log, node, present, tree } = ports;
  const { vmid } = guest;
  const possible = canRunOn(guest, await storagesOf(tree), node);
  if (!possible.ok) throw new CannotRunHere(`${nameOf(guest)} cannot run on ${node}: ${possible.error}`);
  const published = await allPublished(tree);
  const view = { self: node, vmid, owner: guest.node, published, present: present() };
  const former = formerNodes({ ...view, pacemaker: await look() });
  if (!former.ok) throw new Error(former.error);
  for (const gone of former.value) await publishGuests(tree, gone, withGuest(vmid, null));
  const isOwnerGone = former.value.includes(guest.node);
  const asJudged = <T>(work: (held: HeldGuest) => Promise<T>): Promise<T> =>
    holdForTakeOver(ports, guest, TURN_MS, (held) =>
      held.node === guest.node ? work(held) : Promise.reject(new Error(movedNow(guest))),
    );
  if (isOwnerGone) await asJudged((held) => endOperations(ports, held, published));
  // End a migration that was sending the guest here, which removes the paused copy.
  if (!(await hasEndedMigration(ports, vmid))) throw new Error(`a migration of ${nameOf(guest)} is still in progress`);
  if (guest.node === node) return guest;
  await asJudged((held) => {
    const lock = held.conf.options.get('lock');
    // Its operation still works on the file and the disks. A file of a dead node comes here with any lock, or nobody could unlock it.
    if (lock !== undefined && !isOwnerGone) throw new Error(`${nameOf(guest)} is locked (${lock}) on ${guest.node}`);
    return moveGuestFile(tree, held, node);
  });
  const taken = await findGuest(tree, vmid);
  if (taken?.node !== node) throw new Error(movedNow(guest));
  log('notice', `${nameOf(guest)} was taken over from ${guest.node}`);
  return taken;
}

/** Finishes this node's part of a migration of the guest. Resolves to whether nothing is left to do. */
export async function hasEndedMigration(ports: GuestPorts, vmid: number): Promise<boolean> {
  if (readJournal(ports, vmid) === null) return true;
  const unlock = await lockMigration(ports.journals, vmid);
  if (unlock !== null) await endMigration(ports, vmid, null).finally(unlock);
  return readJournal(ports, vmid) === null;
}

/** Says that this node can never run the guest with its present disks and settings. */
export class CannotRunHere extends Error {}

/** Removes the lock of the operation that ended when its node was fenced. A lock that a person has set stays. */
async function endOperations(
  ports: GuestPorts,
  guest: HeldGuest,
  published: ReadonlyMap<string, PublishedGuests>,
): Promise<void> {
  const { log, tree } = ports;
  const { conf, node, vmid } = guest;
  const lock = conf.options.get('lock');
  const entries = published.get(node)?.locks?.filter((one) => one.vmid === vmid) ?? [];
  if (lock === LOCK) {
    for (const [id, record] of await allRecords(tree))
      if (record.vmid === vmid && record.state === 'open' && !(await decide(tree, id, 'kept', record, guest)))
        throw new Error(`the migration of ${nameOf(guest)} to ${record.target} is being cleaned up: try again`);
  }
  if (lock === LOCK || entries.some(({ word }) => word === lock)) {
    // Some of its disks may be rolled back, and others not yet. When this fails, a start would harm its data.
    if (lock === 'rollback') await finishRollback(ports, guest);
    const text = lock?.startsWith('snapshot')
      ? await withoutHalfSnapshots(ports, guest).catch((error: unknown) => {
          log(
            'warning',
            `an incomplete snapshot of ${nameOf(guest)} could not be removed, but the guest can still run: ${messageOf(error)}`,
          );
          return guest.text;
        })
      : guest.text;
    await setLock(tree, guest, null, text);
  }
  // When the node returns, it must not take a later lock of the same name for its own.
  for (const entry of entries) await publishGuests(tree, node, withoutLock(entry));
}

/**
 * Ends migrations whose leading process has died, at the source and at the target. A part of the node's service for guests.
 */
import { UNWATCHED } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { findGuest, nameOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { endMigration } from './end-migration.ts';
import { migratingGuests, readJournal, writeJournal, lockMigration } from './migration-journal.ts';
import { allRecords, removeRecord } from './migration-record.ts';
import { isSpent } from './migration-steps.ts';

/** Wait no longer for another node in one call, because the service has other guests too. Milliseconds. */
const PATIENCE_MS = 1_000;

/**
 * To be called every second or so. Resolves within a second, while slow steps go on; calls may overlap. The guests that migrate are
 * in `migratingGuests` (migration-journal.ts).
 */
export async function resumeMigrations(ports: GuestPorts): Promise<void> {
  const work = Promise.all([...[...migratingGuests(ports)].map((vmid) => lookAfter(ports, vmid)), removeSpent(ports)]);
  await Promise.race([work, ports.clock.sleep(PATIENCE_MS)]);
}

/** Does nothing while another process acts for this migration. */
async function lookAfter(ports: GuestPorts, vmid: number): Promise<void> {
  const unlock = await lockMigration(ports.journals, vmid);
  if (unlock === null) return;
  const before = readJournal(ports, vmid);
  try {
    await endMigration(ports, vmid, null);
    if (before?.role === 'source' && readJournal(ports, vmid) === null) await noteEnd(ports, vmid, before.partner);
  } catch (error) {
    const trouble = messageOf(error);
    const journal = readJournal(ports, vmid);
    if (journal !== null && journal.trouble !== trouble) {
      writeJournal(ports, { ...journal, trouble });
      ports.log('warning', `the migration of guest ${vmid} cannot be completed or undone yet: ${trouble}`);
    }
  } finally {
    await unlock();
  }
}

/** Logs how the migration has ended, because the task of the dead process says only that it was interrupted. */
async function noteEnd({ node, tasks, tree }: GuestPorts, vmid: number, target: string): Promise<void> {
  const guest = await findGuest(tree, vmid);
  if (guest === null) return;
  const end = guest.node === node ? `${nameOf(guest)} stays on ${node}` : `${nameOf(guest)} is on ${guest.node}`;
  const title = `Clean up the interrupted migration to ${target}: ${end}`;
  await tasks.record({ kind: 'end-guest-move', title, by: `root@${node}` }, UNWATCHED, () => Promise.resolve());
}

async function removeSpent(ports: GuestPorts): Promise<void> {
  const { node, tree } = ports;
  try {
    const status = await tree.status();
    if (status?.synced !== true || status.writability.kind !== 'writable') return;
    for (const [id, record] of await allRecords(tree))
      if (isSpent(record, node) && readJournal(ports, record.vmid)?.id !== id) await removeRecord(tree, id);
  } catch {
    // The next call removes it.
  }
}

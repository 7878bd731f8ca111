/** Ends the operations on guests whose processes were killed or have failed: each one is finished, or undone. */
import { isLiving } from '../../os/process-state.ts';
import { messageOf } from '../../core/result.ts';
import { undoBases } from '../clone/base-images.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { storagesOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { whileUnmanaged } from '../ha/leave-alone.ts';
import { publishedBy } from '../reports/published-guests.ts';
import { finishRollback, withoutHalfSnapshots } from '../snapshots/finish-snapshots.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { deleteAbandoned } from '../disks/unfinished-disks.ts';
import { removeOldLocks } from './old-locks.ts';
import { withProcessLock } from './process-lock.ts';

/** `vmid`: do nothing unless this guest has such an operation. */
export async function endInterrupted(ports: GuestPorts, vmid?: number): Promise<void> {
  const { locks = [], unfinished = [] } = await publishedBy(ports.tree, ports.node);
  const concerned = [...locks, ...unfinished].filter((one) => vmid === undefined || one.vmid === vmid);
  if (concerned.every(({ process }) => isLiving(process))) return;
  await withProcessLock('interrupted', 'interrupted operations', async () => {
    await removeOldLocks(ports, (guest) => repaired(ports, guest));
    await deleteAbandoned(ports);
  });
}

/** Resolves to the text of the guest's file. */
async function repaired(ports: GuestPorts, guest: GuestFile): Promise<string> {
  const lock = guest.conf.options.get('lock');
  if (lock === 'snapshot' || lock === 'snapshot-delete') return tidySnapshots(ports, guest);
  if (lock === 'template') await undoBases(guest, await storagesOf(ports.tree));
  // A guest that runs has been started with --skiplock, and has newer data by now.
  if (lock === 'rollback')
    await whileUnmanaged(ports, guest, async () => (await runs(ports, guest)) || finishRollback(ports, guest));
  return guest.text;
}

/** A program of the killed command may hold a disk for a while. The service tries about every ten seconds. */
const MAX_ATTEMPTS = 6;
const attempts = new Map<number, number>();

/** Half a snapshot does no harm to its guest, so one that cannot be deleted does not keep the guest locked. */
async function tidySnapshots(ports: GuestPorts, guest: GuestFile): Promise<string> {
  const { text, vmid } = guest;
  const attempt = (attempts.get(vmid) ?? 0) + 1;
  attempts.delete(vmid);
  try {
    return await withoutHalfSnapshots(ports, guest);
  } catch (error) {
    if (attempt < MAX_ATTEMPTS) {
      attempts.set(vmid, attempt);
      throw error;
    }
    ports.log('warning', `VM ${vmid} has an incomplete snapshot; remove it with "qm delsnapshot": ${messageOf(error)}`);
    return text;
  }
}

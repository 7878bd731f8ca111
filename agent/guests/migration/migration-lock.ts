/** Lets only one process of this node work on the migration of a guest: the one that leads it, or the node's service. */
import { createHash } from 'node:crypto';
import { tryLock, type Unlock } from '../gate/process-lock.ts';

/** Resolves to a function that releases the lock, or to null while another process has it. */
export function lockMigration(journals: string, vmid: number): Promise<Unlock | null> {
  // Lab nodes without root share one space of names, so the name has a short digest of the folder.
  const place = createHash('sha256').update(journals).digest('hex').slice(0, 16);
  return tryLock(`move-${place}-${vmid}`);
}

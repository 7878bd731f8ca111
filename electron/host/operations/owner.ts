/** Identifies the back end that runs an operation, and tells whether it still does. */
import { randomBytes } from 'node:crypto';
import { uptime } from 'node:os';
import * as z from 'zod';
import type { Inferred } from '../../../agent/core/inferred.ts';
import { isLiving, processMark } from '../../../agent/os/process-state.ts';
import { codeOf } from '../saving.ts';

/** `mark` is null where the system has no /proc. `session` tells the back ends of one process apart. */
export const ownerSchema = z.object({
  pid: z.number().int().positive(),
  mark: z.string().nullable(),
  session: z.string(),
  sinceMs: z.number(),
});

type Owner = Inferred<typeof ownerSchema>;

const openSessions = new Set<string>();

export function openSession(): Owner {
  const session = randomBytes(8).toString('hex');
  openSessions.add(session);
  return { pid: process.pid, mark: processMark(process.pid), session, sinceMs: Date.now() };
}

export const closeSession = ({ session }: Owner): void => void openSessions.delete(session);

export function isOwnerAlive(owner: Owner | null): boolean {
  if (owner === null) return false;
  if (owner.pid === process.pid) return openSessions.has(owner.session);
  if (owner.mark !== null) return isLiving(owner.mark);
  // After a reboot, another process may have the same id.
  if (owner.sinceMs < Date.now() - uptime() * 1000) return false;
  try {
    return process.kill(owner.pid, 0);
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

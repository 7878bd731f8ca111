/** Shuts a guest down for its backup, and starts it again whatever happens. */
import { readAgain } from '../gate/edit-guest.ts';
import { whileUnmanaged } from '../ha/leave-alone.ts';
import { startGuest } from '../power/start-guest.ts';
import { stopGuest } from '../power/stop-guest.ts';
import type { ArchiveWork } from './archive-work.ts';

export const whileStopped = ({ guest, ports, reach }: ArchiveWork, work: () => Promise<void>): Promise<void> =>
  whileUnmanaged(ports, guest, async () => {
    await reach('pre-stop');
    await stopGuest(ports, guest);
    try {
      await work();
      await reach('pre-restart');
    } finally {
      await startGuest(ports, await readAgain(ports.tree, guest), { skipLock: true });
    }
    await reach('post-restart');
  });

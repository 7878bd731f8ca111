/** Shuts a guest down for its backup, and starts it again whatever happens. */
import { whileOff } from '../../guests/ha/ha-aware.ts';
import { stopGuest } from '../../guests/start/stop-guest.ts';
import type { ArchiveWork } from './archive-work.ts';
import { startPresent } from './edit-file.ts';

export const whileStopped = ({ guest, ports, reach }: ArchiveWork, work: () => Promise<void>): Promise<void> =>
  whileOff(ports, guest, async () => {
    await reach('pre-stop');
    await stopGuest(ports, guest);
    try {
      await work();
      await reach('pre-restart');
    } finally {
      await startPresent(ports, guest, { skipLock: true });
    }
    await reach('post-restart');
  });

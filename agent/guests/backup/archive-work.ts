/** Backups of virtual machines and of containers share their input, and the mode `stop`. */
import type { HeldGuest } from '../gate/held-guest.ts';
import type { GuestPorts } from '../guest-ports.ts';
import type { Say } from '../../core/procedure.ts';
import { readAgain } from '../gate/edit-guest.ts';
import { whileUnmanaged } from '../ha/leave-alone.ts';
import { startGuest } from '../power/start-guest.ts';
import { stopGuest } from '../power/stop-guest.ts';

/**
 * The guest during its backup: `snapshot` lets it run, `suspend` pauses it for a moment, `stop` shuts it down and starts it
 * again.
 */
export type BackupMode = 'snapshot' | 'suspend' | 'stop';

/** The moments of one guest's backup at which vzdump(1) calls its `script`. */
export type BackupPhase = 'backup-start' | 'pre-stop' | 'pre-restart' | 'post-restart' | 'backup-end' | 'backup-abort';

export interface ArchiveWork {
  readonly ports: GuestPorts;
  readonly guest: HeldGuest;
  readonly mode: BackupMode;
  /** The text of the guest's firewall file; null when it has none. */
  readonly firewall: string | null;
  /** An empty folder on the storage of the backup. Every user may enter it. */
  readonly folder: string;
  /** Patterns of a container's files that stay out. */
  readonly excludedPaths: readonly string[];
  reach(phase: BackupPhase): Promise<void>;
  readonly signal: AbortSignal;
  readonly say: Say;
  /** Writes the whole archive to the storage. */
  store(archive: AsyncIterable<Buffer>): Promise<void>;
}

/** Shuts a guest down for its backup, and starts it again whatever happens. */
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

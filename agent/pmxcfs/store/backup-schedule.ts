/** Decides when the database is backed up: at each start and stop, after a synchronization, and regularly while files change. */
import { regularly } from '../../os/regularly.ts';
import { withinOr } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import type { StoreThread } from './store-thread.ts';

const CHECK_EVERY_MS = 10_000;
const BACKUP_EVERY_MS = 15 * 60_000;
const RETRY_MS = 20_000;
/** A stop waits this long for its backup. Otherwise the next start makes it. */
const CLOSE_MS = 3_000;

interface Ports {
  readonly store: Pick<StoreThread, 'backUp'>;
  /** The database has what this node has acknowledged, and its disk works. */
  canBackUp(): boolean;
  /** Tells why the last backup failed, or null when it succeeded. Called when that changes. */
  failed(reason: string | null): void;
  /** Milliseconds of a monotonic clock: a wall clock that is set back would suspend the backups. */
  now(): number;
}

/** A record that no writer waits for reaches the disk after this time at the latest (tree-service.ts). */
const STORED_MS = 2_000;

export class BackupSchedule {
  readonly #ports: Ports;
  #end: (() => void) | null = null;
  /** When the tree last changed; null when the newest backup is known to have that change. */
  #changedAt: number | null = -Infinity;
  #dueAt = -Infinity;
  #running: Promise<void> | null = null;
  #failure: string | null = null;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  start(): void {
    this.#end = regularly(CHECK_EVERY_MS, () => void this.check());
    void this.check();
  }

  /** `isUrgent`: the change should not wait for the next regular backup. */
  noteChange(isUrgent = false): void {
    this.#changedAt = this.#ports.now();
    if (isUrgent) this.#dueAt = -Infinity;
  }

  /** Makes a backup if one is due. Never rejects. */
  async check(): Promise<void> {
    if (this.#changedAt !== null && this.#ports.now() >= this.#dueAt && this.#ports.canBackUp())
      this.#running ??= this.#backUp().finally(() => (this.#running = null));
    await this.#running;
  }

  /** Call this when the last records are stored. */
  async close(): Promise<void> {
    if (this.#end === null) return;
    this.#end();
    const last = async (): Promise<void> => {
      await this.#running;
      this.#dueAt = -Infinity;
      await this.check();
    };
    await withinOr(last(), CLOSE_MS, undefined);
  }

  async #backUp(): Promise<void> {
    const { failed, now, store } = this.#ports;
    const begun = now();
    this.#dueAt = begun + BACKUP_EVERY_MS;
    const made = await store
      .backUp()
      .catch((error: unknown) => ({ kind: 'failed', reason: messageOf(error) }) as const);
    const failure = made.kind === 'failed' ? made.reason : null;
    if (failure !== null) this.#dueAt = begun + RETRY_MS;
    else if (this.#changedAt !== null && this.#changedAt < begun - STORED_MS) this.#changedAt = null;
    if (failure !== this.#failure) failed(failure);
    this.#failure = failure;
  }
}

/** Records the history of this node's links and load. It runs in pmxcfs, which has the engine and is always there. */
import { uptime } from 'node:os';
import type { LinkReading } from '../core/health/link-history/reading.ts';
import { LinkRecorder, type ReadingTime } from '../core/health/link-history/recorder.ts';
import { HISTORY_MS, type Row } from '../core/health/link-history/row.ts';
import { withinOr } from '../os/wait.ts';
import type { LinkControl } from '../core/pmxcfs/control.ts';
import { messageOf } from '../core/result.ts';

export const READ_EVERY_MS = 10_000;
/** Rows without a loss are written together after this time. The others are written at once, because the node may be fenced next. */
const WRITE_AFTER_MS = 5 * 60_000;
/** How long the end of pmxcfs waits for the disk. */
const CLOSE_MS = 1_000;

export interface LinkKeeperPorts {
  read(): LinkReading | null;
  load?(): LinkReading['load'] | null;
  write(rows: readonly Row[]): Promise<void>;
  log(severity: 'notice' | 'warning', message: string): void;
  now?(): ReadingTime;
}

const presentMoment = (): ReadingTime => ({ wallMs: Date.now(), steadyMs: uptime() * 1000 });
const hasLoss = ({ paths, retransmits }: Row): boolean => (retransmits ?? 0) > 0 || paths.some((cell) => cell[5] > 0);

export class LinkKeeper {
  readonly #ports: LinkKeeperPorts;
  readonly #recorder = new LinkRecorder();
  #reading: LinkReading | null = null;
  #unwritten: Row[] = [];
  #writing: Promise<void> | null = null;
  #isFailing = false;

  constructor(ports: LinkKeeperPorts) {
    this.#ports = ports;
  }

  readonly calls: LinkControl = {
    linkReading: () => this.#reading,
    unwrittenLinkRows: () => [...this.#unwritten, this.#recorder.present()].filter((row) => row !== null),
  };

  /** Call it every READ_EVERY_MS. */
  look(): void {
    this.#reading = this.#ports.read();
    const load = this.#ports.load?.() ?? null;
    const reading = this.#reading === null || load === null ? this.#reading : { ...this.#reading, load };
    const row = this.#recorder.add(reading, this.#ports.now?.() ?? presentMoment());
    if (row === null) return;
    // While the disk is full or hangs, a day waits in memory.
    let waitingMs = 0;
    this.#unwritten = [row, ...this.#unwritten.toReversed()]
      .filter(({ ms }) => (waitingMs += Math.max(ms, 60_000)) <= HISTORY_MS)
      .reverse();
    if (hasLoss(row) || waitingMs >= WRITE_AFTER_MS) void this.#write();
  }

  async close(): Promise<void> {
    const row = this.#recorder.end();
    if (row !== null) this.#unwritten.push(row);
    const written = Promise.resolve(this.#writing).then(() => this.#write());
    await withinOr(written, CLOSE_MS, undefined);
  }

  #write(): Promise<void> {
    if (this.#unwritten.length === 0) return Promise.resolve();
    return (this.#writing ??= this.#store(new Set(this.#unwritten)).finally(() => (this.#writing = null)));
  }

  async #store(rows: ReadonlySet<Row>): Promise<void> {
    try {
      await this.#ports.write([...rows]);
      this.#unwritten = this.#unwritten.filter((row) => !rows.has(row));
      if (this.#isFailing) this.#ports.log('notice', 'saving of the link history has resumed');
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        this.#ports.log('warning', `the link history cannot be saved, and is kept in memory: ${messageOf(error)}`);
      this.#isFailing = true;
    }
  }
}

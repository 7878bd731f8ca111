/**
 * Takes a node out of its cluster: it stops its engine, waits until the others run without it, and becomes a host of its own.
 * When the others keep it, it returns. Without an engine it cannot read their decision in the tree, so it asks them
 * (rollout/news/).
 */
import type { Clock } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import type { News } from '../../rollout/news/news.ts';
import type { LeftCluster } from '../../node/left-cluster/left-cluster.ts';

/**
 * The node waits this long before it stops its engine: the others must first read that it leaves, and only this engine can tell
 * them.
 */
const READ_BY_ALL_MS = 800;
const ASK_MS = 1_000;
/**
 * A node that gets no answer for this time stops waiting. Removing a node takes seconds, so the others have kept this one; all
 * nodes of a dissolved cluster leave at once, and none is left to answer.
 */
const SILENT_MS = { removal: 180_000, dissolution: 10_000 } as const;

type Verdict = 'separate' | 'return' | 'wait';

/**
 * Decides from the answers of the others whether the node becomes a host of its own, returns, or waits. `removal`: an answer
 * that says that this node was removed. Pure.
 */
function verdictOn(
  { isDissolution }: Pick<LeftCluster, 'isDissolution'>,
  answers: readonly News[],
  removal: News | null,
  silentMs: number,
): Verdict {
  if (removal !== null) return 'separate';
  if (answers.some(({ kind }) => kind === 'leaving')) return 'wait';
  if (answers.length > 0) return isDissolution ? 'wait' : 'return';
  if (isDissolution) return silentMs < SILENT_MS.dissolution ? 'wait' : 'separate';
  return silentMs < SILENT_MS.removal ? 'wait' : 'return';
}

export interface DeparturePorts {
  readonly note: {
    read(): LeftCluster | null;
    write(note: LeftCluster): void;
    forget(): void;
  };
  /** Asks the other nodes. `removal`: the answer that says that this node was removed. */
  ask(): Promise<{ readonly answers: readonly News[]; readonly removal: News | null }>;
  readonly engine: { isRunning(): boolean; start(): Promise<void>; stop(): Promise<void> };
  /** pmxcfs makes this node a host of its own when it starts. */
  restartPmxcfs(): Promise<void>;
  readonly clock: Clock;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  log(severity: 'notice' | 'warning' | 'error', message: string): void;
}

export class Departure {
  readonly #ports: DeparturePorts;
  #silentSince: number | null = null;
  #isBusy = false;
  #nextAsk = 0;

  constructor(ports: DeparturePorts) {
    this.#ports = ports;
  }

  /** Called when a rollout tells this node to leave. May be repeated. */
  async leave(note: Omit<LeftCluster, 'state'>): Promise<void> {
    const { clock, engine, log } = this.#ports;
    if (this.#ports.note.read() !== null || this.#isBusy) return;
    await this.#alone(async () => {
      log('notice', `this node leaves the cluster ${note.clusterName}, as requested by ${note.by}`);
      await clock.sleep(READ_BY_ALL_MS);
      this.#ports.note.write({ ...note, state: 'leaving' });
      await engine.stop();
    });
  }

  /** To be called every second: decides what becomes of a node that has left. */
  async look(): Promise<void> {
    const { ask, engine, log, monotonic, note, restartPmxcfs } = this.#ports;
    const left = note.read();
    if (left?.state !== 'leaving' || monotonic() < this.#nextAsk) return;
    await this.#alone(async () => {
      // The engine still runs when this process ended right after it wrote the note, or when the stop failed.
      if (engine.isRunning()) await engine.stop();
      const { answers, removal } = await ask();
      this.#nextAsk = monotonic() + ASK_MS;
      if (answers.length > 0) this.#silentSince = null;
      else this.#silentSince ??= monotonic();
      const silentMs = this.#silentSince === null ? 0 : monotonic() - this.#silentSince;
      const verdict = verdictOn(left, answers, removal, silentMs);
      if (verdict === 'return') {
        log('warning', `this node is still a member of the cluster ${left.clusterName}: rejoining`);
        note.forget();
        await engine.start();
      } else if (verdict === 'separate') {
        note.write({ ...left, state: 'separating' });
        await restartPmxcfs();
      }
    });
  }

  async #alone(work: () => Promise<void>): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      await work();
    } catch (error) {
      this.#ports.log('error', `leaving the cluster: ${messageOf(error)}`);
    } finally {
      this.#isBusy = false;
    }
  }
}

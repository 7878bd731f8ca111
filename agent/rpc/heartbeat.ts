/** Schedules the agent's periodic status reports. A report costs about 10 ms, so an idle node sends them less often. */
import type { EngineStatus } from '../core/engine/engine.ts';
import type { NodeReport } from './api.ts';

/** A node is idle when nothing has changed for this time. */
const IDLE_AFTER_MS = 20_000;
/** Five beats of two seconds, less their jitter. */
const IDLE_REPORT_MS = 9_500;

export class Heartbeat {
  #changedMs: number;
  #reportedMs = -Infinity;
  #engine = '';

  /** All times are those of a monotonic clock. */
  constructor(nowMs: number) {
    this.#changedMs = nowMs;
  }

  noteChange(nowMs: number): void {
    this.#changedMs = nowMs;
  }

  /** The latency of the links changes all the time on a busy node, and can wait for the next beat. */
  isNews(status: EngineStatus | null): boolean {
    const before = this.#engine;
    this.#engine = JSON.stringify(status, (key, value: unknown) => (key === 'latencyUs' ? undefined : value));
    return this.#engine !== before;
  }

  /** A fault or a running change may end without any notification. */
  noteReport(
    { findings = [], isChanging = false, underWay = null }: Pick<NodeReport, 'findings' | 'isChanging' | 'underWay'>,
    nowMs: number,
  ): void {
    this.#reportedMs = nowMs;
    if (findings.length > 0 || isChanging || underWay !== null) this.#changedMs = nowMs;
  }

  isDue(nowMs: number): boolean {
    return nowMs - this.#changedMs < IDLE_AFTER_MS || nowMs - this.#reportedMs >= IDLE_REPORT_MS;
  }
}

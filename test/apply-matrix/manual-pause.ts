/** Plays an impatient administrator of our agent, who pauses HA when a plan asks for it, and resumes it as soon as that is allowed. */
import { until } from '../../agent/os/wait.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { Target } from './target.ts';

const RETRY_MS = 5000;

export class ManualPause {
  readonly #commands: NonNullable<Target['resourceManager']>['manualPause'];
  readonly #log: (line: string) => void;
  #isPaused = false;
  #resuming: Promise<unknown> = Promise.resolve();

  constructor({ resourceManager }: Target, log: (line: string) => void) {
    this.#commands = resourceManager?.manualPause;
    this.#log = log;
  }

  async pauseIfAsked<Plan>(plan: () => Promise<Plan>): Promise<Plan> {
    try {
      return await plan();
    } catch (error) {
      if (this.#commands === undefined || !messageOf(error).includes('"pvecm ha pause"')) throw error;
      await this.#commands.pause();
      this.#isPaused = true;
      this.#log(`paused HA: ${messageOf(error)}`);
      return plan();
    }
  }

  /** Returns at once. The invariant fails if HA stays paused. */
  resumeWhenAllowed(timeoutMs: number): void {
    let last = '';
    const isOver = async (): Promise<boolean> => {
      if (!this.#isPaused) return true;
      const refusal = (await this.#commands?.resume()) ?? null;
      if (refusal !== last) this.#log(refusal === null ? 'resumed HA' : `HA stays paused: ${refusal}`);
      last = refusal ?? '';
      return refusal === null;
    };
    this.#resuming = until(isOver, timeoutMs, RETRY_MS);
  }

  async close(): Promise<void> {
    this.#isPaused = false;
    await this.#resuming;
  }
}

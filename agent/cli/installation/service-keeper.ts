/** Keeps one child process running. It is restarted after each end, with growing delays while it keeps failing. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { EventSeverity } from '../../os/event-log.ts';
import type { ServiceState } from '../../rpc/api.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { messageOf } from '../../core/result.ts';

/** The command to run, or why there is none. */
export type ServiceCommand =
  | { readonly kind: 'run'; readonly command: readonly string[] }
  | { readonly kind: 'idle'; readonly reason: string };

export interface KeeperTimes {
  readonly firstDelayMs: number;
  readonly longestDelayMs: number;
  /** After a child has run this long, the next delay is the first one again. */
  readonly healthyAfterMs: number;
  /** From SIGTERM to SIGKILL. */
  readonly killAfterMs: number;
}

export const USUAL_TIMES: KeeperTimes = {
  firstDelayMs: 250,
  longestDelayMs: 15_000,
  healthyAfterMs: 30_000,
  killAfterMs: 10_000,
};

export class ServiceKeeper {
  readonly name: ServiceState['name'];
  readonly #command: (lastExit: number | null) => ServiceCommand;
  readonly #log: (severity: EventSeverity, message: string) => void;
  readonly #times: KeeperTimes;
  #wanted = false;
  #child: { process: ChildProcess; exited: Promise<void>; startedMs: number } | null = null;
  #retry: NodeJS.Timeout | null = null;
  #delayMs: number;
  #restarts = 0;
  #reason: string | null = null;
  /** Why there is no command to run, although the service is wanted. */
  #idle: string | null = null;
  #stderr = '';
  #lastExit: number | null = null;

  /**
   * `command` is called before each start, because the configuration may have changed. It gets the exit code with which the
   * program last ended by itself; null before the first end, and after a signal or `stop`.
   */
  constructor(
    name: ServiceState['name'],
    command: (lastExit: number | null) => ServiceCommand,
    log: (severity: EventSeverity, message: string) => void,
    times: KeeperTimes = USUAL_TIMES,
  ) {
    this.name = name;
    this.#command = command;
    this.#log = log;
    this.#times = times;
    this.#delayMs = times.firstDelayMs;
  }

  state(): ServiceState {
    const { name } = this;
    const base = { name, restarts: this.#restarts };
    if (this.#child !== null) return { ...base, state: 'running', pid: this.#child.process.pid ?? null, reason: null };
    if (this.#wanted && this.#idle === null) return { ...base, state: 'failed', pid: null, reason: this.#reason };
    return { ...base, state: 'stopped', pid: null, reason: this.#idle ?? 'stopped on request' };
  }

  start(): void {
    this.#wanted = true;
    if (this.#child !== null) return;
    this.#cancelRetry();
    this.#delayMs = this.#times.firstDelayMs;
    this.#spawn();
  }

  /** Sends SIGTERM, and later SIGKILL. Resolves when the process has ended. */
  async stop(): Promise<void> {
    this.#wanted = false;
    this.#cancelRetry();
    const child = this.#child;
    if (child === null) return;
    child.process.kill('SIGTERM');
    const kill = setTimeout(() => {
      this.#log('warning', `${this.name} did not stop within ${this.#times.killAfterMs / 1000} s and was killed`);
      child.process.kill('SIGKILL');
    }, this.#times.killAfterMs);
    await child.exited;
    clearTimeout(kill);
  }

  #spawn(): void {
    let next: ServiceCommand;
    try {
      next = this.#command(this.#lastExit);
    } catch (error) {
      // Preparing a start may write to a disk that is full. That must not end the supervisor and its other services.
      [this.#idle, this.#stderr] = [null, ''];
      return this.#ended(`could not be started: ${messageOf(error)}`);
    }
    this.#lastExit = null;
    this.#idle = next.kind === 'idle' ? next.reason : null;
    if (next.kind === 'idle') return;
    const [program = '', ...args] = next.command;
    const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'pipe'] });
    this.#stderr = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      process.stderr.write(text);
      this.#stderr = (this.#stderr + text).slice(-2000);
    });
    const exited = new Promise<void>((resolve) => {
      let over = false;
      const end = (how: string): void => {
        if (over) return;
        over = true;
        this.#ended(how);
        resolve();
      };
      // 'close' comes after the end of its standard error, or never while a grandchild keeps that open.
      child.once('exit', (code, signal) => {
        this.#lastExit = this.#wanted ? code : null;
        const how = signal === null ? `exited with code ${code ?? 'unknown'}` : `was killed by ${signal}`;
        child.once('close', () => end(how));
        setTimeout(() => end(how), 500);
      });
      child.once('error', (error) => end(`could not be started: ${error.message}`));
    });
    this.#child = { process: child, exited, startedMs: monotonicMs() };
  }

  #ended(how: string): void {
    const ranMs = this.#child === null ? 0 : monotonicMs() - this.#child.startedMs;
    this.#child = null;
    if (!this.#wanted) return;
    const message = this.#stderr.trim().split('\n').at(-1) ?? '';
    this.#reason = message === '' ? how : `${how}: ${message}`;
    if (ranMs >= this.#times.healthyAfterMs) this.#delayMs = this.#times.firstDelayMs;
    this.#log('error', `${this.name} ${this.#reason}; restarting it in ${this.#delayMs / 1000} s`);
    this.#retry = setTimeout(() => {
      this.#retry = null;
      this.#restarts += 1;
      this.#spawn();
    }, this.#delayMs);
    this.#delayMs = Math.min(this.#delayMs * 2, this.#times.longestDelayMs);
  }

  #cancelRetry(): void {
    if (this.#retry !== null) clearTimeout(this.#retry);
    this.#retry = null;
  }
}

/** The probe on one host, over SSH. */
import { once, EventEmitter } from 'node:events';
import { createInterface } from 'node:readline';
import { withinOr } from '../../../../agent/os/wait.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { OpenedCommand, SshConnection } from '../../ssh/connection.ts';
import { ProbeOutput } from './protocol.ts';

const PHASES: readonly ProbeOutput['phase'][] = ['starting', 'ready', 'done', 'end'];
const MAX_ERROR_LENGTH = 200;
/** The limit of the output, beyond that of the expected packets. */
const SPARE_BYTES = 4 * 1024 * 1024;
const BYTES_PER_PACKET = 128;

export class ProbeSession {
  readonly output = new ProbeOutput();
  /** The reason why the probe did not run to its end. */
  error: string | null = null;
  readonly #events = new EventEmitter();
  #command: OpenedCommand | null = null;
  #isClosed = false;

  /** `packets`: the number that the probe may receive. */
  constructor(ssh: SshConnection, command: string, job: string, packets: number) {
    this.#run(ssh, command, job, SPARE_BYTES + packets * BYTES_PER_PACKET).catch((error: unknown) =>
      this.#fail(messageOf(error)),
    );
  }

  /** Resolves when the probe has reached this phase or has failed. */
  async waitFor(phase: ProbeOutput['phase'], timeoutMs: number): Promise<void> {
    const wait = async (): Promise<boolean> => {
      while (this.error === null && PHASES.indexOf(this.output.phase) < PHASES.indexOf(phase))
        await once(this.#events, 'change');
      return true;
    };
    if (!(await withinOr(wait(), timeoutMs, false))) this.#fail('timeout');
  }

  startSending(): void {
    if (!this.#isClosed) this.#command?.stdin.write('g');
  }

  stopSending(): void {
    if (!this.#isClosed) this.#command?.stdin.write('s');
  }

  /** Ends the probe's input, so that it prints the rest and exits. */
  close(): void {
    if (!this.#isClosed) this.#command?.stdin.end();
    this.#isClosed = true;
  }

  async #run(ssh: SshConnection, script: string, job: string, maxBytes: number): Promise<void> {
    const command = await ssh.open(script);
    this.#command = command;
    let stderr = '';
    let bytes = 0;
    command.stderr.on('data', (chunk: Buffer) => (stderr = `${stderr}${chunk.toString()}`.slice(-MAX_ERROR_LENGTH)));
    command.stderr.resume();
    const lines = createInterface({ input: command.stdout });
    lines.on('error', (error) => this.#fail(messageOf(error)));
    lines.on('line', (line) => {
      if (this.error !== null) return;
      const before = this.output.phase;
      this.output.addLine(line);
      if (this.output.phase !== before) this.#events.emit('change');
    });
    command.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxBytes) this.#fail('too much output');
    });
    if (this.#isClosed) command.stdin.end();
    else command.stdin.write(job);
    const code = await command.closed;
    this.#isClosed = true;
    if (this.output.phase === 'end') return;
    this.#fail(stderr.trim().split('\n').at(-1) || (code === null ? 'it was interrupted' : `exit code ${code}`));
  }

  #fail(reason: string): void {
    if (this.error !== null) return;
    this.error = reason;
    this.close();
    this.#command?.close();
    this.#events.emit('change');
  }
}

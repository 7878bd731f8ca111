/** Runs a node without root on the files that an earlier release has stored: test/fixtures/formats/node. */
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const FORMATS = join(import.meta.dirname, '../../fixtures/formats');
const START_MS = 60_000;
const COMMAND_MS = 30_000;

interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export class StoredNode {
  readonly root = mkdtempSync(join(tmpdir(), 'rm-stored-'));
  readonly #program: string;
  #supervisor: ChildProcess | null = null;

  /** `checkout`: the folder of the release whose agent runs; this one unless given. */
  constructor(checkout = join(import.meta.dirname, '../../..'), fixture = 'node') {
    this.#program = join(checkout, 'agent/cli/main.ts');
    cpSync(join(FORMATS, fixture), this.root, { recursive: true });
    writeFileSync(join(this.root, 'etc/corosync/authkey'), randomBytes(256), { mode: 0o400 });
  }

  /** Starts the engine and the tree. Resolves when the node has quorum. */
  async start(): Promise<void> {
    const log = join(this.root, 'supervisor.log');
    const supervisor = spawn('/bin/sh', ['-c', 'exec "$@" > "$0" 2>&1', log, ...this.#command('supervise')], {
      env: this.#environment(),
      stdio: 'ignore',
    });
    this.#supervisor = supervisor;
    for (const end = Date.now() + START_MS; Date.now() < end && supervisor.exitCode === null;) {
      if (/^Quorate: +Yes$/m.test(this.run('pvecm', 'status').out)) return;
      await sleep(1_000);
    }
    throw new Error(`the node has no quorum: ${readFileSync(log, 'utf8')}`);
  }

  run(...args: string[]): Outcome {
    const [command = '', ...rest] = this.#command(...args);
    const { status, stdout, stderr } = spawnSync(command, rest, {
      encoding: 'utf8',
      env: this.#environment(),
      timeout: COMMAND_MS,
    });
    return { code: status, out: stdout, err: stderr };
  }

  /** Starts a command that keeps running, such as `rpc`. */
  open(...args: string[]): ChildProcessWithoutNullStreams {
    const [command = '', ...rest] = this.#command(...args);
    return spawn(command, rest, { env: this.#environment() });
  }

  async remove(): Promise<void> {
    const supervisor = this.#supervisor;
    if (supervisor !== null && supervisor.exitCode === null) {
      const ended = new Promise((resolve) => supervisor.once('exit', resolve));
      supervisor.kill('SIGTERM');
      await ended;
    }
    rmSync(this.root, { recursive: true, force: true });
  }

  #command(...args: string[]): string[] {
    return [process.execPath, this.#program, ...args];
  }

  #environment(): NodeJS.ProcessEnv {
    return { ...process.env, RINGMASTER_ROOT: this.root, RINGMASTER_HOSTNAME: 'pve1' };
  }
}

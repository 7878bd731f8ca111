/**
 * Runs a node's engine for tests of rings, with a program that uses its groups. The bundled engine runs within that program, as
 * in pmxcfs. Corosync is a program of its own.
 */
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import { preferEngine } from '../../agent/os/engine-preference.ts';
import { nodeLayout, type NodeLayout } from '../../agent/os/layout.ts';
import type { Answer, NumberedRequest } from './engine-requests.ts';
import type { Host } from './namespaces.ts';

/** Milliseconds until a request must be carried out, on a machine that is busy with other tests. */
const PATIENCE = 60_000;
/** The number of output lines that a failed test shows. */
const LINES = 10;

/** A machine on which the programs of a node run: a host of a test network, or this machine. */
export interface EngineHost {
  readonly number: number;
  spawn(program: string, args: readonly string[], options: SpawnOptions): ChildProcess;
  /** Starts a program with the priority that systemd gives to pmxcfs. */
  spawnService(program: string, args: readonly string[], options: SpawnOptions): ChildProcess;
}

export interface EngineOptions {
  readonly engine: EngineKind;
  /** The folder of the node's files. */
  readonly root: string;
  /** The file of the program that uses the engine. It takes the requests of engine-requests.ts. */
  readonly program: string;
  /** Arguments of Node for that program. */
  readonly nodeArguments?: readonly string[];
  /** How the processes are started. Default `spawnService`. */
  readonly start?: 'spawn' | 'spawnService';
}

export class EngineProcess<Request, P extends EngineHost = Host> {
  readonly host: P;
  readonly layout: NodeLayout;
  readonly env: NodeJS.ProcessEnv;
  protected readonly options: EngineOptions;
  /** The process in which the engine runs. */
  protected process: ChildProcess | null = null;
  /** The process that uses the engine. With the bundled engine it is the same one. */
  protected user: ChildProcess | null = null;
  /** The last output of the engine. */
  lastLines: readonly string[] = [];
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #lastId = 0;

  constructor(host: P, options: EngineOptions) {
    this.host = host;
    this.options = options;
    this.env = { ...process.env, RINGMASTER_ROOT: options.root, RINGMASTER_HOSTNAME: `n${host.number}` };
    this.layout = nodeLayout(this.env);
  }
  get number(): number {
    return this.host.number;
  }

  write(conf: string | null, key: Uint8Array | null = null): void {
    const { corosyncConf, authkey } = this.layout;
    for (const folder of [dirname(corosyncConf), join(this.options.root, 'var/lib/corosync')])
      mkdirSync(folder, { recursive: true });
    preferEngine(this.layout, this.options.engine);
    if (conf !== null) writeFileSync(corosyncConf, conf);
    if (key === null) return;
    rmSync(authkey, { force: true });
    writeFileSync(authkey, key, { mode: 0o400 });
  }

  start(): void {
    if (this.options.engine === 'totem') {
      this.use();
      this.process = this.user;
    } else {
      const options: SpawnOptions = { cwd: this.options.root, stdio: ['ignore', 'ignore', 'pipe'] };
      this.process = this.#spawn('/usr/sbin/corosync', ['-f'], options);
    }
    const output = this.process?.stderr;
    if (output) createInterface(output).on('line', (line) => this.read(line));
  }

  #spawn(program: string, args: readonly string[], options: SpawnOptions): ChildProcess {
    return this.host[this.options.start ?? 'spawnService'](program, args, options);
  }

  /** Starts the program that uses the engine. */
  protected use(): void {
    const { program, nodeArguments = [] } = this.options;
    const user = this.#spawn(process.execPath, [...nodeArguments, program], {
      env: this.env,
      stdio: ['ignore', 'inherit', this.options.engine === 'totem' ? 'pipe' : 'inherit', 'ipc'],
    });
    this.user = user;
    // Ignore what an ended process has sent before its end.
    user.on('message', (told: Answer) => user === this.user && this.take(told));
  }

  protected take(told: Answer): void {
    this.#waiting.get(told.id)?.(told);
    this.#waiting.delete(told.id);
  }
  protected read(line: string): void {
    this.lastLines = [...this.lastLines.slice(1 - LINES), line];
  }

  /** Rejects with an error of the same name as the engine's. */
  async ask(request: Request): Promise<unknown> {
    const { user } = this;
    if (user === null) throw new Error(`node ${this.number} has no process that uses its engine`);
    this.#lastId += 1;
    const id = this.#lastId;
    const told = await new Promise<Answer>((resolve, reject) => {
      const late = setTimeout(() => {
        reject(new Error(`node ${this.number} does not answer to ${JSON.stringify(request)}`));
      }, PATIENCE);
      this.#waiting.set(id, (answer) => {
        clearTimeout(late);
        resolve(answer);
      });
      user.send({ id, request } satisfies NumberedRequest<Request>);
    });
    if (told.kind === 'answer') return told.value;
    const error = new Error(told.message);
    error.name = told.name;
    throw error;
  }

  signal(signal: NodeJS.Signals): void {
    this.process?.kill(signal);
  }

  /** Ends the process of the engine. Resolves to its exit code. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    const child = this.process;
    this.process = null;
    if (child === this.user) this.user = null;
    if (child === null || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
    const late = setTimeout(() => child.kill('SIGKILL'), PATIENCE);
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
    child.kill('SIGCONT');
    child.kill(signal);
    return exited.finally(() => clearTimeout(late));
  }

  async close(): Promise<void> {
    this.user?.kill('SIGKILL');
    await this.end('SIGKILL');
  }
}

/**
 * Gives the host of a Corosync mounts of its own: the daemon has fixed paths for its files, and its IPC keeps buffers in /dev/shm.
 */
export async function encloseCorosync(host: Host, root: string): Promise<void> {
  const bind = (path: string): string => `mkdir -p ${path} && mount --bind '${root}${path}' ${path}`;
  await host.enclose(
    [
      `hostname n${host.number}`,
      'mount -t tmpfs tmpfs /dev/shm',
      'mount -t tmpfs tmpfs /run',
      bind('/etc/corosync'),
      bind('/var/lib/corosync'),
    ].join('\n'),
  );
}

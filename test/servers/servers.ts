/** The servers of servers.sh, for TypeScript. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../agent/os/wait.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { run, type Ran } from '../../electron/lab/run.ts';

export const SCRIPT = join(import.meta.dirname, 'servers.sh');
/** It has the kernel, the images and the disks. */
export const HOME = process.env['MACHINES_DIR'] ?? '/var/cache/ringmaster/servers';
export const SCRIPT_ENV = { ...process.env, MACHINES_DIR: HOME };
/** The image has a container's template there. */
export const TEMPLATE = 'local:vztmpl/debian.tar.zst';

/** A story waits so long for a state, unless it names a time. */
const SETTLE_MS = 240_000;
/** Each look is a login, which costs a server half a second of its processor. */
const LOOK_MS = 4000;

const attempt = (...args: string[]): Promise<Ran> => run(SCRIPT, args, { env: SCRIPT_ENV });

/** Runs a command of servers.sh, and resolves to its output. */
export async function servers(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await attempt(...args);
  assert.equal(code, 0, `servers.sh ${args.join(' ')}\n${stdout.slice(-3000)}${stderr.slice(-3000)}`);
  return stdout;
}

export class Server {
  readonly name: string;
  /** The address of its first card. */
  readonly address: string;
  readonly number: string;

  constructor(number: number) {
    this.number = String(number);
    this.name = `m${number}`;
    this.address = `10.98.0.${number}`;
  }

  /** Resolves with any exit code. It is 255 when the server does not answer. */
  attempt(script: string): Promise<Ran> {
    return attempt('ssh', this.number, script);
  }

  /** Stops at the first command that fails. Prints how long a slow script took. */
  async run(script: string): Promise<string> {
    const begun = Date.now();
    const output = await servers('ssh', this.number, `set -e; ${script}`);
    this.#note(begun, script);
    return output;
  }

  async write(path: string, text: string): Promise<void> {
    await this.run(`mkdir -p "$(dirname ${path})"; printf %s ${quote(text)} > ${path}`);
  }

  /** Repeats the script until it succeeds with this output, and resolves to the match. */
  async shows(script: string, expected: RegExp, withinMs = SETTLE_MS): Promise<RegExpExecArray> {
    const begun = Date.now();
    let last: Ran | undefined;
    const match = (): RegExpExecArray | null => (last?.code === 0 ? expected.exec(last.stdout) : null);
    await until(async () => ((last = await this.attempt(script)), match() !== null), withinMs, LOOK_MS);
    this.#note(begun, `${script} shows ${String(expected)}`);
    return (
      match() ?? assert.fail(`${this.name}: "${script}" lacks ${String(expected)}:\n${last?.stdout}${last?.stderr}`)
    );
  }

  #note(begun: number, script: string): void {
    const seconds = Math.round((Date.now() - begun) / 1000);
    if (seconds >= 5)
      console.log(`${String(seconds).padStart(6)} s  ${this.name}# ${script.split('\n')[0]?.slice(0, 110)}`);
  }

  async bootId(): Promise<string> {
    return (await this.run('cat /proc/sys/kernel/random/boot_id')).trim();
  }

  /** Resolves when the server answers from its next boot. */
  async reboot(): Promise<void> {
    const before = await this.bootId();
    // The shutdown may end the connection before the exit code arrives.
    await this.attempt('systemctl reboot');
    await this.shows('cat /proc/sys/kernel/random/boot_id', new RegExp(`^(?!${before})\\w`), 2 * SETTLE_MS);
  }

  /** The output of its kernel, of all boots. */
  console(): string {
    return readFileSync(join(HOME, 'run', this.name, 'console.log'), 'utf8');
  }

  /** How often its watchdog, or sbd itself, has reset it. */
  resets(): number {
    return this.console().match(/softdog: Initiating|sysrq: Resetting/g)?.length ?? 0;
  }
}

export const m1 = new Server(1);
export const m2 = new Server(2);
export const m3 = new Server(3);
export const m4 = new Server(4);

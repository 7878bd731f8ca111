/** Runs the real script of a job in a temporary directory that stands for the node's root. The node's programs are small scripts. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { quote } from '../../../agent/core/shell-word.ts';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

/** These programs would change this machine, so they only record their calls. */
const RECORDED = ['systemctl', 'hostname', 'tar', 'ssh', 'pvecm', 'pcs', 'ha-manager', 'corosync-cfgtool'];

/** Time passes only in `sleep`. */
const SLEEP = 'read -r up _ < /proc/uptime; echo $((up + 20)) > /proc/uptime';

/** Ends the job as a power cut does, once, after a file whose path ends with the text of /run/crash-after has been replaced. */
const MOVE = `/bin/mv "$@" || exit
[ -e /run/crash-after ] && read -r path < /run/crash-after || exit 0
case $2 in *"$path") rm /run/crash-after; kill -KILL 0 ;; esac`;

export const formatConf = (...nodes: readonly (readonly [name: string, nodeId: number, host?: number])[]): string =>
  `nodelist {\n${nodes.map(([name, id, host = id]) => `  node {\n    name: ${name}\n    nodeid: ${id}\n    ring0_addr: 192.0.2.${host}\n  }\n`).join('')}}\n`;

/** Makes the step with this title fail at each attempt, while the file /run/fault exists. */
export const withFailingStep = (script: string, title: string): string =>
  script.replace(
    /^run\(\) \{$/m,
    () => `run() {\n[ "$1" != ${quote(title)} ] || [ ! -e /run/fault ] || set -- "$1" false`,
  );

export class FakeNode {
  readonly #root = mkdtempSync(join(tmpdir(), 'fake-node-'));

  constructor(context: TestContext, files: Readonly<Record<string, string>>) {
    context.after(() => rmSync(this.#root, { recursive: true }));
    this.write({ '/proc/uptime': '0\n', '/run/calls': '', ...files });
    for (const name of RECORDED) this.fake(name, '');
    for (const [name, script] of Object.entries({ sleep: SLEEP, mv: MOVE, sync: '', pidof: 'exit 1' }))
      this.#install(name, script);
  }

  #relocate(script: string): string {
    return script.replaceAll(/(?<![\w}])\/(?:etc|var|run|proc|job)\b/g, (path) => this.#root + path);
  }

  #install(name: string, script: string): void {
    this.write({ [`/bin/${name}`]: `#!/bin/sh\n${this.#relocate(script)}\n` });
  }

  fake(name: string, script: string): void {
    this.#install(name, `echo "${name} $*" >> /run/calls\n${script}`);
  }

  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(this.#root + path), { recursive: true });
      writeFileSync(this.#root + path, path.startsWith('/job/') ? this.#relocate(text) : text, { mode: 0o755 });
    }
  }

  read(path: string): string | null {
    return existsSync(this.#root + path) ? readFileSync(this.#root + path, 'utf8') : null;
  }

  remove(path: string): void {
    rmSync(this.#root + path, { recursive: true });
  }

  /** Returns the matching calls of the faked programs, and forgets all calls. */
  takeCalls(pattern: RegExp): string[] {
    const calls = (this.read('/run/calls') ?? '').split('\n').filter((call) => pattern.test(call));
    this.write({ '/run/calls': '' });
    return calls;
  }

  /** Returns the outcome, or `crashed`. The job has its own process group, so that a crash ends all of its processes. */
  runJob(script: string): string {
    this.write({ '/job/job.sh': `${NODE_SHELL}${script}` });
    const env = { PATH: `${this.#root}/bin:/usr/bin:/bin` };
    const job = `${this.#root}/job`;
    spawnSync('setsid', ['--wait', 'timeout', '30', 'sh', `${job}/job.sh`, job], { env, stdio: 'ignore' });
    return this.read('/job/outcome')?.trim() ?? 'crashed';
  }

  get log(): string {
    return this.read('/job/log') ?? '';
  }
}

/** A lab in a temporary directory, for the tests of whole nodes. */
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { EngineStatus } from '../../agent/core/engine/engine.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { LabStatus } from '../../electron/lab/lab.ts';
import { enterNode } from '../../electron/lab/open.ts';
import { labFromCopy, type LabShape } from './formed-copy.ts';
import { askMembership } from './membership.ts';

const command = join(import.meta.dirname, '../../electron/lab/command.ts');
const artefacts = join(import.meta.dirname, '../../artefacts/lab-events');
const asRoot = process.platform === 'linux' && process.getuid?.() === 0;

/** False, or why a lab of namespaces cannot be made on this machine: the reason of a skip. */
export const whyNoLab = asRoot ? false : 'a lab of namespaces needs root on Linux';

/** The reason to skip tests that need a lab with Corosync; false when it can be made. */
export const whyNoCorosyncLab =
  asRoot && !existsSync('/usr/sbin/corosync') ? "Debian's package corosync is not installed" : whyNoLab;

/**
 * Shell command: enters the mount, and fails while no pmxcfs serves it. An entry in /proc/mounts does not prove that:
 * another mount of ours keeps the folder closed (agent/pmxcfs/fuse/mountpoint.ts). The number is FUSE_SUPER_MAGIC, whose name
 * differs between releases of stat(1).
 */
export const IN_THE_MOUNT = 'cd /etc/pve && [ "$(stat -f -c %t .)" = 65735546 ]';

/** From the boot of a formed cluster until it has quorum, on a busy machine. */
const FORMED_MS = 60_000;

export interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

// Ctrl-C on a test run ends its files by SIGTERM: the exit handler of LabNodes removes the lab.
process.once('SIGTERM', () => process.exit(143));

export class LabNodes {
  readonly directory = mkdtempSync(join(tmpdir(), 'ringmaster-lab-'));
  readonly #removeAtExit = (): void => this.remove();

  constructor() {
    process.once('exit', this.#removeAtExit);
  }

  /**
   * Brings up a cluster of three nodes on the bundled engine, or of another shape, and resolves when all have quorum. Tests whose
   * subject is the forming itself run `up` instead.
   */
  async formed(shape: Partial<LabShape> = {}): Promise<LabStatus> {
    const status = await labFromCopy(this.directory, { nodes: 3, free: 0, engine: 'totem', ...shape });
    const members = status.nodes.filter(({ member }) => member).length;
    for (const { name, member } of status.nodes) {
      if (member) await until(`quorum on ${name}`, FORMED_MS, () => this.quorate(name, members));
      await until(`the mount on ${name}`, FORMED_MS, () => this.on(name, `${IN_THE_MOUNT} && sync .`).code === 0);
    }
    return status;
  }

  /** Runs `npm run lab -- ARGS` on the directory. */
  lab(...args: readonly string[]): Outcome {
    const { status, stdout, stderr } = spawnSync(process.execPath, this.#line(args), {
      encoding: 'utf8',
      timeout: 180_000,
    });
    return { code: status, out: stdout, err: stderr };
  }

  good(...args: readonly string[]): string {
    const { code, out, err } = this.lab(...args);
    // Put the last line of the output first, because it has the reason, and the list of failures shows only the first lines.
    assert.equal(code, 0, `${args.join(' ')} ended with ${code}: ${err.trimEnd().split('\n').at(-1)}\n${out}${err}`);
    return out;
  }

  /** Runs several such commands at the same time. */
  async together(...lines: readonly (readonly string[])[]): Promise<void> {
    const run = promisify(execFile);
    await Promise.all(lines.map((args) => run(process.execPath, this.#line(args), { timeout: 180_000 })));
  }

  /** Runs a shell script on a node. Enters the node directly: `npm run lab -- exec` would start Node hundreds of times. */
  on(node: string, script: string): Outcome {
    const entered = this.#enter(node, script);
    if ('refused' in entered) return { code: 1, out: '', err: `lab: ${entered.refused}\n` };
    const { program, args, env, cwd } = entered;
    const options = { encoding: 'utf8', env, cwd, timeout: 180_000, maxBuffer: 64 * 1024 * 1024 } as const;
    const { status, signal, stdout, stderr } = spawnSync(program, args, options);
    return { code: status ?? 128 + (signal === null ? 0 : constants.signals[signal]), out: stdout, err: stderr };
  }

  /** Runs a script that must succeed, and returns its output. */
  run(node: string, script: string): string {
    const { code, out, err } = this.on(node, script);
    assert.equal(code, 0, `${script}: ${out}${err}`);
    return out;
  }

  /** Waits until a script prints this. A write returns when a majority has it: the third node may show it a moment later. */
  async shows(node: string, script: string, expected: string, withinMs = 5_000): Promise<void> {
    let out = '';
    const matches = (): boolean => (out = this.on(node, script).out) === expected;
    await until(script, withinMs, matches).catch(() => assert.equal(out, expected, `${script} on ${node}`));
  }

  /** Starts a script and does not wait for its end. */
  begin(node: string, script: string): { readonly child: ChildProcess; readonly ended: Promise<Outcome> } {
    const entered = this.#enter(node, script);
    if ('refused' in entered) throw new Error(entered.refused);
    const child = spawn(entered.program, entered.args, { env: entered.env, cwd: entered.cwd });
    let out = '';
    let err = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text));
    const ended = new Promise<Outcome>((resolve) => child.once('close', (code) => resolve({ code, out, err })));
    return { child, ended };
  }

  /** Runs a script on each of these nodes at the same time. All must succeed. Resolves to all that they print. */
  async atOnce(scripts: Readonly<Record<string, string>>): Promise<string> {
    const ended = await Promise.all(Object.entries(scripts).map(([node, script]) => this.begin(node, script).ended));
    const printed = ended.map(({ err, out }) => out + err).join('\n');
    assert.ok(
      ended.every(({ code }) => code === 0),
      printed,
    );
    return printed;
  }

  /** Null while the node's engine does not answer. Asks the socket of pmxcfs, which costs a hundredth of starting `pvecm`. */
  status(node: string): EngineStatus | null {
    const answer = askMembership(this.directory, node);
    if (answer !== 'unanswered') return answer?.state.kind === 'down' ? null : answer;
    // The pmxcfs of an older release lacks the call, and one that stands still answers none.
    const { code, out } = this.on(node, 'pvecm status --json');
    return code === 0 ? (JSON.parse(out) as EngineStatus) : null;
  }

  /** The node has quorum, and counts this many votes. */
  quorate(node: string, votes: number): boolean {
    const quorum = this.status(node)?.quorum;
    return quorum?.quorate === true && quorum.totalVotes === votes;
  }

  /** Takes the lab down. The nodes' event logs stay in artefacts/, for failures that show rarely. */
  remove(): void {
    process.off('exit', this.#removeAtExit);
    const kept = join(artefacts, `${basename(process.argv[1] ?? 'lab', '.test.ts')}-${process.pid}`);
    mkdirSync(kept, { recursive: true });
    for (const log of globSync('nodes/*/var/log/ringmaster/events.jsonl', { cwd: this.directory }))
      copyFileSync(join(this.directory, log), join(kept, `${log.split('/')[1] ?? 'node'}.jsonl`));
    this.lab('down');
    rmSync(this.directory, { recursive: true, force: true });
  }

  #enter(node: string, script: string): ReturnType<typeof enterNode> | { readonly refused: string } {
    try {
      return enterNode(this.directory, node, ['sh', '-c', script]);
    } catch (error) {
      return { refused: messageOf(error) };
    }
  }

  #line(args: readonly string[]): string[] {
    const dashes = args.indexOf('--');
    const own = dashes < 0 ? args : args.slice(0, dashes);
    const rest = dashes < 0 ? [] : args.slice(dashes);
    return [command, ...own, '--dir', this.directory, ...rest];
  }
}

/**
 * The pause between two looks. A look that starts `pvecm` takes a third of a second of a core, so the pause is twice as long as
 * the look: otherwise three waiting tests would use up the machine that they wait for.
 */
export const pauseAfterLook = (beganAt: number): Promise<void> =>
  sleep(Math.min(2_000, Math.max(150, 2 * (performance.now() - beganAt))));

/**
 * Calls `look` again and again until it returns something other than false or null, and resolves to that. Rejects after
 * `withinMs`, with the answer of `state`.
 */
export async function until<T>(
  what: string,
  withinMs: number,
  look: () => Promise<T | null | false> | T | null | false,
  state: () => string = () => '',
): Promise<T> {
  for (const end = Date.now() + withinMs; ;) {
    const began = performance.now();
    const found = await look();
    if (found !== null && found !== false) return found;
    if (Date.now() >= end) assert.fail(`waited ${withinMs / 1000} s for: ${what}\n${state()}`.trimEnd());
    await pauseAfterLook(began);
  }
}

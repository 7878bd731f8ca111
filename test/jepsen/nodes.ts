/** The nodes of a run: a lab, with functions for the faults. */
import { spawn, type ChildProcess } from 'node:child_process';
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { ensurePackages } from '../../build/fresh-machine.ts';
import type { Lab } from '../../electron/lab/lab.ts';
import { switchNamespace } from '../../electron/lab/namespace/network.ts';
import { bringUp, enterNode, takeDown } from '../../electron/lab/open.ts';
import { must } from '../../electron/lab/run.ts';
import { labPaths } from '../../electron/lab/state.ts';
import type { Part } from './plan.ts';
import { COMMANDS, processesIn } from './processes.ts';

const TRIPLET = process.arch === 'arm64' ? 'aarch64-linux-gnu' : 'x86_64-linux-gnu';
const FAKETIME = `/usr/lib/${TRIPLET}/faketime/libfaketimeMT.so.1`;
const RUNTIME = '$(ls -d /var/lib/ringmaster/runtimes/*/node | head -n 1)';
/**
 * A quorate ring needs less than this to prove a new corosync.conf. A node that is cut off earlier rolls back to the old file.
 * Milliseconds.
 */
const PROVEN_MS = 10_000;
/** The file from which libfaketime reads the offset of the clock. */
const CLOCK_FILE = 'var/lib/clock';

export class Nodes {
  readonly names: readonly string[];
  readonly directory: string;
  readonly engine: EngineKind;
  readonly #lab: Lab;

  static async up(count: number, engine: EngineKind, say: (line: string) => void): Promise<Nodes> {
    const missing = await ensurePackages('clocks that jump', [{ file: FAKETIME, debianPackage: 'libfaketime' }], say);
    if (missing.length > 0) throw new Error(`clocks cannot jump without ${missing.join(', ')}`);
    const directory = mkdtempSync(join(tmpdir(), 'ringmaster-jepsen-'));
    try {
      const bundleDirectory = buildAgentBundle([process.arch === 'arm64' ? 'arm64' : 'x64']);
      const lab = await bringUp({ directory, nodes: count, free: 0, engine, bundleDirectory, rootless: false }, say);
      const { kind, nodes } = await lab.status();
      if (kind !== 'namespaces') throw new Error('a run needs namespaces');
      const made = new Nodes(
        directory,
        engine,
        lab,
        nodes.map(({ name }) => name),
      );
      made.#provide();
      // The processes must be started with libfaketime.
      await Promise.all(made.names.map((name) => lab.kill(name)));
      await Promise.all(made.names.map((name) => lab.start(name)));
      return made;
    } catch (error) {
      await takeDown(directory);
      throw error;
    }
  }

  private constructor(directory: string, engine: EngineKind, lab: Lab, names: readonly string[]) {
    this.directory = directory;
    this.engine = engine;
    this.#lab = lab;
    this.names = names;
  }

  async down(): Promise<void> {
    await takeDown(this.directory);
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Stops the node as if it lost power; `start` boots it. */
  kill(name: string): Promise<void> {
    return this.#lab.kill(name);
  }
  start(name: string): Promise<void> {
    return this.#lab.start(name);
  }

  /** Runs a script in a node; rejects with its output when it fails. */
  async run(name: string, script: string): Promise<string> {
    const { program, args, cwd } = enterNode(this.directory, name, ['sh', '-c', script]);
    return must(program, args, { cwd });
  }

  /** Adds lines to the section `quorum` on all nodes, and waits until each one has been in a quorate ring with them. */
  async setRules(rules: readonly string[]): Promise<void> {
    const [first = ''] = this.names;
    const lines = ['provider: corosync_votequorum', ...rules].join('\\n  ');
    const edit = `sed 's/provider: corosync_votequorum/${lines}/' /etc/pve/corosync.conf > /root/rules.conf`;
    const whole = `until [ "$(grep -c '"online": 1' /etc/pve/.members)" = ${this.names.length} ]; do sleep 1; done`;
    await this.run(first, `${whole}; ${edit} && pvecm conf apply --yes /root/rules.conf`);
    await sleep(PROVEN_MS);
  }

  /** Starts a client process in a node. */
  client(name: string, mode: string, settings: object): ChildProcess {
    const script = `cd /root/run && exec env UV_THREADPOOL_SIZE=16 ${RUNTIME} test/jepsen/client/main.ts "$@"`;
    const command = ['sh', '-c', script, 'sh', mode, JSON.stringify(settings)];
    const { program, args, env, cwd } = enterNode(this.directory, name, command);
    return spawn(program, args, { env, cwd, stdio: ['pipe', 'pipe', 'pipe'] });
  }

  /** The node's processes, by their ids on this machine. */
  pids(name: string, part: Part | 'supervise'): number[] {
    // The bundled engine runs in pmxcfs.
    const engine = this.engine === 'corosync' ? COMMANDS.corosync : COMMANDS.pmxcfs;
    const wanted = part === 'both' ? [engine, COMMANDS.pmxcfs] : [part === 'engine' ? engine : COMMANDS[part]];
    return processesIn(this.directory, name, ...wanted);
  }
  signal(name: string, part: Part | 'supervise', signal: NodeJS.Signals): number {
    const pids = this.pids(name, part);
    for (const pid of pids) {
      try {
        process.kill(pid, signal);
      } catch {
        // It has ended already.
      }
    }
    return pids.length;
  }

  setClock(name: string, seconds: number): void {
    writeFileSync(join(this.#home(name), CLOCK_FILE), `${seconds < 0 ? '' : '+'}${seconds}\n`);
  }

  /** Drops packets at the switch, for pairs of sender and receiver. */
  async drop(pairs: readonly (readonly [string, string])[], only = ''): Promise<void> {
    const rules = pairs.map(([from, to]) => `iifname "${from}" oifname "${to}" ${only} drop`).join('; ');
    const table = 'table bridge jepsen';
    const chain = `{ chain forward { type filter hook forward priority 1; policy accept; ${rules}; }; }`;
    const input = `${table}\ndelete ${table}\n${pairs.length === 0 ? '' : `${table} ${chain}\n`}`;
    await must('ip', ['netns', 'exec', switchNamespace(labPaths(this.directory).id), 'nft', '-f', '-'], { input });
  }

  /** The events of each node's agent, newest last. */
  events(name: string, lines: number): string[] {
    try {
      const text = readFileSync(join(this.#home(name), 'var/log/ringmaster/events.jsonl'), 'utf8');
      return text.trimEnd().split('\n').slice(-lines);
    } catch {
      return [];
    }
  }

  #home(name: string): string {
    return labPaths(this.directory).node(name);
  }

  /** Installs the client programs, and libfaketime for the agent's processes. */
  #provide(): void {
    for (const name of this.names) {
      const root = join(this.#home(name), 'root/run');
      mkdirSync(root, { recursive: true });
      cpSync(join(import.meta.dirname, 'client'), join(root, 'test/jepsen/client'), { recursive: true });
      cpSync(
        join(import.meta.dirname, '../../electron/simulator/chance.ts'),
        join(root, 'electron/simulator/chance.ts'),
      );
      this.setClock(name, 0);
      for (const launcher of globSync(join(this.#home(name), 'var/lib/ringmaster/agents/*/ringmaster-agent'))) {
        const lines = readFileSync(launcher, 'utf8').split('\n');
        const at = lines.findIndex((line) => line.startsWith('exec '));
        if (at < 0) throw new Error(`${launcher} starts no program`);
        const settings = {
          LD_PRELOAD: FAKETIME,
          FAKETIME_TIMESTAMP_FILE: `/${CLOCK_FILE}`,
          FAKETIME_CACHE_DURATION: '1',
          // CLOCK_MONOTONIC never jumps on a real machine either.
          FAKETIME_DONT_FAKE_MONOTONIC: '1',
          DONT_FAKE_MONOTONIC: '1',
        };
        // The first process with libfaketime makes its shared memory, and removes it when it exits. A child that starts at that moment
        // dies of SIGBUS while it holds the semaphore, and its siblings wait for ever. A shell that calls exec removes nothing.
        lines[at] = lines[at]?.replace('exec ', `exec /bin/sh -c 'exec "$@"' sh `) ?? '';
        lines.splice(at, 0, ...Object.entries(settings).map(([key, value]) => `export ${key}=${value}`));
        writeFileSync(launcher, lines.join('\n'));
      }
    }
  }
}

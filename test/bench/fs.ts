/**
 * `npm run bench -- fs`: the replicated file system on real nodes of this machine, which share its cores. Beside each figure, in the
 * same run: for three nodes, etcd on the same nodes, which makes the same promise (etcd.ts); and a local directory on the same disk
 * with fsync after each write, or for reads a tmpfs.
 *
 *   --nodes 1,3,5,9    --only write,parallel,large,read,propagation,join,idle,memory    --engine totem|corosync
 *   --quick            short runs, three nodes
 *
 * Every measurement has a warm-up, because daemons run for months and V8 compiles for the first seconds. The first row
 * has none: it shows daemons that have just started.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import { COMMANDS, processesIn } from '../jepsen/processes.ts';
import { whyNoLab } from '../node/lab-nodes.ts';
import { BenchLab } from './bench-lab.ts';
import { EtcdPeer, findEtcd } from './etcd.ts';
import type { EtcdWork } from './etcd-work.ts';
import type { Steady } from './fs-work.ts';
import { processorUs } from './node-load.ts';
import type { Rates } from './rates.ts';
import { median } from './ring-measures.ts';

const parts = ['write', 'parallel', 'large', 'read', 'propagation', 'join', 'idle', 'memory'] as const;
type Part = (typeof parts)[number];

interface Plan {
  readonly only: readonly Part[];
  readonly counts: readonly number[];
  readonly engine: EngineKind;
  /** Length of a measurement. */
  readonly forMs: number;
  /** Length of its warm-up. */
  readonly warmMs: number;
  readonly quick: boolean;
}

function plan(args: readonly string[]): Plan {
  const { values } = parseArgs({
    args: [...args],
    options: {
      nodes: { type: 'string' },
      only: { type: 'string' },
      engine: { type: 'string' },
      quick: { type: 'boolean' },
    },
  });
  const words = values.only?.split(',') ?? parts;
  const unknown = words.filter((word) => !parts.some((part) => part === word));
  if (unknown.length > 0) throw new Error(`no part ${unknown.join(', ')}; there are ${parts.join(', ')}`);
  const quick = values.quick === true;
  return {
    only: parts.filter((part) => words.includes(part)),
    counts: values.nodes?.split(',').map(Number) ?? (quick ? [3] : [1, 3, 5, 9]),
    engine: values.engine === 'corosync' ? 'corosync' : 'totem',
    forMs: quick ? 1_500 : 4_000,
    warmMs: quick ? 1_500 : 6_000,
    quick,
  };
}

const SETTLE_MS = 30_000;
const IDLE_MS = 15_000;
/** The speed of a machine changes within seconds. So we and etcd take turns, and the medians of the rounds count. */
const ROUNDS = 5;
const ROUND_MS = 1_500;
/** Warm-up of the program that measures. Milliseconds. */
const CLIENT_WARM_MS = 700;
const IN_TREE = '/etc/pve/bench';
const ON_DISK = '/var/lib/bench';
const IN_MEMORY = '/dev/shm/bench';

class FileBench {
  readonly #plan: Plan;
  readonly #count: number;
  readonly #lab = new BenchLab();
  #etcd: EtcdPeer | null = null;

  constructor(plan: Plan, count: number) {
    this.#plan = plan;
    this.#count = count;
  }

  async run(): Promise<void> {
    // One Ctrl-C can arrive twice: from the terminal and from npm.
    let ending: Promise<never> | undefined;
    const interrupted = (): void => void (ending ??= this.#lab.down().then(() => process.exit(1)));
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupted);
    try {
      await this.#lab.up(this.#plan.engine, this.#count);
      if (this.#count === 3) await this.#startEtcd();
      const load = loadavg()[0]?.toFixed(1);
      const cores = availableParallelism();
      console.log(
        `\n${this.#count} nodes (${this.#plan.engine}), ${cores} cores, load ${load}, ${new Date().toISOString()}`,
      );
      console.log(line('', 'op/s', 'p50 ms', 'p99 ms', 'etcd', 'ratio', 'local', 'ratio'));
      const steps: Readonly<Record<Part, () => Promise<void>>> = {
        write: () => this.#writes(),
        parallel: () => this.#parallel(),
        large: () => this.#large(),
        read: () => this.#reads(),
        propagation: () => this.#propagation(),
        join: () => this.#join(),
        idle: () => this.#idle(),
        memory: () => this.#memory(),
      };
      for (const part of this.#plan.only) await steps[part]();
    } finally {
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, interrupted);
      await this.#etcd?.down();
      await this.#lab.down();
    }
  }

  async #startEtcd(): Promise<void> {
    const found = findEtcd();
    if ('missing' in found) return console.log(`no comparison with etcd: ${found.missing}`);
    this.#etcd = new EtcdPeer(this.#lab);
    await this.#etcd.up(found.program);
  }

  async #writes(): Promise<void> {
    const overwrite = { kind: 'overwrite', size: 200, writers: 1 } as const;
    await this.#beside('overwrite 200 B, just started', overwrite, ON_DISK, 1, 0);
    await this.#warmUp();
    await this.#beside('create exclusively, 200 B', { ...overwrite, kind: 'create' }, ON_DISK);
    const overwrites = await this.#beside('overwrite 200 B', overwrite, ON_DISK);
    await this.#processorTime(overwrite);
    await this.#longestWait(overwrite);
    const appends = await this.#beside('append 200 B', { ...overwrite, kind: 'append' }, ON_DISK);
    console.log(`    ${(appends / overwrites).toFixed(2)} times the overwrites, while the file grows to 800 KB.`);
    await this.#beside('take and release a lock', { ...overwrite, kind: 'lock' }, ON_DISK);
  }

  /** V8 takes some three seconds of a core on each node to compile the code of writes, and the nodes share this machine's cores. */
  async #warmUp(): Promise<void> {
    for (const kind of ['overwrite', 'create', 'lock'] as const) {
      const work = { kind, size: 200, writers: 1, warmMs: 0, forMs: this.#plan.warmMs, sync: false };
      await this.#lab.work<Rates>(this.#lab.names[0] ?? '', IN_TREE, work);
    }
  }

  /**
   * Measures the processor time that the daemons of all nodes use for one write. On a busy machine it says more than a rate.
   */
  async #processorTime(work: Pick<Steady, 'kind' | 'size' | 'writers'>): Promise<void> {
    const pids = this.#daemons();
    const used = (): number => pids.reduce((sum, pid) => sum + processorUs(pid), 0);
    const whole = { ...work, warmMs: 0, forMs: ROUND_MS, sync: false };
    const each: number[] = [];
    for (let round = 0; round < (this.#plan.quick ? 1 : ROUNDS); round += 1) {
      const before = used();
      const { count } = await this.#lab.work<Rates>(this.#lab.names[0] ?? '', IN_TREE, whole);
      each.push((used() - before) / count / 1000);
    }
    this.#row('processor time of one, all nodes', '', `${median(each).toFixed(2)} ms`);
  }

  /** The disk of this machine may pause too, so that etcd's longest wait stands beside ours. */
  async #longestWait(work: Pick<EtcdWork, 'kind' | 'size' | 'writers'>): Promise<void> {
    const whole = { ...work, warmMs: 0, forMs: this.#plan.quick ? this.#plan.forMs : 10_000 };
    const ours = await this.#lab.work<Rates>(this.#lab.names[0] ?? '', IN_TREE, { ...whole, sync: false });
    const theirs = await this.#etcd?.work({ ...whole, warmMs: 500 });
    const say = ({ longest }: Rates): string => `${longest.toFixed(0)} ms`;
    this.#row(`longest wait in ${whole.forMs / 1000} s`, '', '', say(ours), theirs === undefined ? '' : say(theirs));
  }

  #daemons(): number[] {
    const daemons = [COMMANDS.corosync, COMMANDS.pmxcfs, COMMANDS.supervise];
    return this.#lab.names.flatMap((name) => processesIn(this.#lab.directory, name, ...daemons));
  }

  async #parallel(): Promise<void> {
    const size = 200;
    await this.#beside('4 overwriters', { kind: 'overwrite', size, writers: 4 }, ON_DISK);
    await this.#beside('32 overwriters', { kind: 'overwrite', size, writers: 32 }, ON_DISK);
    const crowd = { kind: 'create', size, writers: 16 } as const;
    await this.#beside('16 clients create in one folder', crowd, ON_DISK);
    await this.#beside('32 clients create in one folder', { ...crowd, writers: 32 }, ON_DISK);
    const all = { ...crowd, writers: 200, warmMs: 0, forMs: this.#plan.forMs, sync: false };
    const { longest, perSecond } = await this.#lab.work<Rates>(this.#lab.names[0] ?? '', IN_TREE, all);
    this.#row('200 clients, the longest wait', perSecond.toFixed(0), '', `${longest.toFixed(0)} at most`);
  }
  async #large(): Promise<void> {
    await this.#beside('512 KiB writes, MB/s', { kind: 'overwrite', size: 512 * 1024, writers: 1 }, ON_DISK, 0.524288);
  }
  async #reads(): Promise<void> {
    await this.#beside('read 200 B', { kind: 'read', size: 200, writers: 1 }, IN_MEMORY);
    await this.#beside('stat', { kind: 'stat', size: 200, writers: 1 }, IN_MEMORY);
    await this.#beside('readdir of 500', { kind: 'readdir', size: 500, writers: 1 }, IN_MEMORY);
  }

  async #propagation(): Promise<void> {
    const [from = '', ...others] = this.#lab.names;
    // A write waits for the disk of the next node, but not for that of the last one.
    for (const to of new Set([others[0], others.at(-1)])) if (to !== undefined) await this.#visible(from, to);
  }

  async #visible(from: string, to: string): Promise<void> {
    const folder = `${IN_TREE}-for-${to}`;
    const times = this.#plan.quick ? 200 : 600;
    const watching = this.#lab.work<number[]>(to, folder, { kind: 'watch', times });
    const begun = await this.#lab.work<number[]>(from, folder, { kind: 'tell', times });
    const seen = await watching;
    const took = begun.map((at, number) => (seen[number] ?? Infinity) - at).sort((left, right) => left - right);
    const p50 = took[times >> 1] ?? 0;
    const p99 = took[Math.floor(times * 0.99)] ?? 0;
    this.#row(`visible on ${to}`, '', p50.toFixed(2), p99.toFixed(2));
  }

  /** A node without a database joins: first on a quiet cluster, then while another node writes. */
  async #join(): Promise<void> {
    const one = this.#lab.names[0];
    const last = this.#lab.names.at(-1);
    if (one === undefined || last === undefined || one === last) return;
    const files = 5_000;
    const folder = '/etc/pve/many';
    const filled = await this.#lab.work<number>(one, folder, { kind: 'fill', files, size: 1024 });
    this.#row(`filling ${files} x 1 KiB`, ((files * 1000) / filled).toFixed(0));
    const say = (what: string, took: number): void => this.#row(what, `${(took / 1000).toFixed(2)} s`);
    say('fresh node, 5000 files', await this.#freshNode(last, folder, files, () => undefined));
    const work = { kind: 'overwrite', size: 200, writers: 1, warmMs: 300, forMs: 6_000, sync: false } as const;
    let writing: Promise<Rates> | undefined;
    const took = await this.#freshNode(
      last,
      folder,
      files,
      () => (writing = this.#lab.work<Rates>(one, IN_TREE, work)),
    );
    say('the same beside a writer', took);
    this.#row('longest wait of that writer', `${((await writing)?.longest ?? Infinity).toFixed(0)} ms`);
  }

  /** Milliseconds from the start of a pmxcfs without a database until its mount shows all files. */
  async #freshNode(node: string, folder: string, files: number, meanwhile: () => void): Promise<number> {
    const pids = (command: RegExp): number[] => processesIn(this.#lab.directory, node, command);
    const supervisors = pids(COMMANDS.supervise);
    for (const pid of supervisors) process.kill(pid, 'SIGSTOP');
    const killed = pids(COMMANDS.pmxcfs);
    for (const pid of killed) process.kill(pid, 'SIGKILL');
    await sleep(1_000);
    await this.#lab.shell(node, 'umount -l /etc/pve; rm -rf /var/lib/ringmaster/tree/*');
    const waiting = this.#lab.work<number>(node, folder, { kind: 'await', files });
    meanwhile();
    await sleep(1_500);
    for (const pid of supervisors) process.kill(pid, 'SIGCONT');
    let started = 0;
    for (const end = now() + 20_000; started === 0 && now() < end; await sleep(5))
      if (pids(COMMANDS.pmxcfs).some((pid) => !killed.includes(pid))) started = now();
    return (await waiting) - started;
  }

  /** Processor time of a node's daemons while nothing happens. */
  async #idle(): Promise<void> {
    const pids = this.#daemons();
    const used = (): number => pids.reduce((sum, pid) => sum + processorUs(pid) / 1000, 0);
    // V8 compiles and collects garbage for a while after the last work.
    await sleep(SETTLE_MS);
    const before = used();
    const begun = now();
    await sleep(IDLE_MS);
    const share = (used() - before) / (now() - begun) / this.#lab.names.length;
    this.#row('idle, per node', `${(share * 100).toFixed(2)} %`);
  }

  async #memory(): Promise<void> {
    // The bundled engine runs in pmxcfs.
    const commands = this.#plan.engine === 'corosync' ? [COMMANDS.corosync] : [];
    const all = this.#lab.names.map((name) => ({
      engine: this.#sizes(processesIn(this.#lab.directory, name, ...commands)),
      pmxcfs: this.#sizes(processesIn(this.#lab.directory, name, COMMANDS.pmxcfs)),
      supervisor: this.#sizes(processesIn(this.#lab.directory, name, COMMANDS.supervise)),
    }));
    const mean = (pick: (node: (typeof all)[number]) => number): number =>
      all.reduce((sum, node) => sum + pick(node), 0) / all.length / 1024;
    const pss = mean(({ engine, pmxcfs, supervisor }) => engine.pss + pmxcfs.pss + supervisor.pss);
    const rss = mean(({ engine, pmxcfs, supervisor }) => engine.rss + pmxcfs.rss + supervisor.rss);
    const ofSupervisor = mean(({ supervisor }) => supervisor.pss).toFixed(0);
    this.#row('memory per node', `${pss.toFixed(0)} MiB`);
    console.log(
      `    PSS; RSS ${rss.toFixed(0)}. ${ofSupervisor} of it is the supervisor, which systemd replaces on real hosts.`,
    );
  }

  /** The sum of these processes, in KiB. */
  #sizes(pids: readonly number[]): { rss: number; pss: number } {
    const sum = { rss: 0, pss: 0 };
    for (const pid of pids) {
      const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
      sum.rss += Number(/^Rss:\s+(\d+)/m.exec(text)?.[1] ?? 0);
      sum.pss += Number(/^Pss:\s+(\d+)/m.exec(text)?.[1] ?? 0);
    }
    return sum;
  }

  /**
   * Measures the same work in the tree, in etcd where it has such an operation, and in `local`, a folder on the node's disk or in its
   * memory. Rates are shown times `times`. Resolves to the rate in the tree.
   */
  async #beside(
    what: string,
    work: Pick<Steady, 'kind' | 'size' | 'writers'>,
    local: string,
    times = 1,
    warmMs = this.#plan.warmMs,
  ): Promise<number> {
    const [node = ''] = this.#lab.names;
    const { forMs, quick } = this.#plan;
    const { kind, size } = work;
    const isInEtcd = (kind === 'overwrite' && size < 1_000) || kind === 'create' || kind === 'lock';
    const etcd = isInEtcd ? this.#etcd : null;
    const rounds = etcd === null || quick || warmMs === 0 ? 1 : ROUNDS;
    const each = { ...work, warmMs: Math.min(warmMs, CLIENT_WARM_MS), forMs: rounds === 1 ? forMs : ROUND_MS };
    const ours: Rates[] = [];
    const theirs: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      ours.push(await this.#lab.work<Rates>(node, IN_TREE, { ...each, ...(round === 0 && { warmMs }), sync: false }));
      if (isInEtcd && etcd !== null) theirs.push((await etcd.work({ ...each, kind })).perSecond);
    }
    const disk = await this.#lab.work<Rates>(node, local, { ...each, sync: local === ON_DISK });
    const say = (rate: number): string => (rate * times < 100 ? (rate * times).toFixed(1) : (rate * times).toFixed(0));
    const middle = (figure: keyof Rates): number => median(ours.map((rates) => rates[figure]));
    const ratio = median(theirs.map((rate, round) => (ours[round]?.perSecond ?? NaN) / rate));
    this.#row(
      what,
      say(middle('perSecond')),
      middle('p50').toFixed(3),
      middle('p99').toFixed(3),
      ...(etcd === null ? ['', ''] : [say(median(theirs)), ratio.toFixed(2)]),
      say(disk.perSecond),
      (middle('perSecond') / disk.perSecond).toFixed(2),
    );
    return middle('perSecond');
  }

  #row(what: string, ...cells: readonly string[]): void {
    console.log(line(what, ...cells));
  }
}

const now = (): number => Number(process.hrtime.bigint()) / 1e6;

const line = (what: string, ...cells: readonly string[]): string =>
  `  ${what.padEnd(34)}${cells.map((cell) => cell.padStart(12)).join('')}`;

export async function benchFs(args: readonly string[]): Promise<void> {
  if (whyNoLab !== false) return console.log(`the bench of the file system cannot run: ${whyNoLab}`);
  const whole = plan(args);
  for (const count of whole.counts) await new FileBench(whole, count).run();
}

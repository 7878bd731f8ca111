/**
 * Runs clusters for the bench of the ring, on the bundled engine or on Debian's Corosync, on the hosts of a test network.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtProgram } from '../node/built-program.ts';
import { EngineProcess, encloseCorosync } from '../node/engine-process.ts';
import type { TestNetwork } from '../node/namespaces.ts';
import { AES256, confOf, type ConfOptions } from '../node/ring-conf.ts';
import type { PeerRequest } from './ring-peer.ts';

export type EngineName = 'ours' | 'corosync';

export interface ClusterOptions {
  readonly network: TestNetwork;
  readonly directory: string;
  readonly engine: EngineName;
  readonly nodes: number;
  /** Encrypted with aes256 and sha256, for which Corosync needs knet. Without encryption both engines use udpu. */
  readonly encrypted: boolean;
  /** The program that uses the engine: see `peerFrom`. */
  readonly peer: string;
  /** Arguments of Node for the bundled engine of node 1: --cpu-prof. */
  readonly profile?: readonly string[];
}

/** A profile of the `sources` shows the file of each function; the `bundle` is built as the agent is. */
export function peerFrom(directory: string, from: 'bundle' | 'sources'): Promise<string> {
  const source = join(import.meta.dirname, 'ring-peer.ts');
  return from === 'bundle' ? builtProgram(source, directory) : Promise.resolve(source);
}

/** A ring that an engine has logged. */
export interface SeenRing {
  /** The performance.now() at which its log line arrived. */
  readonly at: number;
  readonly members: number;
}

export class BenchCluster {
  readonly nodes: readonly BenchNode[];

  private constructor(nodes: readonly BenchNode[]) {
    this.nodes = nodes;
  }

  static async prepare(options: ClusterOptions): Promise<BenchCluster> {
    const { encrypted, directory, network, peer, profile = [] } = options;
    const engine = options.engine === 'ours' ? 'totem' : 'corosync';
    const secret: Partial<ConfOptions> = { transport: 'knet', secauth: 'on', totem: AES256 };
    const conf = confOf({ engine, nodes: options.nodes, ...(encrypted && secret) });
    const key = randomBytes(256);
    const nodes: BenchNode[] = [];
    for (const host of network.hosts.slice(0, options.nodes)) {
      const root = join(directory, `${engine}-${encrypted ? 'secret' : 'plain'}-${options.nodes}`, `n${host.number}`);
      const nodeArguments = host.number === 1 ? profile : [];
      // Not started with the priority of a service, because one engine could then keep the processor from the other.
      const node = new BenchNode(host, { engine, root, program: peer, nodeArguments, start: 'spawn' });
      node.write(conf, key);
      if (engine === 'corosync') await encloseCorosync(host, root);
      nodes.push(node);
    }
    return new BenchCluster(nodes);
  }

  /** Starts all engines at once. Resolves to the milliseconds until each has logged a ring of all nodes. */
  async start(): Promise<number> {
    const begun = performance.now();
    for (const node of this.nodes) node.start();
    const seen = await Promise.all(this.nodes.map((node) => node.ring(this.nodes.length, begun)));
    return Math.max(...seen.map(({ at }) => at)) - begun;
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.end('SIGTERM')));
    await Promise.all(this.nodes.map((node) => node.close()));
  }
}

export class BenchNode extends EngineProcess<PeerRequest> {
  readonly rings: SeenRing[] = [];
  #told: (() => void)[] = [];

  /** Resolves with the first ring of so many members after `since` (performance.now()). */
  async ring(members: number, since: number, withinMs = 60_000): Promise<SeenRing> {
    for (const end = performance.now() + withinMs; ;) {
      const found = this.rings.find((ring) => ring.members === members && ring.at >= since);
      if (found !== undefined) return found;
      const left = end - performance.now();
      if (left <= 0 || this.process === null || this.process.exitCode !== null)
        throw new Error(`no ring of ${members} on node ${this.number}:\n${this.lastLines.join('\n')}`);
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#told.push(resolve);
        timer = setTimeout(resolve, Math.min(left, 1000));
      });
      clearTimeout(timer);
    }
  }

  /** Resolves when the group has this many members. */
  async join(members: number): Promise<void> {
    if (this.user === null) this.use();
    await this.ask({ do: 'join', members });
  }

  /** CPU seconds and memory (KiB) of the engine, and of the process that uses it. */
  usage(): { readonly cpu: number; readonly rss: number; readonly pss: number } {
    const pids = new Set([this.process?.pid, this.user?.pid].filter((pid) => pid !== undefined));
    const all = [...pids].map(usageOf);
    const sum = (what: 'cpu' | 'rss' | 'pss'): number => all.reduce((total, one) => total + one[what], 0);
    return { cpu: sum('cpu'), rss: sum('rss'), pss: sum('pss') };
  }

  protected override read(line: string): void {
    super.read(line);
    const ours = /ring \S+: (.*); \d+ of \d+ votes/.exec(line)?.[1]?.split(', ').length;
    const theirs = /\[QUORUM\] Members\[(\d+)\]/.exec(line)?.[1];
    const members = ours ?? (theirs === undefined ? undefined : Number(theirs));
    if (members === undefined) return;
    this.rings.push({ at: performance.now(), members });
    this.#told.splice(0).forEach((tell) => tell());
  }
}

function usageOf(pid: number): ReturnType<BenchNode['usage']> {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1')
    .replace(/^.*\) /, '')
    .split(' ');
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'latin1');
  const kib = (name: string): number => Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(rollup)?.[1] ?? 0);
  // utime and stime, in ticks of 1/100 s (proc(5), USER_HZ).
  return { cpu: (Number(fields[11]) + Number(fields[12])) / 100, rss: kib('Rss'), pss: kib('Pss') };
}

/**
 * `npm run bench -- nodes`: clusters of many real nodes on this machine, whose cores they share, on the bundled engine and on Corosync.
 * The labs grow from one size to the next, and each size is measured. `--beside` adds labs with the agent of another commit to the writes,
 * and `--pmxcfs` adds the file system of Proxmox VE, whose libraries must be installed.
 *
 *   --nodes 3,8,16,32    --engine totem|corosync    --only write,idle,death,power,changes,upgrade    --beside COMMIT    --pmxcfs PATH
 */
import { existsSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import type { Lab } from '../../electron/lab/lab.ts';
import { COMMANDS, processesIn } from '../jepsen/processes.ts';
import { IN_THE_MOUNT, until, whyNoCorosyncLab, whyNoLab } from '../node/lab-nodes.ts';
import { BenchLab } from './bench-lab.ts';
import { eventsOf, growth, packetsOf, processorUs } from './node-load.ts';
import { compareWrites, type Comparison } from './writes.ts';

const PARTS = ['write', 'idle', 'death', 'power', 'changes', 'upgrade'] as const;
type Part = (typeof PARTS)[number];

/** V8 compiles and collects garbage for a while after the last work, and pmxcfs warms up 30 s after its start. */
const SETTLE_MS = 35_000;
const IDLE_MS = 20_000;
/** Corosync takes 50 s to notice that one of 32 nodes is dead. */
const MAX_MS = 240_000;
const WRITE = `${IN_THE_MOUNT} && echo x | dd of=bench-$(uname -n) conv=fsync status=none`;

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
const row = (what: string, figure: string): void => console.log(`  ${what.padEnd(44)}${figure}`);

async function timed(work: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  await work();
  return performance.now() - begun;
}

class NodesBench {
  readonly lab: BenchLab;
  #upMs = 0;

  constructor(engine: EngineKind, release: string | null) {
    this.lab = new BenchLab(release);
    this.lab.engine = engine;
  }

  measure(part: Exclude<Part, 'write'>, lab: Lab): Promise<void> {
    const steps = {
      idle: () => this.#idle(),
      death: () => this.#death(lab),
      power: () => this.#powerCut(lab),
      changes: () => this.#changes(),
      upgrade: () => this.#upgrade(lab),
    };
    return steps[part]();
  }

  /** The last node joins alone. Its time counts from the first check until every node is ready. */
  async grow(count: number): Promise<Lab> {
    const since = Date.now();
    const had = this.lab.names.length;
    this.#upMs += await timed(() => this.lab.up(this.lab.engine, count - 1));
    const { directory, names: members } = this.lab;
    const counted = this.lab.engine === 'totem' ? members : [];
    let packets = packetsOf(directory, []);
    let used = 0;
    let joinedAt = 0;
    const lab = await this.lab.up(this.lab.engine, count, (line) => {
      if (line.endsWith('joining the cluster'))
        [packets, used, joinedAt] = [packetsOf(directory, counted), this.#usedMs(members), Date.now()];
    });
    const joinMs = this.lab.readyAt - joinedAt;
    const grown = growth(await packets, await packetsOf(directory, counted));
    this.#upMs += joinMs;
    row(had === 0 ? 'lab up' : 'lab up, with the smaller sizes', seconds(this.#upMs));
    const events = eventsOf(directory, 'pve1', since);
    row(
      '  times that pve1 was read-only',
      `${events.filter((line) => line.startsWith('/etc/pve is read-only')).length}`,
    );
    row(`the last node joins ${members.length} members`, seconds(joinMs));
    row('  processor time of the members', seconds(this.#usedMs(members) - used));
    if (counted.length === 0) return lab;
    row('  new rings', `${eventsOf(directory, 'pve1', joinedAt).filter((line) => line.startsWith('ring ')).length}`);
    const kinds = Object.entries(grown).sort(([, a], [, b]) => b - a);
    row('  packets', kinds.map(([kind, packetCount]) => `${kind} ${packetCount}`).join(', '));
    return lab;
  }

  async #idle(): Promise<void> {
    const { names } = this.lab;
    await sleep(SETTLE_MS);
    const before = this.#usedMs(names);
    const ms = await timed(() => sleep(IDLE_MS));
    row('idle, a node', `${((100 * (this.#usedMs(names) - before)) / ms / names.length).toFixed(2)} % of a core`);
  }

  async #death(lab: Lab): Promise<void> {
    const victim = this.lab.names.at(-2) ?? '';
    await lab.kill(victim);
    // One write may still get its answers while the token rests at the writer.
    row('no write after one node died', seconds(await timed(() => this.#writable('pve1', `sleep 0.25; ${WRITE}`))));
    await lab.start(victim);
    await this.#writable(victim);
  }

  async #powerCut(lab: Lab): Promise<void> {
    const { names } = this.lab;
    await lab.kill(...names);
    const begun = performance.now();
    await lab.start(...names);
    await this.#writable('pve1');
    row('after a power cut, until writable', seconds(performance.now() - begun));
    for (const name of names) await this.#writable(name);
    row('  on every node', seconds(performance.now() - begun));
  }

  async #changes(): Promise<void> {
    const onFirst = (script: string) => () => this.lab.shell('pve1', script);
    await onFirst(`sed 's/debug: off/debug: off\\n  timestamp: on/' /etc/pve/corosync.conf > /root/new.conf`)();
    row(
      'a new corosync.conf, until it runs on trial',
      seconds(await timed(onFirst('pvecm conf apply --yes --confirm-within 300 /root/new.conf'))),
    );
    row('  its rollback', seconds(await timed(onFirst('pvecm conf revert'))));
    row('a new key', seconds(await timed(onFirst('pvecm rekey'))));
  }

  /** Only the largest cluster is upgraded: `lab up` would put the present agent back. */
  async #upgrade(lab: Lab): Promise<void> {
    await this.lab.installOtherAgent(lab, 'pve1');
    await this.#writable('pve1');
    row('an upgrade, node by node', seconds(await timed(() => this.lab.shell('pve1', 'pvecm upgrade'))));
  }

  #writable(node: string, script = WRITE): Promise<unknown> {
    return until(`a write on ${node}`, MAX_MS, () => this.lab.shell(node, script).catch(() => null));
  }

  #usedMs(nodes: readonly string[]): number {
    const daemons = [COMMANDS.corosync, COMMANDS.pmxcfs, COMMANDS.supervise];
    const pids = nodes.flatMap((node) => processesIn(this.lab.directory, node, ...daemons));
    return pids.reduce((sum, pid) => sum + processorUs(pid) / 1000, 0);
  }
}

export async function benchNodes(args: readonly string[]): Promise<void> {
  const options = {
    nodes: { type: 'string' },
    engine: { type: 'string' },
    only: { type: 'string' },
    beside: { type: 'string' },
    pmxcfs: { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const counts = (values.nodes ?? '3,8,16,32')
    .split(',')
    .map(Number)
    .sort((a, b) => a - b);
  if (!counts.every((count) => Number.isInteger(count) && count >= 3))
    throw new Error('--nodes takes numbers from 3 up');
  const words = values.only?.split(',') ?? PARTS;
  const unknown = words.filter((word) => !PARTS.some((part) => part === word));
  if (unknown.length > 0) throw new Error(`no part ${unknown.join(', ')}; there are ${PARTS.join(', ')}`);
  const engines = (['totem', 'corosync'] as const).filter((engine) => (values.engine ?? engine) === engine);
  if (engines.length === 0) throw new Error('--engine is totem or corosync');
  const possible = engines.filter((engine) => {
    const why = engine === 'totem' ? whyNoLab : whyNoCorosyncLab;
    if (why !== false) console.log(`the bench of many nodes cannot run on ${engine}: ${why}`);
    return why === false;
  });
  const { pmxcfs } = values;
  if (pmxcfs !== undefined && !(existsSync(pmxcfs) && possible.includes('corosync') && words.includes('write')))
    throw new Error('--pmxcfs needs the path of a program, the engine corosync and the part write');
  const releases = values.beside === undefined ? [null] : [null, values.beside];
  const benches = possible.flatMap((engine) => releases.map((release) => new NodesBench(engine, release)));
  const down = (): Promise<unknown> => Promise.all(benches.map(({ lab }) => lab.down()));
  // One Ctrl-C can arrive twice: from the terminal and from npm.
  let ending: Promise<never> | undefined;
  const interrupted = (): void => void (ending ??= down().then(() => process.exit(1)));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupted);
  try {
    for (const count of counts) {
      const parts = PARTS.filter((part) => words.includes(part) && (part !== 'upgrade' || count === counts.at(-1)));
      await measureSize(benches, count, parts, { isWhole: count === counts[0], pmxcfs });
    }
  } finally {
    await down();
  }
}

async function measureSize(
  benches: readonly NodesBench[],
  count: number,
  parts: readonly Part[],
  writes: Comparison,
): Promise<void> {
  const head = (what: string): void =>
    console.log(`\n${count} nodes, ${what}; ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)}`);
  const grown = new Map<NodesBench, Lab>();
  for (const bench of benches) {
    head(bench.lab.title);
    grown.set(bench, await bench.grow(count));
  }
  if (parts.includes('write')) {
    head('writes');
    await compareWrites(
      benches.map(({ lab }) => lab),
      writes,
    );
  }
  const others = parts.filter((part) => part !== 'write');
  for (const [bench, lab] of grown) {
    if (others.length === 0 || bench.lab.release !== null) continue;
    head(bench.lab.title);
    for (const part of others) await bench.measure(part, lab);
  }
}

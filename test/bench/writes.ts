/** Measures the writes of several labs of one size in alternating rounds, and counts what one write costs all nodes together. */
import { COMMANDS, processesIn } from '../jepsen/processes.ts';
import type { BenchLab } from './bench-lab.ts';
import type { Steady } from './fs-work.ts';
import { datagramsOf, growth, packetsOf, processorUs, wakeUpsOf, type Counts } from './node-load.ts';
import { withProxmoxPmxcfs } from './proxmox-pmxcfs.ts';
import type { Rates } from './rates.ts';
import { median } from './ring-measures.ts';

const FIRST_WARM_MS = 8_000;
const WARM_MS = 300;
const ROUND_MS = 2_500;

const WORKS = [
  ['overwrites a second, one writer', 'overwrite', 1],
  ['  16 writers', 'overwrite', 16],
  ['exclusive creates a second', 'create', 1],
  ['locks a second', 'lock', 1],
] as const;

const row = (what: string, cells: readonly string[]): void =>
  console.log(`  ${what.padEnd(44)}${cells.map((cell) => cell.padStart(22)).join('')}`);
const summary = (rates: readonly number[]): string =>
  `${median(rates).toFixed(0)} (${Math.min(...rates).toFixed(0)} to ${Math.max(...rates).toFixed(0)})`;

/** One column of the comparison: a file system, and its path on the first node. */
interface Contender {
  readonly title: string;
  readonly lab: BenchLab;
  readonly root: string;
}

const oursOn = (lab: BenchLab): Contender => ({ title: lab.title, lab, root: '/etc/pve' });

const work = ({ lab, root }: Contender, how: Pick<Steady, 'kind' | 'writers'> & Partial<Steady>): Promise<Rates> =>
  lab.work('pve1', `${root}/bench-${how.kind}`, { size: 200, warmMs: WARM_MS, forMs: ROUND_MS, sync: false, ...how });

async function compareRates(
  contenders: readonly Contender[],
  { rounds = 3, isWhole = false }: Comparison,
): Promise<void> {
  row(
    `medians of ${rounds} alternating rounds, and ranges`,
    contenders.map(({ title }) => title),
  );
  for (const one of contenders) await work(one, { kind: 'overwrite', writers: 1, warmMs: FIRST_WARM_MS, forMs: 1 });
  const limited = contenders.find(({ lab }) => lab.engine === 'corosync');
  const limits: number[] = [];
  for (const [what, kind, writers] of WORKS.slice(0, isWhole ? undefined : 2)) {
    const rates = contenders.map((): number[] => []);
    for (let round = 0; round < rounds; round += 1) {
      for (const [at, one] of contenders.entries()) rates[at]?.push((await work(one, { kind, writers })).perSecond);
      if (limited !== undefined && limits.length < rounds) limits.push(await bareMessages(limited.lab));
    }
    row(what, rates.map(summary));
  }
  if (limited !== undefined)
    row(
      'the limit: messages of a bare CPG client',
      contenders.map((one) => (one === limited ? summary(limits) : '')),
    );
}

export interface Comparison {
  readonly rounds?: number;
  /** Creates and locks too. Each of them is two writes, in a cluster of any size. */
  readonly isWhole?: boolean;
  /** The path of Proxmox VE's program, which then runs in the first lab that has Corosync. */
  readonly pmxcfs?: string | undefined;
}

export async function compareWrites(labs: readonly BenchLab[], how: Comparison): Promise<void> {
  const ours = labs.map(oursOn);
  const shared = labs.find(({ engine }) => engine === 'corosync');
  if (how.pmxcfs === undefined || shared === undefined) await compareRates(ours, how);
  else
    await withProxmoxPmxcfs(shared, how.pmxcfs, (root) =>
      compareRates([...ours, { title: 'Proxmox VE', lab: shared, root }], how),
    );
  const costs: Counts[] = [];
  for (const lab of labs) costs.push(await costOfWrite(lab));
  for (const what of new Set(costs.flatMap((cost) => Object.keys(cost))))
    row(
      `one write: ${what}`,
      costs.map((cost) => cost[what]?.toFixed(1) ?? ''),
    );
}

async function bareMessages(lab: BenchLab): Promise<number> {
  const [rates] = await Promise.all([
    lab.run<Rates>('pve1', 'cpg-work', `${lab.names.length}`, `${ROUND_MS}`),
    ...lab.names.slice(1).map((name) => lab.run<null>(name, 'cpg-work', 'listen')),
  ]);
  return rates.perSecond;
}

/** Includes what the nodes do anyway in that time, such as probing their links. */
async function costOfWrite(lab: BenchLab): Promise<Counts> {
  const pidsOf = (command: RegExp): number[] => lab.names.flatMap((name) => processesIn(lab.directory, name, command));
  const pmxcfs = pidsOf(COMMANDS.pmxcfs);
  const corosync = pidsOf(COMMANDS.corosync);
  const sum = (pids: readonly number[], of: (pid: number) => number): number =>
    pids.reduce((all, pid) => all + of(pid), 0);
  const ofKernel = (): Counts => ({
    'UDP packets': sum(pmxcfs, datagramsOf),
    'wake-ups of pmxcfs': sum(pmxcfs, wakeUpsOf),
    'processor ms of pmxcfs': sum(pmxcfs, processorUs) / 1000,
    ...(corosync.length > 0 && {
      'wake-ups of Corosync': sum(corosync, wakeUpsOf),
      'processor ms of Corosync': sum(corosync, processorUs) / 1000,
    }),
  });
  const before = { ...(await ofRing(lab)), ...ofKernel() };
  const { count } = await work(oursOn(lab), { kind: 'overwrite', writers: 1, warmMs: 0, forMs: 2 * ROUND_MS });
  const kernel = ofKernel();
  const grown = growth(before, { ...(await ofRing(lab)), ...kernel });
  return Object.fromEntries(Object.entries(grown).map(([what, all]) => [what, all / count]));
}

/** The second node sends few of the messages, and so sees nearly all of them. */
async function ofRing(lab: BenchLab): Promise<Counts> {
  if (lab.engine === 'totem') {
    const { message = 0, token = 0 } = await packetsOf(lab.directory, ['pve2']);
    return { multicasts: message, 'token rotations': token };
  }
  const stats = await lab.shell('pve2', 'corosync-cmapctl -m stats stats.srp.');
  const value = (key: string): number => Number(new RegExp(`\\.${key} \\(u64\\) = (\\d+)`).exec(stats)?.[1]);
  return { multicasts: value('mcast_rx'), 'token rotations': value('orf_token_rx') };
}

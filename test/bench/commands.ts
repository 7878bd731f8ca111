/**
 * `npm run bench -- commands`: the time from the start of a command to its exit. Each takes turns with `node -e 0`, which is the least
 * that a program for Node.js can take.
 *
 *   --only checkout,node,memory    --rounds 15
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { newConf } from '../../agent/core/conf/index.ts';
import { quoteAll } from '../../agent/core/shell-word.ts';
import { project } from '../../build/project.ts';
import { openAgent } from '../../electron/host/agent/client.ts';
import type { Lab } from '../../electron/lab/lab.ts';
import { processesIn } from '../jepsen/processes.ts';
import { connectToNode } from '../node/install-agent.ts';
import { LAUNCHER, User } from '../run-ringmaster.ts';
import { BenchLab, RUNTIME } from './bench-lab.ts';
import { median } from './ring-measures.ts';

const PEER = 'node -e 0';
/** pmxcfs warms up 30 s after its start, and returns spare memory within ten more. */
const IDLE_MS = 45_000;

type Shell = (script: string) => string | Promise<string>;

/** `commands`: lines of bash by their names, and the exit codes that show that they have done their work. */
async function compare(shell: Shell, commands: Record<string, [line: string, codes: RegExp]>, rounds: number) {
  const rows = Object.entries(commands);
  const round = rows.map(([, [line]]) => `time ${line} >/dev/null 2>&1; echo $?`).join('\n');
  const script = `TIMEFORMAT='%R %U %S'; exec 2>&1; for _ in $(seq 0 ${rounds}); do\n${round}\ndone`;
  const runs = [...(await shell(quoteAll(['bash', '-c', script]))).matchAll(/^(\S+) (\S+) (\S+)\n(\d+)$/gm)];
  const medians = rows.map(([name, [, codes]], at) => {
    // The first round builds the commands and fills their caches, and does not count.
    const own = runs.filter((_, index) => index % rows.length === at).slice(1);
    if (own.length !== rounds || !own.every((run) => codes.test(run[4] ?? ''))) throw new Error(`${name} has failed`);
    const wallS = median(own.map((run) => Number(run[1])));
    return { name, wallS, cpuS: median(own.map((run) => Number(run[2]) + Number(run[3]))) };
  });
  const [peer] = medians;
  for (const { cpuS, name, wallS } of medians) {
    const format = (seconds: number, base = NaN): string =>
      `${seconds.toFixed(3)} s, ${(seconds / base).toFixed(1)} times`;
    console.log(`${name.padEnd(28)}${format(wallS, peer?.wallS)}   processor ${format(cpuS, peer?.cpuS)}`);
  }
}

async function inCheckout(rounds: number): Promise<void> {
  const user = new User();
  const nodes = [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `n${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${id}` }],
  }));
  const conf = user.write('corosync.conf', newConf({ clusterName: 'bench', transport: 'knet', secauth: 'on', nodes }));
  const capture = join(project, 'test', 'fixtures', 'captures', 'proxmox.capture');
  const node = (...args: string[]): string => quoteAll([process.execPath, ...args]);
  // Earlier commands in this checkout may have left the compiled code of other work.
  const env = { ...user.env, NODE_COMPILE_CACHE: join(user.home, 'compiled') };
  const shell: Shell = (script) => spawnSync('sh', ['-c', script], { env, encoding: 'utf8' }).stdout;
  try {
    await compare(
      shell,
      {
        [PEER]: [node('-e', '0'), /^0$/],
        'ringmaster help': [node(LAUNCHER, 'help'), /^0$/],
        // The capture leaves some checks unverified, so its exit code cannot tell a result from a failure.
        'ringmaster check FILE': [`${node(LAUNCHER, 'check', capture)} | grep nodes_online=3`, /^0$/],
        'pvecm conf check': [node(join(project, 'build', 'pvecm.cjs'), 'conf', 'check', conf), /^0$/],
      },
      rounds,
    );
  } finally {
    user.remove();
  }
}

function onNode(lab: BenchLab, rounds: number): Promise<void> {
  const commands = ['pvecm status', 'pvecm nodes', 'qm list'].map((line) => [line, [line, /^0$/]] as const);
  const shell: Shell = (script) => lab.shell('pve1', `export runtime=${RUNTIME}; ${script}`);
  return compare(shell, { [PEER]: ['"$runtime/node" -e 0', /^0$/], ...Object.fromEntries(commands) }, rounds);
}

/** Every process of Node.js shares some 35 MiB of its program with the others. RSS counts them each time. */
function printMemory(name: string, pids: readonly number[], peerPids: readonly number[]): void {
  if (pids.length === 0) throw new Error(`${name} does not run`);
  const sum = (of: readonly number[], field: string): number =>
    of.reduce((total, pid) => {
      const kib = new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
      return total + Number(kib) / 1024;
    }, 0);
  const ratio = (sum(pids, 'VmRSS') / sum(peerPids, 'VmRSS')).toFixed(1);
  console.log(
    `${name.padEnd(28)}RSS ${sum(pids, 'VmRSS').toFixed(0)} MiB, ${ratio} times   not shared ${sum(pids, 'RssAnon').toFixed(0)} MiB`,
  );
}

/** On a real host systemd replaces the supervisor, and the first guest adds the service for guests. */
async function measureMemory(lab: BenchLab, running: Lab): Promise<void> {
  const connection = await connectToNode(await running.status(), 'pve1');
  try {
    const ignore = (): void => undefined;
    const agent = await openAgent(connection, { report: ignore, event: ignore, step: ignore, treeChanged: ignore });
    await agent.watch();
    const bare = lab.shell('pve1', `exec ${RUNTIME}/node -e 'setTimeout(() => 0, ${IDLE_MS + 5000})'`);
    await sleep(IDLE_MS);
    const find = (command: RegExp): number[] => processesIn(lab.directory, 'pve1', command);
    const peer = find(/node\0-e\0setTimeout/);
    printMemory('an idle Node.js', peer, peer);
    for (const name of ['pmxcfs', 'supervise']) printMemory(name, find(new RegExp(`agent\\.mjs\\0${name}`)), peer);
    printMemory('an idle node: both', find(/agent\.mjs\0(pmxcfs|supervise)/), peer);
    printMemory('each connected app', find(/agent\.mjs\0rpc/), peer);
    await bare;
  } finally {
    connection.close();
  }
}

export async function benchCommands(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { only: { type: 'string', default: 'checkout,node,memory' }, rounds: { type: 'string', default: '15' } },
  });
  const only = values.only.split(',');
  if (!only.every((part) => /^(checkout|node|memory)$/.test(part)))
    throw new Error('--only takes checkout, node and memory');
  if (!/^[1-9]\d?$/.test(values.rounds)) throw new Error('--rounds takes a number from 1 to 99');
  if (only.includes('checkout')) await inCheckout(Number(values.rounds));
  if (only.some((part) => part !== 'checkout')) {
    const lab = new BenchLab();
    try {
      const running = await lab.up('totem', 3);
      if (only.includes('node')) await onNode(lab, Number(values.rounds));
      if (only.includes('memory')) await measureMemory(lab, running);
    } finally {
      await lab.down();
    }
  }
  console.log(`load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
}

/**
 * `npm run bench -- check`: `ringmaster check` on three nodes, from its start to its exit. It takes turns with `ssh`, which runs the
 * cluster's own status commands on each node: one after the other, as a loop in a script does, and all at once.
 *
 *   --only pcs,agent,proxmox    --rounds 5    --delay 100, the milliseconds of a round trip to each node
 */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { must } from '../../electron/lab/run.ts';
import { CLUSTERS, createUser, type CommandCluster } from '../hosts/command/clusters.ts';
import { whyNoHosts } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import { median } from './ring-measures.ts';
import { openSlowLink } from './slow-link.ts';

async function compare(name: string, cluster: CommandCluster, rounds: number, delayMs: number): Promise<void> {
  const { lab, nodes, statusCommand } = cluster;
  const user = createUser(lab, nodes);
  using links = new DisposableStack();
  const config = join(user.home, '.ssh', 'config');
  const detours = new Map<Host, string[]>();
  for (const node of delayMs > 0 ? nodes : []) {
    const [server, port] = await openSlowLink(node.address, 22, delayMs);
    links.defer(() => void server.close());
    const options = ['HostName=127.0.0.1', `Port=${port}`, `HostKeyAlias=${node.address}`];
    detours.set(
      node,
      options.map((option) => `-o${option}`),
    );
    appendFileSync(config, `Host ${node.address}\n${options.join('\n')}\n`);
  }
  const showStatus = (node: Host): Promise<string> => {
    const [program, ...args] = node.command(statusCommand);
    return must(program, [...(detours.get(node) ?? []), ...args]);
  };
  const check = async (...targets: string[]): Promise<void> => {
    const { all, code } = await user.run('check', ...targets);
    assert.ok(code === 0 || code === 1, all);
  };
  const tools: Record<string, () => Promise<unknown>> = {
    'ssh, node by node': async () => {
      for (const node of nodes) await showStatus(node);
    },
    'ssh, all at once': () => Promise.all(nodes.map(showStatus)),
    'check with one node': () => check(nodes[0].address),
    'check with all nodes': () => check(...nodes.map(({ address }) => address)),
  };
  const rows = Object.entries(tools).map(([tool, run]) => ({ tool, run, times: [] as number[] }));
  try {
    // The first round builds the command, and does not count.
    for (let round = 0; round <= rounds; round += 1)
      for (const { run, times } of rows) {
        const startedMs = performance.now();
        await run();
        if (round > 0) times.push((performance.now() - startedMs) / 1000);
      }
  } finally {
    user.remove();
  }
  const base = median(rows[0]?.times ?? []);
  for (const { times, tool } of rows) {
    const figures = `median ${median(times).toFixed(2)} s, ${(median(times) / base).toFixed(1)} times the first`;
    console.log(`${name.padEnd(8)}${tool.padEnd(22)}${figures}   (${times.map((time) => time.toFixed(1)).join(' ')})`);
  }
  console.log(
    `${name.padEnd(8)}${statusCommand}; load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`,
  );
}

export async function benchCheck(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: 'pcs,agent,proxmox' },
      rounds: { type: 'string', default: '5' },
      delay: { type: 'string', default: '0' },
    },
  });
  const chosen = Object.entries(CLUSTERS).filter(([name]) => values.only.split(',').includes(name));
  if (chosen.length < values.only.split(',').length) throw new Error('--only takes pcs, agent and proxmox');
  if (!/^[1-9]\d?$/.test(values.rounds)) throw new Error('--rounds takes a number from 1 to 99');
  if (!/^\d{1,4}$/.test(values.delay)) throw new Error('--delay takes milliseconds');
  const why = whyNoHosts();
  if (why !== false) throw new Error(why);
  console.log('The target is at most 1.5 times the time of ssh, node by node.');
  for (const [name, open] of chosen) {
    const cluster = await open();
    await compare(name, cluster, Number(values.rounds), Number(values.delay)).finally(() => cluster.down());
  }
}

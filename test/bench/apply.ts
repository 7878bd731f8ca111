/**
 * `npm run bench -- apply`: the time from the plan to a verified Keep of a harmless edit (`totem.token`), on three systemd hosts
 * with default timeouts. Proxmox VE has HA armed and a guest on each node. `watchdog` runs watchdog-margin.ts.
 *
 * On the cluster that pcs created, `pcs cluster config update` takes turns with the app. It only sends the
 * file and reloads: it has no rollback timer, and does not check the cluster afterwards.
 *
 *   --only pcs,agent,proxmox,watchdog    --rounds 5
 */
import assert from 'node:assert/strict';
import { availableParallelism, loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { effectiveTimers, parse, setValue } from '../../agent/core/conf/index.ts';
import { until } from '../../agent/os/wait.ts';
import { AppSession } from '../apply-matrix/app-session.ts';
import { findLeftovers } from '../apply-matrix/invariant.ts';
import { LOCAL_CONF, readNodes } from '../apply-matrix/node-state.ts';
import { resetTarget } from '../apply-matrix/prepare.ts';
import { buildScenario } from '../apply-matrix/scenario.ts';
import type { Target } from '../apply-matrix/target.ts';
import { openAgentTarget } from '../hosts/agent-target.ts';
import { whyNoHosts } from '../hosts/lab/host-lab.ts';
import { PcsCluster } from '../hosts/pcs-cluster.ts';
import { toPcsTarget } from '../hosts/pcs-target.ts';
import { openProxmoxTarget } from '../hosts/proxmox-target.ts';
import { median } from './ring-measures.ts';
import { benchWatchdogMargin } from './watchdog-margin.ts';

const TARGET_S = 10;
const TIMEOUT_MS = 120_000;

/** Resolves to the seconds that the work took. */
async function measure(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (performance.now() - startedMs) / 1000;
}

async function runOnFirst({ nodes }: Target, script: string): Promise<string> {
  const { code, stderr, stdout } = await nodes[0].attempt(script);
  assert.equal(code, 0, `${script}: ${stdout}${stderr}`);
  return stdout;
}

/** A time counts only if every node runs the new value. The next round starts when nothing of this one is left. */
async function verify(target: Target, token: number): Promise<void> {
  const expected = effectiveTimers(parse(setValue(target.conf, 'totem', 'token', String(token)))).token;
  for (const node of target.nodes) {
    const { stdout } = await node.attempt('corosync-cmapctl -g runtime.config.totem.token');
    assert.ok(stdout.endsWith(`= ${expected}\n`), `${node.name} does not run token: ${expected}, but ${stdout}`);
  }
  let leftovers: string[] = [];
  const isClean = async (): Promise<boolean> => (leftovers = findLeftovers(await readNodes(target))).length === 0;
  assert.ok(await until(isClean, TIMEOUT_MS, 1000), leftovers.join('\n'));
}

async function applyWithApp(target: Target, app: AppSession, token: number): Promise<number> {
  const text = setValue(await runOnFirst(target, `cat ${LOCAL_CONF}`), 'totem', 'token', String(token));
  return measure(async () => {
    const ended = await app.waitForEnd(await app.apply(await app.plan(text), 60_000), TIMEOUT_MS);
    assert.equal(ended?.state, 'done', ended?.error ?? 'the apply did not end');
    await app.keep();
  });
}

const applyWithPcs = (target: Target, _app: AppSession, token: number): Promise<number> =>
  measure(() => runOnFirst(target, `pcs cluster config update totem token=${token}`));

const CLUSTERS = {
  pcs: {
    open: async () => toPcsTarget(await PcsCluster.up()),
    state: 'plain',
    tools: { 'Ringmaster, plan to Keep': applyWithApp, 'pcs cluster config update': applyWithPcs },
  },
  agent: { open: openAgentTarget, state: 'plain', tools: { 'Ringmaster, plan to Keep': applyWithApp } },
  proxmox: { open: openProxmoxTarget, state: 'ha-armed', tools: { 'Ringmaster, plan to Keep': applyWithApp } },
} as const;

async function benchCluster(name: keyof typeof CLUSTERS, rounds: number): Promise<void> {
  const { open, state, tools } = CLUSTERS[name];
  const target = await open();
  const app = new AppSession(target);
  try {
    await resetTarget(target, buildScenario({ change: 'comment', fault: 'none', state }, target, 100));
    await app.connect();
    const rows = Object.entries(tools).map(([tool, apply]) => ({ tool, apply, times: [] as number[] }));
    let token = 3000;
    for (let round = 0; round < rounds; round += 1) {
      for (const { apply, times } of rows) {
        token += 1;
        times.push(await apply(target, app, token));
        await verify(target, token);
      }
    }
    for (const { times, tool } of rows) {
      const each = times.map((seconds) => seconds.toFixed(1)).join(' ');
      console.log(`${name.padEnd(7)} ${tool.padEnd(26)} median ${median(times).toFixed(1)} s   (${each})`);
    }
    console.log(`${name.padEnd(7)} load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
  } finally {
    app.close();
    await target.close();
  }
}

export async function benchApply(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: 'pcs,agent,proxmox,watchdog' },
      rounds: { type: 'string', default: '5' },
    },
  });
  const names = values.only.split(',');
  const clusters = names.filter((name) => name === 'pcs' || name === 'agent' || name === 'proxmox');
  if (names.filter((name) => name !== 'watchdog').length > clusters.length)
    throw new Error('--only takes one or more of pcs, agent, proxmox and watchdog');
  if (!/^[1-9]\d?$/.test(values.rounds)) throw new Error('--rounds takes a number from 1 to 99');
  const why = whyNoHosts();
  if (why !== false) throw new Error(why);
  if (clusters.length > 0)
    console.log(`A harmless edit on three nodes. The target is ${TARGET_S} s from the plan to Keep.`);
  for (const name of clusters) await benchCluster(name, Number(values.rounds));
  if (names.includes('watchdog')) await benchWatchdogMargin(Number(values.rounds));
}

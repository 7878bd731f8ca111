/**
 * `npm run bench -- apply`: the time from the plan to a verified Keep of a harmless edit (`totem.join`), on three systemd hosts
 * with default timeouts. On the cluster that pcs created, `pcs cluster config update` takes turns with the app. It only sends the
 * file and reloads: it has no rollback timer, and does not check the cluster afterwards.
 *
 *   --only pcs,agent    --rounds 5
 */
import assert from 'node:assert/strict';
import { availableParallelism, loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { setValue } from '../../agent/conf/index.ts';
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
import { median } from './ring-measures.ts';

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
async function verify(target: Target, join: number): Promise<void> {
  for (const node of target.nodes) {
    const { stdout } = await node.attempt('corosync-cmapctl -g runtime.config.totem.join');
    assert.ok(stdout.endsWith(`= ${join}\n`), `${node.name} does not run join: ${join}, but ${stdout}`);
  }
  let leftovers: string[] = [];
  const isClean = async (): Promise<boolean> => (leftovers = findLeftovers(await readNodes(target))).length === 0;
  assert.ok(await until(isClean, TIMEOUT_MS, 1000), leftovers.join('\n'));
}

async function applyWithApp(target: Target, app: AppSession, join: number): Promise<number> {
  const text = setValue(await runOnFirst(target, `cat ${LOCAL_CONF}`), 'totem', 'join', String(join));
  return measure(async () => {
    const ended = await app.waitForEnd(await app.apply(await app.plan(text), 60_000), TIMEOUT_MS);
    assert.equal(ended?.state, 'done', ended?.error ?? 'the apply did not end');
    await app.keep();
  });
}

const applyWithPcs = (target: Target, _app: AppSession, join: number): Promise<number> =>
  measure(() => runOnFirst(target, `pcs cluster config update totem join=${join}`));

const CLUSTERS = {
  pcs: {
    open: async () => toPcsTarget(await PcsCluster.up()),
    tools: { 'Ringmaster, plan to Keep': applyWithApp, 'pcs cluster config update': applyWithPcs },
  },
  agent: { open: openAgentTarget, tools: { 'Ringmaster, plan to Keep': applyWithApp } },
} as const;

async function benchCluster(name: keyof typeof CLUSTERS, rounds: number): Promise<void> {
  const target = await CLUSTERS[name].open();
  const app = new AppSession(target);
  try {
    await resetTarget(target, buildScenario({ change: 'comment', fault: 'none', state: 'plain' }, target, 100));
    await app.connect();
    const rows = Object.entries(CLUSTERS[name].tools).map(([tool, apply]) => ({ tool, apply, times: [] as number[] }));
    let join = 50;
    for (let round = 0; round < rounds; round += 1) {
      for (const { apply, times } of rows) {
        join += 1;
        times.push(await apply(target, app, join));
        await verify(target, join);
      }
    }
    for (const { times, tool } of rows) {
      const each = times.map((seconds) => seconds.toFixed(1)).join(' ');
      console.log(`${name.padEnd(6)} ${tool.padEnd(26)} median ${median(times).toFixed(1)} s   (${each})`);
    }
    console.log(`${name.padEnd(6)} load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
  } finally {
    app.close();
    await target.close();
  }
}

export async function benchApply(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { only: { type: 'string', default: 'pcs,agent' }, rounds: { type: 'string', default: '5' } },
  });
  const names = values.only.split(',');
  const known = names.filter((name) => name === 'pcs' || name === 'agent');
  if (known.length < names.length) throw new Error('--only takes pcs, agent or both');
  if (!/^[1-9]\d?$/.test(values.rounds)) throw new Error('--rounds takes a number from 1 to 99');
  const why = whyNoHosts();
  if (why !== false) throw new Error(why);
  console.log(`A harmless edit on three nodes. The target is ${TARGET_S} s from the plan to Keep.`);
  for (const name of known) await benchCluster(name, Number(values.rounds));
}

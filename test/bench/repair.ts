/**
 * `npm run bench -- repair`: the time from the alarm to running resources on pcs, and to quorum on Proxmox VE. Every node has a typo in
 * corosync.conf and has been restarted. The peer is an administrator who has the right file at hand and types no command wrongly: it is
 * copied to all nodes at once, and the services are started. Pacemaker has its default dc-deadtime of 20 s.
 *
 *   --only pcs,proxmox    --rounds 3
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { until } from '../../agent/os/wait.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { waitFor } from '../broken-states/fault.ts';
import { appOn } from '../hosts/app-on-host.ts';
import { whyNoHosts } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import { PcsCluster } from '../hosts/pcs-cluster.ts';
import { PveCluster } from '../hosts/proxmox/pve-cluster.ts';
import { median } from './ring-measures.ts';

const CONF = '/etc/corosync/corosync.conf';

const CLUSTERS = {
  pcs: {
    async open() {
      const cluster = await PcsCluster.up();
      await cluster.nodes[0].runOnConsole('crm_attribute --name dc-deadtime --delete && sleep 2');
      return cluster;
    },
    units: 'pacemaker corosync',
    goal: 'running resources',
    isReached: 'crm_resource --locate --resource app 2> /dev/null | grep -q "running on"',
  },
  proxmox: {
    open: () => PveCluster.up(),
    units: 'corosync',
    goal: 'quorum',
    isReached: `grep -q '"quorate": 1' /etc/pve/.members`,
  },
} as const;

const runOn = (nodes: readonly Host[], script: string): Promise<string[]> =>
  Promise.all(nodes.map((host) => host.runOnConsole(script)));

/** Resolves when the operation has ended, with the seconds of its slowest steps. */
async function repair(app: HostApp): Promise<string> {
  const id = app.snapshot().clusters[0]?.id ?? '';
  const startedMs = performance.now();
  const plan = await app.api.planRepair(id, {});
  const seconds = new Map([['Plan', (performance.now() - startedMs) / 1000]]);
  const { operation } = await app.api.repair(
    id,
    {},
    { planId: plan.id, confirmed: plan.confirmations.map((item) => item.id) },
  );
  const find = () => app.snapshot().operations.find((candidate) => candidate.id === operation);
  let lastMs = performance.now();
  const hasEnded = (): boolean => {
    const title = find()?.steps.find(({ state }) => state === 'running')?.title ?? '';
    seconds.set(title, (seconds.get(title) ?? 0) + (performance.now() - lastMs) / 1000);
    lastMs = performance.now();
    return (find()?.state ?? 'running') !== 'running';
  };
  await until(hasEnded, 300_000, 100);
  assert.equal(find()?.state, 'done', find()?.error ?? '');
  const slowest = [...seconds].sort((a, b) => b[1] - a[1]).slice(0, 5);
  return slowest.map(([title, time]) => `${title}: ${time.toFixed(1)} s`).join('; ');
}

async function measure(name: keyof typeof CLUSTERS, rounds: number): Promise<void> {
  const { goal, isReached, open, units } = CLUSTERS[name];
  const cluster = await open();
  const { lab, nodes } = cluster;
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  const app = await appOn(lab, settings);
  const timeUntilGoal = async (work: () => Promise<unknown>): Promise<number> => {
    await runOn(
      nodes,
      `cp ${CONF} /root/good.conf && sed -i 's/^nodelist {/nodelist/' ${CONF} && systemctl stop ${units}`,
    );
    const hasAlarm = (): boolean =>
      app.snapshot().clusters[0]?.findings.find(({ id }) => id === 'stopped')?.nodes.length === nodes.length;
    assert.ok(await until(hasAlarm, 60_000, 100), 'the app raised no alarm');
    const startedMs = performance.now();
    const reaching = nodes[0].runOnConsole(waitFor(isReached, 180)).then(() => performance.now() - startedMs);
    const [ms] = await Promise.all([reaching, work()]);
    await runOn(nodes, waitFor(isReached, 180));
    return ms / 1000;
  };
  const times = { app: Array.of<number>(), peer: Array.of<number>() };
  try {
    for (let round = 1; round <= rounds; round++) {
      times.app.push(await timeUntilGoal(async () => console.log(`  ${await repair(app)}`)));
      times.peer.push(
        await timeUntilGoal(() => runOn(nodes, `cp /root/good.conf ${CONF} && systemctl start ${units}`)),
      );
    }
  } finally {
    app.close();
    await cluster.down();
    rmSync(settings, { recursive: true, force: true });
  }
  const describe = (values: readonly number[]): string =>
    `${median(values).toFixed(1)} s (${values.map((value) => value.toFixed(1)).join(', ')})`;
  console.log(
    `${name}, from the alarm to ${goal}: app ${describe(times.app)}, by hand ${describe(times.peer)}, load ${loadavg()[0]?.toFixed(1)}`,
  );
}

export async function benchRepair(args: readonly string[]): Promise<void> {
  const options = {
    only: { type: 'string', default: 'pcs,proxmox' },
    rounds: { type: 'string', default: '3' },
  } as const;
  const { only, rounds } = parseArgs({ args: [...args], options }).values;
  const obstacle = whyNoHosts();
  if (obstacle) return console.log(`Not measured: ${obstacle}`);
  for (const name of ['pcs', 'proxmox'] as const)
    if (only.split(',').includes(name)) await measure(name, Number(rounds));
}

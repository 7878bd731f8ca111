/**
 * `npm run bench -- failover [pcs|proxmox] [TOKEN...]`: cuts the power of a node that runs a service, once for each token timeout. Prints
 * the time of each step beside the editor's timeline, which is computed from what the app has observed on that cluster.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { configVersionOf, effectiveTimers, parse, setConfigVersion, setValue } from '../../agent/core/conf/index.ts';
import { buildTimeline, formatSpan, type StepId } from '../../agent/core/conf/watchdogs/failure-timeline.ts';
import type { FencingSetup } from '../../agent/core/conf/watchdogs/fencing-setup.ts';
import { until } from '../../agent/os/wait.ts';
import { appWith } from '../hosts/app-on-host.ts';
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import { PcsCluster } from '../hosts/pcs-cluster.ts';
import { PveCluster } from '../hosts/proxmox/pve-cluster.ts';
import { LOG_RESOURCES } from '../hosts/resource-log.ts';

const TOKENS = [3000, 10_000, 17_000];
const TIMEOUT_MS = 400_000;
const READ_CONF = 'cat /etc/corosync/corosync.conf';

interface Subject {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  /** The line of the journal that confirms the fencing. */
  readonly fenced: RegExp;
  /** Resolves to the ID of a running service, when all nodes are up and have this file. */
  prepare(conf: string): Promise<string>;
  down(): Promise<void>;
}

async function openPcs(): Promise<Subject> {
  const cluster = await PcsCluster.up();
  const { lab, nodes, power } = cluster;
  for (const host of nodes) {
    host.isPowerCutSilent = true;
    power.withoutSupply.add(host);
    await host.run(`${LOG_RESOURCES}\nsync`);
  }
  async function prepare(conf: string): Promise<string> {
    await cluster.restart(conf);
    await cluster.waitForResources();
    return 'app';
  }
  return { lab, nodes, fenced: /pacemaker-controld.*was terminated/, prepare, down: () => cluster.down() };
}

async function openProxmox(): Promise<Subject> {
  const cluster = await PveCluster.up();
  const { lab, nodes } = cluster;
  let vmid = 100;
  async function prepare(conf: string): Promise<string> {
    await Promise.all(nodes.map((host) => host.start()));
    await cluster.waitUntilWritable();
    const raised = setConfigVersion(conf, (configVersionOf(await nodes[0].runOnConsole(READ_CONF)) ?? 0) + 1);
    await nodes[0].runOnConsole(`cd /etc/pve && cat > new <<'END' && mv new corosync.conf\n${raised}\nEND`);
    const hasToken = `corosync-cmapctl -g runtime.config.totem.token | grep -q ' ${effectiveTimers(parse(conf)).token}$'`;
    for (const host of nodes) await host.runOnConsole(`timeout 60 sh -c "until ${hasToken}; do sleep 1; done"`);
    // The first guest makes HA choose its master, whose failure is a different case.
    if (vmid === 100) await cluster.addGuests([{ vmid, node: nodes[0], isHa: true }]);
    const { master_node: master } = await cluster.readManagerStatus(nodes[0]);
    vmid += 1;
    await cluster.addGuests([{ vmid, node: nodes[master === nodes[2].name ? 1 : 2], isHa: true }]);
    return String(vmid);
  }
  return { lab, nodes, fenced: /fencing: acknowledged/, prepare, down: () => cluster.down() };
}

/** The app is closed again before the power cut, so that it adds no load. */
async function observeFencing({ lab, nodes }: Subject): Promise<FencingSetup> {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-failover-'));
  const app = appWith(lab, settings);
  try {
    for (const { address, name } of nodes)
      await app.api.addHost({ name, address, port: 22, user: 'root', identityFile: lab.identityFile });
    const find = (): FencingSetup | undefined => app.snapshot().clusters[0]?.fencing;
    await until(() => find() !== undefined, TIMEOUT_MS, 250);
    return find() ?? assert.fail('the app does not know how the cluster fences');
  } finally {
    app.close();
    rmSync(settings, { recursive: true, force: true });
  }
}

/** In seconds since the power cut. */
async function measureSteps({ fenced, lab, nodes }: Subject, service: string): Promise<Record<StepId, number>> {
  const findRun = async () => (await lab.readRuns()).findLast(({ id }) => id === service);
  const before = await findRun();
  const victim = nodes.find(({ name }) => name === before?.node) ?? assert.fail(`${service} is not running`);
  const cutMs = Date.now();
  await victim.cutPower();
  assert.ok(await until(async () => (await findRun())?.node !== victim.name, TIMEOUT_MS, 500), 'no restart');
  const journals = await Promise.all(
    nodes
      .filter((host) => host !== victim)
      .map((host) => host.runOnConsole(`journalctl -o short-unix --since @${Math.floor(cutMs / 1000)}`)),
  );
  const lines = journals.flatMap((journal) => journal.split('\n'));
  const timeOf = (pattern: RegExp): number =>
    Math.min(...lines.filter((line) => pattern.test(line)).map((line) => Number.parseFloat(line))) - cutMs / 1000;
  return {
    detection: timeOf(/A processor failed/),
    membership: timeOf(/A new membership/),
    fencing: timeOf(fenced),
    restart: (((await findRun())?.startMs ?? 0) - cutMs) / 1000,
  };
}

async function benchCluster(name: string, subject: Subject, tokens: readonly number[]): Promise<void> {
  try {
    const first = await subject.nodes[0].runOnConsole(READ_CONF);
    let fencing: FencingSetup | undefined;
    for (const token of tokens) {
      const conf = setValue(first, 'totem', 'token', String(token));
      const service = await subject.prepare(conf);
      fencing ??= await observeFencing(subject);
      const facts = { running: null, dialect: 'corosync3', hasTree: false, fencing } as const;
      const measured = await measureSteps(subject, service);
      for (const { after, id } of buildTimeline(conf, facts)?.steps ?? []) {
        const errorS = measured[id] - Math.min(Math.max(measured[id], after?.earliestS ?? 0), after?.latestS ?? 0);
        const figures = `${measured[id].toFixed(1)} s, predicted ${formatSpan(after)}, outside by ${errorS.toFixed(1)} s`;
        console.log(`${name} token ${token} ${id.padEnd(10)} ${figures}`);
      }
    }
    console.log(`${name} load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
  } finally {
    await subject.down();
  }
}

export async function benchFailover([wanted, ...tokens]: readonly string[]): Promise<void> {
  for (const [name, open] of Object.entries({ pcs: openPcs, proxmox: openProxmox }))
    if ((wanted ?? name) === name)
      await benchCluster(name, await open(), tokens.length > 0 ? tokens.map(Number) : TOKENS);
}

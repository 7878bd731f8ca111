/**
 * `npm run bench -- watching`: what an idle app costs a node, and how soon it shows a change of the membership.
 * The app logs in as a user with sudo rights. The peer is the same node without the app, in alternating spans, and for the delay
 * Corosync's own log. Proxmox VE has HA armed and a guest on each node.
 *
 *   --only pcs,proxmox,agent-bundled,agent-corosync    --seconds 120    --rounds 2    --pages (the pages Guests and High availability are open)
 *   --alone (with pcs and proxmox: Corosync is stopped on the other nodes, so the app also watches for a forced quorum)
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { until } from '../../agent/os/wait.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { HostApp } from '../../electron/host/app.ts';
import { resetTarget } from '../apply-matrix/prepare.ts';
import { buildScenario } from '../apply-matrix/scenario.ts';
import type { Target, TargetNode } from '../apply-matrix/target.ts';
import { COROSYNC_PACKAGES, installOnHosts } from '../hosts/agent-target.ts';
import { whyNoHosts, HostLab } from '../hosts/lab/host-lab.ts';
import { mapNodes, toTargetNode } from '../hosts/matrix-hosts.ts';
import { PcsCluster } from '../hosts/pcs-cluster.ts';
import { toPcsTarget } from '../hosts/pcs-target.ts';
import { openProxmoxTarget } from '../hosts/proxmox-target.ts';
import { median } from './ring-measures.ts';

type Cluster = Pick<Target, 'close' | 'knownHostsFile' | 'nodes' | 'startScript'>;

async function prepare(target: Target, state: 'ha-armed' | 'plain'): Promise<Cluster> {
  try {
    await resetTarget(target, buildScenario({ change: 'comment', fault: 'none', state }, target, 100));
    return target;
  } catch (error) {
    await target.close();
    throw error;
  }
}

async function openAgents(engine: 'bundled' | 'corosync'): Promise<Cluster> {
  const lab = await HostLab.up(3, engine === 'corosync' ? COROSYNC_PACKAGES : []);
  try {
    const [first, second, third] = lab.hosts;
    assert.ok(first && second && third);
    await installOnHosts(lab, lab.hosts, engine === 'corosync');
    await first.run(`pvecm create lab --engine ${engine}`);
    for (const host of [second, third]) {
      await lab.allowLogin(host, first);
      await host.run(`pvecm add ${first.address}`);
    }
    const nodes = mapNodes([first, second, third], (host) => toTargetNode(lab, host));
    return {
      nodes,
      knownHostsFile: lab.knownHostsFile,
      startScript: 'systemctl start corosync',
      close: () => lab.down(),
    };
  } catch (error) {
    await lab.down();
    throw error;
  }
}

const CLUSTERS = {
  pcs: async () => prepare(await toPcsTarget(await PcsCluster.up()), 'plain'),
  // HA would reset a node that is alone.
  proxmox: async (isAlone: boolean) => prepare(await openProxmoxTarget(), isAlone ? 'plain' : 'ha-armed'),
  'agent-bundled': () => openAgents('bundled'),
  'agent-corosync': () => openAgents('corosync'),
} as const;

const USER = 'observer';
/** The first health check runs in this time. */
const SETTLE_MS = 30_000;

async function run(node: TargetNode, script: string): Promise<string> {
  const { code, stderr, stdout } = await node.attempt(script);
  assert.equal(code, 0, `${script}: ${stdout}${stderr}`);
  return stdout;
}

const addUser = (node: TargetNode): Promise<string> =>
  run(
    node,
    `set -e
useradd -m -p '*' ${USER} && mkdir ~${USER}/.ssh
printf %s ${quote(readFileSync(`${node.login.identityFile}.pub`, 'utf8'))} > ~${USER}/.ssh/authorized_keys
echo '${USER} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/${USER}`,
  );

async function withApp<T>({ knownHostsFile, nodes }: Cluster, work: (app: HostApp) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  const app = new HostApp({
    settingsDirectory: folder,
    knownHostsFile,
    bundleDirectory: folder,
    lab: null,
    shell: 'browser',
  });
  try {
    for (const { login } of nodes) await app.api.addHost({ ...login, user: USER });
    const isSeen = (): boolean => app.snapshot().hosts.every(({ clusterId }) => clusterId !== null);
    assert.ok(await until(isSeen, 90_000, 100), JSON.stringify(app.snapshot().hosts));
    return await work(app);
  } finally {
    app.close();
    rmSync(folder, { recursive: true });
  }
}

/** The processor time of all processes of the node and of their ended children, in ticks of 10 ms (proc_pid_stat(5)). */
const COUNTERS = `cat /proc/[0-9]*/stat 2>/dev/null | sed 's/.*) //' | awk '{ sum += $12 + $13 + $14 + $15 } END { print sum }'
cat /proc/sys/kernel/ns_last_pid
journalctl -q --no-pager -o cat | wc -l`;

interface Cost {
  readonly percent: number;
  readonly processes: number;
  readonly lines: number;
}

/** One login spans the whole measurement, so that it adds nothing to the journal meanwhile. */
async function measureCost(node: TargetNode, seconds: number): Promise<Cost> {
  const numbers = (await run(node, `sleep 2\n${COUNTERS}\nsleep ${seconds}\n${COUNTERS}`)).split('\n').map(Number);
  const [ticks = 0, processes = 0, lines = 0] = [0, 1, 2].map((at) => (numbers[at + 3] ?? 0) - (numbers[at] ?? 0));
  return { percent: ticks / seconds, processes: processes / seconds, lines };
}

/** Asks as often as the open pages Guests and High availability do. Returns a function that stops it. */
function openPages(app: HostApp, name: keyof typeof CLUSTERS): () => void {
  const id = app.snapshot().clusters[0]?.id ?? '';
  const askHa = (): void => void app.api.haState(id).catch(console.error);
  const timers =
    name === 'pcs'
      ? [setInterval(askHa, 4000)]
      : [setInterval(() => void app.api.guests(id).catch(console.error), 10_000), setInterval(askHa, 15_000)];
  return () => timers.forEach(clearInterval);
}

/** Resolves to the milliseconds from Corosync's log line on the first node to the app's snapshot. */
async function measureDelay(
  app: HostApp,
  { nodes: [first, , last] }: Cluster,
  script: string,
  state: string,
): Promise<number> {
  assert.ok(last);
  const hasChanged = (): boolean =>
    app.snapshot().clusters[0]?.members.find(({ name }) => name === last.name)?.state === state;
  const changing = run(last, script);
  assert.ok(await until(hasChanged, 120_000, 10), `the app does not show ${last.name} as ${state}`);
  const shownMs = Date.now();
  await changing;
  const logged = await run(first, "journalctl -q -o short-unix -u corosync | grep 'QUORUM.* Members\\[' | tail -n 1");
  return shownMs - Number.parseFloat(logged) * 1000;
}

async function benchCluster(
  name: keyof typeof CLUSTERS,
  seconds: number,
  rounds: number,
  hasPages: boolean,
  isAlone: boolean,
): Promise<void> {
  const target = await CLUSTERS[name](isAlone);
  // The pages ask the first node.
  const node = target.nodes[hasPages ? 0 : 1];
  const print = (text: string): void => console.log(`${name.padEnd(16)}${text}`);
  try {
    await Promise.all(target.nodes.map(addUser));
    for (const other of isAlone ? target.nodes.filter((own) => own !== node) : [])
      await run(other, `systemctl stop ${name === 'pcs' ? 'pacemaker' : ''} corosync`);
    const watched: Cost[] = [];
    const unwatched: Cost[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const measure = async (app: HostApp): Promise<Cost> => {
        const closePages = hasPages ? openPages(app, name) : undefined;
        await sleep(SETTLE_MS);
        return measureCost(node, seconds).finally(closePages);
      };
      watched.push(await withApp(target, measure));
      // systemd ends the manager of a user 10 s after the last session.
      await sleep(15_000);
      const left = (await node.attempt(`pgrep -a -u ${USER}; pgrep -a 'corosync-quorum|^sudo$'`)).stdout.trim();
      print(`processes left after the app has closed: ${left || 'none'}`);
      unwatched.push(await measureCost(node, seconds));
    }
    const units = { percent: '% of a core', processes: 'processes a second', lines: `journal lines in ${seconds} s` };
    for (const [key, unit] of Object.entries(units)) {
      const [own = 0, without = 0] = [watched, unwatched].map((costs) =>
        median(costs.map((cost) => cost[key as keyof Cost])),
      );
      print(`${(own - without).toFixed(2)} ${unit} (${own.toFixed(2)} with the app, ${without.toFixed(2)} without)`);
    }
    // The bundled engine has no log line to compare with.
    if (name === 'agent-bundled' || isAlone) return;
    const delays = await withApp(target, async (app) => {
      const times: number[] = [];
      for (let round = 0; round < rounds; round += 1) {
        await sleep(10_000);
        times.push(await measureDelay(app, target, 'systemctl stop corosync', 'absent'));
        await sleep(3000);
        times.push(await measureDelay(app, target, target.startScript, 'member'));
      }
      return times;
    });
    print(
      `${median(delays).toFixed(0)} ms until a change of the membership shows (${delays.map(Math.round).join(' ')})`,
    );
    print(`load average ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} cores`);
  } finally {
    await target.close();
  }
}

export async function benchWatching(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: Object.keys(CLUSTERS).join() },
      seconds: { type: 'string', default: '120' },
      rounds: { type: 'string', default: '2' },
      pages: { type: 'boolean', default: false },
      alone: { type: 'boolean', default: false },
    },
  });
  const names = values.only.split(',');
  const clusters = names.filter((name): name is keyof typeof CLUSTERS => Object.hasOwn(CLUSTERS, name));
  if (clusters.length < names.length) throw new Error(`--only takes some of ${Object.keys(CLUSTERS).join(', ')}`);
  if (!/^[1-9]\d?$/.test(values.rounds)) throw new Error('--rounds takes a number from 1 to 99');
  if (!/^[1-9]\d{1,2}$/.test(values.seconds)) throw new Error('--seconds takes a number from 10 to 999');
  const why = whyNoHosts();
  if (why !== false) throw new Error(why);
  console.log('The limits are 1 % of a core, 5 processes a second, 10 journal lines an hour, and 1000 ms.');
  for (const name of clusters)
    await benchCluster(name, Number(values.seconds), Number(values.rounds), values.pages, values.alone);
}

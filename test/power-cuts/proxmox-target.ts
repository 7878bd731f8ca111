/** The cuts on Proxmox VE. Each gets a new cluster, which boots as fast as a used one would restart. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import { waitFor, writeFile } from '../broken-states/fault.ts';
import type { Host } from '../hosts/lab/host.ts';
import { choosePrograms } from '../hosts/proxmox/programs.ts';
import { PveCluster } from '../hosts/proxmox/pve-cluster.ts';
import { TWO_DRAINED, type Choices, type Cut } from './cuts.ts';
import { findOpenRun } from './judge.ts';
import { FLAWS, FLAWS_OF_REAL_PROGRAMS, SOUND_GUESTS, type Guest } from './proxmox-guests.ts';
import { shutDown } from './run-cut.ts';
import { assignRoles, OFF_ON_PURPOSE, type Roles, type Scene, type Target, type ToolReading } from './target.ts';

/** HA fences a node after 60 s, and a watchdog resets one after 70 s. Until then, nothing can be said to stay as it is. */
const FIRST_ACTION_MS = 100_000;
const QUIET_MS = 30_000;
const REST_MS = 480_000;

const ALL_FLAWS = { ...FLAWS, ...(choosePrograms(9).hasRealManager && FLAWS_OF_REAL_PROGRAMS) };

async function drain(cluster: PveCluster, ...hosts: Host[]): Promise<void> {
  for (const { name } of hosts)
    await cluster.nodes[0].runOnConsole(`ha-manager crm-command node-maintenance enable ${name} &&
${waitFor(`grep -q '"${name}":"maintenance"' /etc/pve/ha/manager_status`, 120)}`);
  const isDrained = async (): Promise<boolean> => {
    const { service_status: services } = await cluster.readManagerStatus(cluster.nodes[0]);
    return Object.values(services ?? {}).every(({ node }) => hosts.every(({ name }) => name !== node));
  };
  assert.ok(await until(isDrained, 240_000, 1000), 'the nodes were not drained');
  await cluster.waitForHa();
}

const runOnOthers = ({ other, third }: Roles, script: string): Promise<unknown> =>
  Promise.all([other, third].map((host) => host.runOnConsole(script)));

type Degrade = (roles: Roles, cluster: PveCluster) => Promise<unknown>;

/** These precede the guests, so that HA need not wait for the locks of a node or a service that is gone. */
const EARLY_STATES: Readonly<Record<string, Degrade>> = {
  'node-down': ({ other }) => other.cutPower(),
  [OFF_ON_PURPOSE]: ({ other }) => shutDown(other),
  'no-other-crm': (roles) => runOnOthers(roles, 'systemctl stop pve-ha-crm'),
  'one-lrm-stopped': ({ other }) => other.runOnConsole('systemctl stop pve-ha-lrm'),
};

const LATE_STATES: Readonly<Record<string, Degrade>> = {
  'one-in-maintenance': ({ other }, cluster) => drain(cluster, other),
  'others-in-maintenance': ({ other, third }, cluster) => drain(cluster, other, third),
  [TWO_DRAINED]: ({ other, victim }, cluster) => drain(cluster, other, victim),
  disarmed: ({ third }) =>
    third.runOnConsole(`ha-manager crm-command disarm-ha freeze &&
${waitFor(`grep -q '"disarmed"' /etc/pve/ha/manager_status`, 120)}`),
  'policy-migrate': ({ third }) => third.runOnConsole(`echo 'ha: shutdown_policy=migrate' >> /etc/pve/datacenter.cfg`),
  'pvestatd-hung': (roles) => runOnOthers(roles, 'systemctl kill --signal=STOP pvestatd'),
};

export const PROXMOX_CHOICES: Choices = {
  degradedStates: Object.keys({ ...EARLY_STATES, ...LATE_STATES }),
  flaws: Object.keys(ALL_FLAWS),
};

async function startGuests(cluster: PveCluster, roles: Roles, guests: readonly Guest[]): Promise<void> {
  const { victim } = roles;
  const online = cluster.nodes.filter(({ isOn }) => isOn);
  const run = (host: Host, lines: readonly (string | undefined)[]): Promise<string> =>
    host.runOnConsole(['set -e', ...lines].join('\n'));
  const common = guests.map(({ onAll }) => onAll);
  await Promise.all(online.map((host) => run(host, common)));
  await cluster.waitUntilWritable(online);
  const storages = [
    'dir: local\n\tpath /var/lib/vz\n\tcontent iso,vztmpl,backup',
    ...guests.flatMap(({ storage }) => storage ?? []),
  ];
  await run(victim, [
    ...guests.map(({ onVictim }) => onVictim),
    writeFile('/etc/pve/storage.cfg', `${storages.join('\n\n')}\n`),
    ...guests.map(({ line, node = 'victim', vmid }) =>
      writeFile(
        `/etc/pve/nodes/${roles[node].name}/qemu-server/${vmid}.conf`,
        `memory: 64\nname: guest${vmid}\n${line === undefined ? '' : `${line}\n`}`,
      ),
    ),
    'mkdir -p /etc/pve/ha',
    writeFile(
      '/etc/pve/ha/resources.cfg',
      guests.map(({ vmid }) => `vm: ${vmid}\n\tmax_restart 0\n\tstate started\n\n`).join(''),
    ),
  ]);
  await cluster.waitForHa();
  await run(
    victim,
    guests.map(({ afterStart }) => afterStart),
  );
}

/** Deletes the HA locks of nodes that are off. They would only expire two minutes later. */
async function expireLocks(cluster: PveCluster, reader: Host, lost: readonly Host[]): Promise<void> {
  const { master_node: master } = await cluster.readManagerStatus(reader);
  const locks = lost.flatMap(({ name }) => [`ha_agent_${name}_lock`, ...(name === master ? ['ha_manager_lock'] : [])]);
  await reader.attemptOnConsole(`cd /etc/pve/priv/lock && timeout 20 rmdir ${locks.join(' ')}`);
}

async function waitForRest(cluster: PveCluster, reader: Host, lost: readonly Host[]): Promise<ToolReading> {
  const startedMs = Date.now();
  const online = cluster.nodes.flatMap(({ isOn, name }) => (isOn ? name : []));
  const readVotes = async (): Promise<string> => (await reader.attemptOnConsole('corosync-quorumtool -s')).stdout;
  const hasNoticed = async (): Promise<boolean> =>
    /^Nodes: +(\d+)/m.exec(await readVotes())?.[1] === `${online.length}`;
  assert.ok(await until(hasNoticed, 60_000, 1000), 'Corosync has not noticed the loss');
  const votes = await readVotes();
  if (!/^Quorate: +Yes/m.test(votes)) {
    await until(() => cluster.resets.length > 0, FIRST_ACTION_MS, 500);
    await cluster.waitForBoots();
    return { isQuorate: false, places: null, text: votes };
  }
  await expireLocks(cluster, reader, lost);
  let places = new Map<string, string>();
  let last = { states: '', sinceMs: startedMs };
  const isAtRest = async (): Promise<boolean> => {
    const services = Object.entries((await cluster.readManagerStatus(reader)).service_status ?? {});
    const runs = await cluster.lab.readRuns();
    const states = services.map(([sid, { node, state }]) => `${sid} ${state} ${node}`).join();
    if (states !== last.states) last = { states, sinceMs: Date.now() };
    const running = services.filter(
      ([, { node, running: isRunning, state }]) =>
        online.includes(node) && (state === 'freeze' || (state === 'started' && isRunning === 1)),
    );
    places = new Map(running.map(([sid, { node }]) => [sid, node]));
    const open = services.filter(
      ([sid, { node, state }]) =>
        state !== 'error' && !(places.has(sid) && findOpenRun(runs, sid.slice('vm:'.length))?.node === node),
    );
    if (open.length === 0) return services.length > 0;
    const isTrying = open.some(([, { node }]) => online.includes(node));
    const quietMs = Date.now() - last.sinceMs;
    return Date.now() - startedMs > FIRST_ACTION_MS && quietMs > (isTrying ? 4 : 1) * QUIET_MS;
  };
  const hasRested = await until(isAtRest, REST_MS, 1000);
  const { stdout: text } = await reader.attemptOnConsole('timeout 30 ha-manager status');
  assert.ok(hasRested, `HA has not come to rest:\n${text}`);
  // A frozen guest may run or not, and HA does not say which.
  return { isQuorate: true, places: last.states.includes(' freeze ') ? null : places, text };
}

async function build(cluster: PveCluster, cut: Cut): Promise<Scene> {
  const roles = assignRoles(cluster.nodes, cut);
  // A guest that cannot leave the victim would keep it from being drained.
  const flaws = cut.state === TWO_DRAINED || cut.state === 'policy-migrate' ? [] : cut.flaws;
  const guests = [...SOUND_GUESTS, ...flaws.flatMap((flaw) => ALL_FLAWS[flaw]?.(roles) ?? [])];
  await EARLY_STATES[cut.state]?.(roles, cluster);
  await startGuests(cluster, roles, guests);
  await LATE_STATES[cut.state]?.(roles, cluster);
  return {
    lab: cluster.lab,
    roles,
    workloads: guests.map(({ vmid }) => ({ name: `vm:${vmid}`, logId: `${vmid}` })),
    listResets: () => cluster.resets.map(({ node }) => node),
    waitForRest: (lost) => waitForRest(cluster, roles.third, lost),
  };
}

export function createProxmoxTarget(): Target {
  let cluster: PveCluster | null = null;
  async function close(): Promise<void> {
    const used = cluster;
    cluster = null;
    await used?.down();
  }
  return {
    async build(cut, log) {
      await close();
      cluster = await PveCluster.up({ hasShortHaRounds: true });
      log('the cluster has booted');
      return build(cluster, cut);
    },
    close,
  };
}

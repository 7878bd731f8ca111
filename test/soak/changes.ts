/**
 * Every change of a cluster, as a person makes it on the full cluster. A refusal is right when it names a way out, so these take the
 * way out that it names, and the change must then succeed.
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { agentDirectory } from '../../build/agent-bundle.ts';
import { setValue } from '../../agent/core/conf/index.ts';
import { readManifest } from '../../electron/host/agent/bootstrap.ts';
import type { Chance } from '../../electron/simulator/chance.ts';
import { otherAgent } from '../node/installation/broken-agent.ts';
import { FENCE } from '../node/fenced-nodes.ts';
import { installAgent } from '../node/install-agent.ts';
import { until } from '../node/lab-nodes.ts';
import { HA_VM, HOME, HOSTS, NETWORKS, QDEVICE, type FullCluster } from './full-cluster.ts';

interface Turn {
  readonly cluster: FullCluster;
  /** The member on which the person types. */
  readonly at: string;
  /** The host that the change is about. */
  readonly subject: string;
  readonly chance: Chance;
}

interface Change {
  /** The hosts that it can be about; any member unless given. */
  subjects?(cluster: FullCluster): string[];
  /** Gives the cluster what the change needs, while link 0 is up. */
  prepare?(cluster: FullCluster, chance: Chance): Promise<void>;
  /** Runs before the state of the guests is noted. */
  begin?(turn: Turn): Promise<void>;
  make(turn: Turn): Promise<void>;
  /** Pacemaker stops on the node that runs the guest of HA. */
  readonly mayMigrate?: true;
}

const pick = <T>(all: readonly T[], chance: Chance): T =>
  all[chance.below(all.length)] ?? assert.fail('nothing to pick');
const hasQDevice = (cluster: FullCluster): boolean =>
  cluster.run(HOME, 'cat /etc/pve/corosync.conf').includes(cluster.addressOf(QDEVICE, NETWORKS[0]));
const setUpQDevice = (cluster: FullCluster, at: string): Promise<string> =>
  cluster.must(at, `pvecm qdevice setup ${cluster.addressOf(QDEVICE, NETWORKS[0])}`);

/** Runs the command. After each refusal it takes the way out, and tries again. At the end it undoes those ways. */
async function withWaysOut({ at, cluster }: Turn, command: string, host = at): Promise<void> {
  const undo: (() => Promise<unknown>)[] = [];
  const taken = new Set<RegExp>();
  const ways: readonly (readonly [RegExp, (said: string) => Promise<unknown>])[] = [
    [
      /"pvecm ha remove"/,
      () => {
        undo.push(() => cluster.must(at, `pvecm ha add ${HA_VM} ${fencingOf(cluster)}`));
        return cluster.must(at, `pvecm ha remove ${HA_VM}`);
      },
    ],
    [
      /"pvecm qdevice remove"/,
      () => {
        undo.unshift(async () => cluster.members().length % 2 === 0 && setUpQDevice(cluster, at));
        return cluster.must(at, 'pvecm qdevice remove');
      },
    ],
    [
      /"pvecm ha pause"/,
      (said) => {
        const needsDevice = said.includes('needs a fence device of its own');
        undo.push(async () => {
          if (needsDevice) await cluster.must(at, `pvecm ha add ${fencingOf(cluster)}`);
          await cluster.must(at, 'pvecm ha resume');
        });
        return cluster.must(at, 'pvecm ha pause');
      },
    ],
    // The network test of a join and the proof of new addresses need every link.
    [/link 0/i, () => (cluster.isLink0Down ? cluster.setLink0(false) : assert.fail('link 0 is up'))],
  ];
  for (let waits = 0; ;) {
    const { code, err, out } = await cluster.attempt(host, command);
    if (code === 0) break;
    // The way out is not always in the last line: "pvecm add" prints its own error after the member's refusal.
    const said = /^pvecm: [^]*/m.exec(err)?.[0] ?? '';
    if (/Wait for/.test(said) && (waits += 1) <= 10) await sleep(3_000);
    else {
      const [sign, take] =
        ways.find(([one]) => !taken.has(one) && one.test(said)) ?? assert.fail(`${command}: ${out}${err}`);
      taken.add(sign);
      await take(said);
    }
  }
  for (const step of undo.reverse()) await step();
}

/** The lab's device knows each machine by the name of its host. */
const fencingOf = (cluster: FullCluster): string =>
  [
    FENCE,
    ...cluster
      .members()
      .flatMap((host) => (cluster.nameOf(host) === host ? [] : `${cluster.nameOf(host)}:plug=${host}`)),
  ].join(' ');

async function joinHost(turn: Turn): Promise<void> {
  const { at, cluster, subject } = turn;
  const network = cluster.links().get(1) ?? NETWORKS[0];
  const own = cluster.labStatus.nodes.find(({ name }) => name === subject)?.address ?? '';
  await withWaysOut(turn, `pvecm add ${cluster.addressOf(at, network)} --link0 ${own}`, subject);
  if (!hasQDevice(cluster)) await withWaysOut(turn, `pvecm qdevice setup ${cluster.addressOf(QDEVICE, NETWORKS[0])}`);
}

const outsiders = (cluster: FullCluster): string[] => HOSTS.filter((host) => !cluster.members().includes(host));
const leavers = (cluster: FullCluster): string[] => cluster.members().filter((host) => host !== HOME);

async function ensureMembers(cluster: FullCluster, chance: Chance, wanted: 3 | 4): Promise<void> {
  if (cluster.members().length === wanted) return;
  const turn = {
    cluster,
    chance,
    at: HOME,
    subject: pick(wanted === 4 ? outsiders(cluster) : leavers(cluster), chance),
  };
  await (wanted === 4 ? joinHost(turn) : removeLive(turn));
  await cluster.settle();
}

/** A removal ends with a new key, which the next change would have to wait for. */
const untilAlone = (cluster: FullCluster, host: string): Promise<unknown> =>
  until(`${host} as a host of its own`, 90_000, () => {
    const script =
      'test ! -e /etc/corosync/corosync.conf && touch /etc/pve/own && rm /etc/pve/own && ! pidof pacemakerd';
    return cluster.on(host, script).code === 0;
  });

async function removeLive(turn: Turn): Promise<void> {
  const { at, cluster, subject } = turn;
  const command = at === subject ? 'pvecm leave --yes' : `pvecm delnode ${cluster.nameOf(subject)} --yes`;
  await withWaysOut(turn, command);
  await untilAlone(cluster, subject);
}

const freeNetwork = (cluster: FullCluster): string =>
  NETWORKS.find((network) => ![...cluster.links().values()].includes(network)) ?? assert.fail('no network is free');

async function ensureLinks(cluster: FullCluster, wanted: 2 | 3): Promise<void> {
  if (cluster.links().size === wanted) return;
  await cluster.must(
    HOME,
    wanted === 3 ? `pvecm link add 2 ${cluster.addressesIn(freeNetwork(cluster))}` : 'pvecm link remove 2',
  );
  await cluster.settle();
}

/** Applies the file with another value, and confirms it. */
async function apply(turn: Turn, key: string, values: readonly [string, string]): Promise<void> {
  const { at, cluster } = turn;
  const present = cluster.run(at, 'cat /etc/pve/corosync.conf');
  const value = present.includes(`${key}: ${values[0]}\n`) ? values[1] : values[0];
  const text = Buffer.from(setValue(present, 'totem', key, value)).toString('base64');
  cluster.run(at, `echo ${text} | base64 -d > /root/next.conf`);
  await withWaysOut(turn, 'pvecm conf apply /root/next.conf --yes');
}

let other: string | null = null;

const CHANGES = {
  join: { prepare: (cluster, chance) => ensureMembers(cluster, chance, 3), subjects: outsiders, make: joinHost },
  'remove-live': {
    prepare: (cluster, chance) => ensureMembers(cluster, chance, 4),
    subjects: leavers,
    begin: ({ cluster, subject }) => cluster.moveHaGuestTo(subject),
    make: removeLive,
    mayMigrate: true,
  },
  'remove-dead': {
    prepare: (cluster, chance) => ensureMembers(cluster, chance, 4),
    subjects: leavers,
    begin: ({ cluster, subject }) => cluster.expectFailover(subject),
    make: async (turn) => {
      const { at, cluster, subject } = turn;
      await withWaysOut({ ...turn, at: at === subject ? HOME : at }, `pvecm delnode ${cluster.nameOf(subject)} --yes`);
      cluster.good('start', subject);
      const knows = (): boolean => /removed/.test(JSON.stringify(cluster.on(subject, 'pvecm status')));
      await until(`${subject} learns of its removal`, 90_000, knows);
      await cluster.must(subject, 'pvecm leave --yes');
      await untilAlone(cluster, subject);
      // Its old tree still gives it the guest that HA has recovered on another node, with the same disk.
      assert.match(cluster.on(subject, `qm start ${HA_VM}`).err, /disabled/);
      cluster.run(subject, `rm /etc/pve/qemu-server/${HA_VM}.conf`);
    },
  },
  'rename-node': {
    begin: ({ cluster, subject }) => cluster.moveHaGuestTo(subject),
    make: (turn) => {
      const from = turn.cluster.nameOf(turn.subject);
      return withWaysOut(turn, `pvecm rename-node ${from} ${from === turn.subject ? `${from}-new` : turn.subject}`);
    },
  },
  'rename-cluster': {
    make: (turn) =>
      withWaysOut(turn, `pvecm rename-cluster ${turn.cluster.ring().clusterName === 'other' ? 'first' : 'other'}`),
  },
  readdress: {
    make: (turn) =>
      withWaysOut(turn, `pvecm readdress --link 1 ${turn.cluster.addressesIn(freeNetwork(turn.cluster))}`),
    prepare: (cluster) => ensureLinks(cluster, 2),
  },
  'add-link': {
    prepare: (cluster) => ensureLinks(cluster, 2),
    make: (turn) => withWaysOut(turn, `pvecm link add 2 ${turn.cluster.addressesIn(freeNetwork(turn.cluster))}`),
  },
  'remove-link': {
    prepare: (cluster) => ensureLinks(cluster, 3),
    make: (turn) => withWaysOut(turn, 'pvecm link remove 2'),
  },
  'new-key': { make: (turn) => withWaysOut(turn, 'pvecm rekey') },
  // The way back is "pvecm ha add", which needs Corosync.
  'other-engine': { make: (turn) => withWaysOut(turn, 'pvecm move-engine bundled') },
  apply: { make: (turn) => apply(turn, 'token', ['4000', '3500']) },
  'apply-with-restart': { make: (turn) => apply(turn, 'netmtu', ['1400', '1450']) },
  // A lab has no systemd for the trial, so the way out is a printed file.
  bridge: {
    make: async ({ at, cluster }) => {
      const { code, out } = await cluster.attempt(at, 'pvecm bridge vmbr0 --card eth1');
      assert.equal(code, 1, out);
      assert.match(out, /was not changed: .*create the files manually/);
    },
  },
  upgrade: {
    // A lab has no systemd, so Pacemaker restarts with the agent.
    mayMigrate: true,
    make: async (turn) => {
      const { at, cluster } = turn;
      other ??= otherAgent(agentDirectory, mkdtempSync(join(cluster.directory, 'agent-')));
      const version = (host: string): string => cluster.run(host, 'readlink /var/lib/ringmaster/current');
      const present = cluster.run(at, 'pvecm --version').includes(await versionOfPresent());
      for (const host of [at, ...outsiders(cluster)])
        await installAgent(cluster.labStatus, host, present ? other : agentDirectory);
      await withWaysOut(turn, 'pvecm upgrade');
      assert.equal(new Set(cluster.members().map((host) => version(host).split('/').at(-1))).size, 1);
    },
  },
} as const satisfies Readonly<Record<string, Change>>;

const versionOfPresent = async (): Promise<string> => (await readManifest(agentDirectory)).version;

export type ChangeName = keyof typeof CHANGES;
export const CHANGE_NAMES = Object.keys(CHANGES) as ChangeName[];

/** Makes one change, checks that it has harmed nothing, and then kills the node that it was about. */
export async function makeChange(
  cluster: FullCluster,
  name: ChangeName,
  isLink0Down: boolean,
  chance: Chance,
): Promise<void> {
  const change: Change = CHANGES[name];
  await cluster.setLink0(false);
  await change.prepare?.(cluster, chance);
  await cluster.setLink0(isLink0Down);
  const subject = pick(change.subjects?.(cluster) ?? cluster.members(), chance);
  const turn = { cluster, chance, subject, at: pick(cluster.members(), chance) };
  const warnings = cluster.warnings().map(({ id }) => id);
  await change.begin?.(turn);
  const before = { ...cluster.guests(), warnings };
  const resets = cluster.resets();
  await change.make(turn);
  const isMember = cluster.members().includes(subject);
  await cluster.expectUnharmed(before, change.mayMigrate === true);
  assert.deepEqual(cluster.resets(), resets, 'the change has fenced no node');
  const changedMs = Date.now();
  const victim = isMember ? subject : pick(cluster.members(), chance);
  await cluster.expectFailover(victim);
  await cluster.boot(victim);
  await cluster.expectData();
  await cluster.expectBackup(changedMs);
}

/** Shuts a member down in order, and boots it. HA has migrated its guest before, and nobody is fenced. */
export async function restartNode(cluster: FullCluster, chance: Chance): Promise<void> {
  const host = pick(cluster.members(), chance);
  const resets = cluster.resets();
  const { pulses } = cluster.guests();
  await cluster.must(host, 'kill -TERM $(cat /run/ringmaster/supervisor.pid)');
  await until(
    'the end of its agent',
    240_000,
    () => cluster.on(host, 'test -e /run/ringmaster/supervisor.sock').code !== 0,
  );
  cluster.good('kill', host);
  await cluster.boot(host);
  assert.deepEqual(cluster.resets(), resets, 'an orderly restart fences no node');
  assert.equal(cluster.sharedPulse(HA_VM)?.boots, pulses[HA_VM]?.boots, 'the guest of HA has not restarted');
  await cluster.expectData();
}

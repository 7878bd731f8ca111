/** Tests the plan and the course of an agent upgrade, with simulated nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planUpgrade, type UpgradeFacts, type UpgradePlan } from '../../../agent/core/agent-upgrade/plan.ts';
import { runUpgrade, type UpgradePorts } from '../../../agent/core/agent-upgrade/run.ts';
import { findVersionGap, isUpgrade } from '../../../agent/core/agent-version.ts';
import { Operations } from '../../../electron/host/operations.ts';

const NEW = '0.6.0-a';
const LAST = '0.5.0-a';
const OLD = '0.4.0-a';

/** The nodes are named a, b, c. A null version is a node that is down. */
class Cluster {
  readonly log: string[] = [];
  readonly versions: Map<string, string | null>;
  /** These do not serve with the new version. */
  broken: readonly string[] = [];
  /** The value of maintenance-mode; null without Pacemaker. */
  maintenance: string | null = null;
  /** Called before each action, and may throw. */
  before = (_action: string): void => undefined;
  readonly abort = new AbortController();
  #nowMs = 0;

  constructor(...versions: readonly (string | null)[]) {
    this.versions = new Map(versions.map((version, index) => ['abcde'.charAt(index), version]));
  }

  facts(): UpgradeFacts {
    const all = [...this.versions].map(([name, version], index) => ({ nodeId: index + 1, name, version }));
    const online = all.filter(({ version }) => version !== null);
    const members = all.map((node) => ({ ...node, votes: 1, state: node.version === null ? 'absent' : 'member' }));
    const needed = Math.floor(all.length / 2) + 1;
    const quorate = online.length >= needed;
    const quorum = { quorate, expectedVotes: all.length, totalVotes: online.length, quorum: needed, flags: [] };
    return {
      version: NEW,
      nodes: online.map((node) => ({ ...node, isServing: quorate })),
      offline: all.flatMap(({ name, version }) => (version === null ? name : [])),
      status: quorate ? ({ engine: 'totem', members, quorum } as unknown as UpgradeFacts['status']) : null,
    };
  }

  plan(): UpgradePlan {
    const plan = planUpgrade(this.facts());
    return plan.ok ? plan.value : assert.fail(plan.error);
  }

  run(): Promise<string[]> {
    const isAway = (name: string): boolean => this.broken.includes(name) && this.versions.get(name) === NEW;
    const note = (action: string): void => {
      this.before(action);
      this.log.push(action);
    };
    const ports: UpgradePorts = {
      clock: { monotonic: () => this.#nowMs, sleep: async (ms) => void (this.#nowMs += ms) },
      signal: this.abort.signal,
      step: (_node, _step, work) => work(() => undefined),
      upload: async ({ name }) => this.before(`upload ${name}`),
      install: async ({ name }, version) => {
        note(`${name} ${version}`);
        this.versions.set(name, version);
      },
      readVersion: async ({ name }) => this.versions.get(name) ?? null,
      whyNotServing: async (node, peers) =>
        [node, ...peers].some(({ name }) => isAway(name)) ? 'a node is offline' : null,
      exec: async (_node, command) => {
        if (this.maintenance === null) return { code: 127, stdout: '', stderr: '' };
        if (!command.includes('--query')) {
          this.maintenance = String(command.includes('--update true'));
          note(`paused ${this.maintenance}`);
        }
        return { code: 0, stdout: `${this.maintenance}\n`, stderr: '' };
      },
    };
    return runUpgrade(this.plan(), ports);
  }
}

const roundsOf = (cluster: Cluster): string[] =>
  cluster.plan().rounds.map((round) => round.map(({ name }) => name).join(''));

test('the last release is upgraded node by node with HA running, and an upgraded node is left alone', async () => {
  const cluster = new Cluster(LAST, NEW, LAST);
  cluster.maintenance = 'false';
  assert.deepEqual([roundsOf(cluster), cluster.plan().needsConsent], [['a', 'c'], false]);
  await cluster.run();
  assert.deepEqual(cluster.log, [`a ${NEW}`, `c ${NEW}`]);
});

test('one older release takes all nodes into one round, inside a pause of HA', async () => {
  const cluster = new Cluster(LAST, OLD, LAST);
  cluster.maintenance = 'false';
  assert.deepEqual([roundsOf(cluster), cluster.plan().needsConsent], [['abc'], false]);
  assert.match(cluster.plan().sentences.join(' '), /\/etc\/pve pauses.*Guests keep running\. HA.* is paused/);
  await cluster.run();
  assert.deepEqual(cluster.log, ['paused true', `a ${NEW}`, `b ${NEW}`, `c ${NEW}`, 'paused false']);
});

test('a pause of all writes needs consent: with two nodes, with one, and with one of three down', () => {
  for (const cluster of [new Cluster(LAST, LAST), new Cluster(LAST), new Cluster(LAST, LAST, null)])
    assert.deepEqual([cluster.plan().needsConsent, cluster.plan().pausesHa], [true, true]);
  const five = new Cluster(LAST, LAST, LAST, LAST, null).plan();
  assert.deepEqual([five.needsConsent, five.offline], [false, ['e']]);
});

test('a cluster without quorum can be upgraded, because nothing else may change it', async () => {
  const cluster = new Cluster(OLD, null);
  await cluster.run();
  assert.deepEqual(cluster.log, [`a ${NEW}`]);
});

test('a newer agent is never replaced', () => {
  const plan = planUpgrade(new Cluster(LAST, '0.10.0-a', NEW).facts());
  assert.match(plan.ok ? '' : plan.error, /The agent on b \(0\.10\.0\) is newer.* Update the app to 0\.10\.0/);
});

test('a node that does not return gets its former version, and those after it are not upgraded', async () => {
  const cluster = new Cluster(LAST, LAST, LAST);
  cluster.broken = ['b'];
  await assert.rejects(cluster.run(), /b did not come back with the new agent and was rolled back to 0\.5\.0-a\./);
  assert.deepEqual(cluster.log, [`a ${NEW}`, `b ${NEW}`, `b ${LAST}`]);
});

test('of one round, only the broken node is rolled back, and HA is resumed when it is back', async () => {
  const cluster = new Cluster(OLD, OLD, OLD);
  cluster.maintenance = 'false';
  cluster.broken = ['b'];
  await assert.rejects(cluster.run(), /b did not come back/);
  assert.deepEqual([[...cluster.versions.values()], cluster.maintenance], [[NEW, OLD, NEW], 'false']);
});

test('HA stays paused while a node is not back, and the second run says so', async () => {
  const cluster = new Cluster(OLD, OLD, OLD);
  cluster.maintenance = 'false';
  cluster.broken = ['b'];
  cluster.before = (action) => assert.notEqual(action, `b ${OLD}`);
  await assert.rejects(cluster.run(), /b could not be rolled back[^]* HA stays paused\. Run "pvecm ha resume"/);
  cluster.versions.set('b', OLD);
  cluster.broken = [];
  assert.match((await cluster.run()).join(), /HA was already paused, and stays paused/);
  assert.deepEqual([[...cluster.versions.values()], cluster.maintenance], [[NEW, NEW, NEW], 'true']);
});

test('a failed upload changes no node', async () => {
  const cluster = new Cluster(OLD, OLD, OLD);
  cluster.maintenance = 'false';
  cluster.before = (action) => assert.notEqual(action, 'upload c');
  await assert.rejects(cluster.run());
  assert.deepEqual(cluster.log, []);
});

test('a canceled upgrade finishes its node, begins no other, and resumes HA', async () => {
  const cluster = new Cluster(LAST, LAST);
  cluster.maintenance = 'false';
  cluster.before = (action) => void (action === `a ${NEW}` && cluster.abort.abort());
  await assert.rejects(cluster.run(), /canceled/);
  assert.deepEqual(cluster.log, ['paused true', `a ${NEW}`, 'paused false']);
});

test('an upgrade explains the absence of the node that it is at, and of no other', () => {
  const operations = new Operations({ changed: () => undefined });
  const plan = { title: 'Upgrade', result: '', cancellable: true, locks: [], clusterId: 'prod' };
  operations.start({ ...plan, kind: 'upgrade-agents' }, ({ step }) => {
    const shown = { id: 'back', title: 'back', command: null, output: [] };
    step({ ...shown, where: 'a', hostId: 'a', state: 'done' });
    step({ ...shown, where: 'b', hostId: 'b', state: 'running' });
    return new Promise(() => undefined);
  });
  assert.deepEqual([operations.changing('a'), operations.changing('b')], [null, 'Upgrade']);
});

test('versions are compared by their releases, number by number', () => {
  const gaps = ['0.6.0-b', 'source', LAST, '0.5.1-a', OLD, '0.6.1-a', '0.10.0-a'].map((one) =>
    findVersionGap(one, NEW),
  );
  assert.deepEqual(gaps, [null, null, 'older', 'older', 'too-old', 'newer', 'newer']);
  const upgrades = ['0.6.0-b', LAST, null, NEW, '0.10.0-a'].map((running) => isUpgrade(running, NEW));
  assert.deepEqual(upgrades, [true, true, true, false, false]);
});

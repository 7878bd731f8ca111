/** Tests the upgrade of a cluster, node by node, with simulated nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { isUpgrade } from '../../../electron/host/agent/bootstrap.ts';
import { Operations } from '../../../electron/host/operations.ts';
import type { PlacedStep } from '../../../electron/host/operations.ts';
import { upgradeInTurn, type UpgradedNode } from '../../../electron/host/drivers/agent/upgrade-in-turn.ts';

/** A cluster in which the nodes of `broken` do not return with the new version. */
class Cluster {
  readonly log: string[] = [];
  readonly versions = new Map<string, string>();
  readonly steps: PlacedStep[] = [];
  /** The answer of each node whose agent knows the question. */
  readonly dependents = new Map<string, UpgradedNode['dependents']>();
  readonly #names: readonly string[];
  readonly #broken: readonly string[];

  constructor(names: readonly string[], broken: readonly string[] = []) {
    this.#names = names;
    this.#broken = broken;
    for (const name of names) this.versions.set(name, 'old');
  }

  run(signal = new AbortController().signal): Promise<void> {
    const nodes = this.#names.map((name) => this.#node(name));
    return upgradeInTurn({ nodes, version: 'new', signal, withinMs: 10, onStep: (step) => this.steps.push(step) });
  }

  #isAway(name: string): boolean {
    return this.#broken.includes(name) && this.versions.get(name) === 'new';
  }

  #node(name: string): UpgradedNode {
    const change = async (version: string): Promise<void> => {
      this.versions.set(name, version);
      this.log.push(`${name} ${version}`);
    };
    return {
      name,
      hostId: name,
      version: async () => this.versions.get(name) ?? null,
      report: async () => this.#report(name),
      dependents: async () => this.dependents.get(name)?.() ?? null,
      install: () => change('new'),
      returnTo: change,
    };
  }

  #report(name: string): NodeReport {
    const members = this.#names.map((one, index) => ({
      nodeId: index + 1,
      name: one,
      votes: 1,
      addresses: [],
      local: one === name,
      state: this.#isAway(one) ? 'absent' : 'member',
    }));
    const quorum = Math.floor(this.#names.length / 2) + 1;
    const votes = { quorate: true, expectedVotes: members.length, totalVotes: members.length, quorum, flags: [] };
    const engine = { engine: 'totem', state: { kind: 'operational' }, members, quorum: votes };
    const fileSystem = { writability: { kind: 'writable' }, synced: true, accepting: true };
    return { hostname: name, engine, fileSystem } as unknown as NodeReport;
  }
}

test('the dependents are asked first, on a node that knows the question, and one that refuses keeps all agents', async () => {
  const old = new Cluster(['a', 'b', 'c']);
  const willing = new Cluster(['a', 'b', 'c']);
  const refusing = new Cluster(['a', 'b', 'c']);
  willing.dependents.set('b', async () => [{ id: 'ha', title: 'HA', verdict: 'warns', detail: 'It restarts.' }]);
  refusing.dependents.set('c', () => Promise.reject(new Error('HA cannot follow.')));
  await Promise.all([old.run(), willing.run(), assert.rejects(refusing.run(), /HA cannot follow/)]);
  const first = ({ steps: [step] }: Cluster): string =>
    `${step?.id} ${step?.state} on ${step?.where}: ${step?.output.join()}`;
  assert.match(first(old), /^dependents skipped on c: The installed agents are too old/);
  assert.equal(first(willing), 'dependents done on b: warning: HA: It restarts.');
  assert.deepEqual([first(refusing), refusing.log], ['dependents failed on c: HA cannot follow.', []]);
});

test('every node is upgraded, one after the other, and one that has the version is left alone', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.versions.set('b', 'new');
  await cluster.run();
  assert.deepEqual(cluster.log, ['a new', 'c new']);
  assert.deepEqual(
    cluster.steps.filter(({ state }) => state === 'done').map(({ id, where }) => `${id} ${where}`),
    ['others a', 'back a', 'others c', 'back c'],
  );
});

test('a node that does not return gets its former version, and those after it are not upgraded', async () => {
  const cluster = new Cluster(['a', 'b', 'c'], ['b']);
  await assert.rejects(cluster.run(), /b did not come back with the new agent and was rolled back to old\./);
  assert.deepEqual(cluster.log, ['a new', 'b new', 'b old']);
});

test('no node is upgraded when the others have no quorum without it', async () => {
  const cluster = new Cluster(['a', 'b']);
  await assert.rejects(cluster.run(), /Without a the other nodes have no quorum/);
  assert.deepEqual(cluster.log, []);
});

test('a cancelled upgrade begins with no further node', async () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  await assert.rejects(cluster.run(AbortSignal.abort()), /Canceled/);
  assert.deepEqual(cluster.log, []);
});

test('an upgrade explains the absence of the node that it is at, and of no other', () => {
  const operations = new Operations(() => undefined);
  const plan = { title: 'Upgrade', result: '', cancellable: true, locks: [], clusterId: 'prod' };
  operations.start({ ...plan, kind: 'upgrade-agents' }, ({ step }) => {
    const shown = { id: 'back', title: 'back', command: null, output: [] };
    step({ ...shown, where: 'a', hostId: 'a', state: 'done' });
    step({ ...shown, where: 'b', hostId: 'b', state: 'running' });
    return new Promise(() => undefined);
  });
  assert.deepEqual([operations.changing('a'), operations.changing('b')], [null, 'Upgrade']);
});

test('the agent of an older release is no upgrade', () => {
  assert.equal(isUpgrade('0.1.0-aa', '0.1.0-bb'), true);
  assert.equal(isUpgrade('0.1.0-ffffffff', '0.2.0-00000000'), true);
  assert.equal(isUpgrade('0.2.0-00000000', '0.1.0-ffffffff'), false);
  assert.equal(isUpgrade('0.9.0-aa', '0.10.0-bb'), true);
  assert.equal(isUpgrade('0.10.0-aa', '0.9.0-bb'), false);
  assert.equal(isUpgrade('0.1.0-aa', '0.1.0-aa'), false);
  assert.equal(isUpgrade('0.1.0-aa', null), false);
});

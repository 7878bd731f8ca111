/** A rollout ends done on every node or rolled back on every node. Many more faults: many-faults.long.test.ts. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { RolloutCluster } from './cluster.ts';
import { filesOfJoin } from './joining.ts';
import { OFF_MS } from './options.ts';
import { carryOut, CONF, faultsOf, SCENARIOS, someOf, underEach } from './rollouts.ts';

const TRIED = 4;

describe('a rollout', () => {
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    test(`of ${name} is ${scenario.ends}, and with a fault it is done on every node or rolled back on every node`, async () => {
      const { rollout, changes } = await carryOut(scenario, 1, null);
      assert.equal(rollout?.outcome?.kind, scenario.ends, rollout?.outcome?.reason);
      await underEach(scenario, someOf(faultsOf(changes), TRIED));
    });
  }

  test('that is canceled too late is reported as done, and otherwise is rolled back', async () => {
    const cancelAt = async (cancelsAt: string): Promise<unknown[]> => {
      const { hasSucceeded, rollout } = await carryOut({ change: 'key', ends: 'confirmed', cancelsAt }, 1, null);
      return [hasSucceeded, rollout?.outcome?.kind === 'confirmed'];
    };
    assert.deepEqual(await cancelAt('accept'), [false, false]);
    assert.deepEqual(await cancelAt('seal'), [true, true]);
  });

  test('of other addresses also reaches a node that loses its power before it hears of the end', async () => {
    const moving = SCENARIOS['other addresses'] ?? assert.fail();
    const { changes } = await carryOut(moving, 1, null);
    const last = (changes[0] ?? 0) - 1;
    const off = { node: 1, kind: 'long power cut', after: false } as const;
    await underEach(
      moving,
      [last, last - 1].flatMap((at) => [2, 3].map((victim) => ({ ...off, at, victim }))),
    );
  });

  for (const [name, nodes, away] of [
    ['the join of a second node', 1, 2],
    ['the join of a third node', 2, 3],
    ['the join of three nodes to two', 2, 4],
  ] as const) {
    test(`of ${name}, one of which never comes, is rolled back within 30 s and names that one`, async () => {
      const joining = SCENARIOS[name] ?? assert.fail();
      const { cluster, rollout } = await carryOut({ ...joining, neverCome: [away] }, 1, null);
      assert.equal(rollout?.outcome?.kind, 'reverted');
      assert.equal(rollout.outcome.reason, `n${away} did not join in time`);
      const tookMs = (rollout.outcome.atMs ?? Infinity) - rollout.startedMs;
      assert.ok(tookMs < 30_000, `it ended after ${tookMs} ms`);
      assert.equal(cluster.nodes.filter((node) => cluster.isQuorate(node)).length, nodes);
    });

    test(`of ${name} waits for slow hosts while one member hears their calls, but not for ever and not for a dead one`, async () => {
      const end = async (ms: number, heardBy: number[], neverCome: number[] = []) => {
        const scenario = { ...(SCENARIOS[name] ?? assert.fail()), slow: { ms, heardBy }, neverCome };
        const { rollout } = await carryOut(scenario, 1, null);
        assert.ok(rollout?.outcome);
        return { kind: rollout.outcome.kind, tookMs: rollout.outcome.atMs - rollout.startedMs };
      };
      for (const member of new Set([1, nodes])) assert.equal((await end(90_000, [member])).kind, 'confirmed');
      assert.equal((await end(90_000, [])).kind, 'reverted');
      const dead = await end(60_000, [1], [away]);
      const endless = await end(300_000, [1]);
      assert.deepEqual([dead.kind, endless.kind], ['reverted', 'reverted']);
      assert.ok(dead.tookMs > 60_000 && dead.tookMs < 90_000, `it ended after ${dead.tookMs} ms`);
      assert.ok(endless.tookMs < 210_000, `it ended after ${endless.tookMs} ms`);
    });
  }

  test('never leaves two groups of nodes with quorum, and the simulation would notice them', async () => {
    const cluster = new RolloutCluster({ seed: 1, conf: CONF });
    await cluster.schedule.run(cluster.schedule.sleep(5_000));
    assert.equal(cluster.split, null);
    const [first] = cluster.nodes;
    if (first !== undefined) first.engine.text = filesOfJoin(CONF, [2, 3]).before;
    cluster.ringChanged();
    assert.match(cluster.split ?? '', /have quorum apart from each other/);
  });

  test('ends while pmxcfs of the lowest node is down: another node takes the record on', async () => {
    const loading = SCENARIOS['a file that is loaded'] ?? assert.fail();
    const { rollout } = await carryOut(loading, 1, { node: 1, at: 2, kind: 'pmxcfs is down', after: false });
    const tookMs = (rollout?.outcome?.atMs ?? Infinity) - (rollout?.startedMs ?? 0);
    assert.ok(tookMs < OFF_MS['pmxcfs is down'], `it ended after ${tookMs} ms`);
  });
});

/**
 * Tests that a confirmed file stays, with some failures in the seconds after the confirmation. confirmed.long.test.ts has all
 * of them.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { RolloutCluster } from './cluster.ts';
import { CONFIRMED, DISASTERS, surviveAfter } from './confirmed.ts';
import { AFTER, carryOut, CONF, SCENARIOS } from './rollouts.ts';

describe('a confirmed corosync.conf stays', () => {
  for (const [index, [name, scenario]] of Object.entries(CONFIRMED).entries()) {
    const disaster = DISASTERS[index % DISASTERS.length] ?? assert.fail();
    test(`after ${name}: ${JSON.stringify(disaster)}`, async () => {
      assert.equal(await surviveAfter(scenario, disaster), '');
    });
  }

  test('the simulation notices nodes that forget a confirmed file', async () => {
    const loaded = SCENARIOS['a file that is loaded'] ?? assert.fail();
    const disaster = { afterMs: 50, kind: 'network', nodes: [1, 2, 3], lastsMs: 60_000 } as const;
    const forgetful = { ...loaded, forgetsConfirmed: true, longestMs: 150_000 };
    assert.match(await surviveAfter(forgetful, disaster), /^n1 has version 1 again, and 2 is confirmed/);
  });
});

describe('a confirmed file with which no ring forms', () => {
  const MINUTE = 60_000;
  const settled = async (isCut: (text: string) => boolean): Promise<RolloutCluster> => {
    const loaded = SCENARIOS['a file that is loaded'] ?? assert.fail();
    return (await carryOut({ ...loaded, cutsNetwork: isCut }, 1, null)).cluster;
  };
  const pass = ({ schedule }: RolloutCluster, minutes: number): Promise<void> =>
    schedule.run(schedule.sleep(minutes * MINUTE));
  const all = ({ nodes }: RolloutCluster, text: string): boolean =>
    nodes.every(({ conf, engine }) => conf === text && engine.text === text);
  const areTogether = (cluster: RolloutCluster): boolean =>
    cluster.nodes.every((node) => cluster.ringOf(node).length === cluster.nodes.length);

  test('gives way on all nodes together, after ten minutes in which they hear each other over TCP', async () => {
    let isBroken = false;
    const cluster = await settled((text) => isBroken && text === AFTER);
    isBroken = true;
    cluster.ringChanged();
    await pass(cluster, 9.5);
    assert.ok(all(cluster, AFTER));
    await pass(cluster, 3);
    assert.ok(all(cluster, CONF) && areTogether(cluster));
    await pass(cluster, 5);
    assert.ok(all(cluster, CONF) && areTogether(cluster), 'it is tried once more, and not for ever');
  });

  test('comes back when it was not at fault', async () => {
    let isBlocked = false;
    const cluster = await settled(() => isBlocked);
    isBlocked = true;
    cluster.ringChanged();
    await pass(cluster, 15);
    isBlocked = false;
    cluster.ringChanged();
    await pass(cluster, 2);
    assert.ok(all(cluster, AFTER) && areTogether(cluster));
  });

  test('stays when the others are silent, for however long', async () => {
    const cluster = await settled(() => false);
    for (const node of cluster.nodes) node.isCut = true;
    cluster.ringChanged();
    await pass(cluster, 20);
    assert.ok(all(cluster, AFTER));
  });
});

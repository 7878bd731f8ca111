/**
 * Tests a corosync.conf that somebody writes into the tree: it becomes a rollout, which ends done on every node or rolled back on
 * every node, even when something fails. many-faults.long.test.ts tries many more faults.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isOfConf } from '../../../agent/core/rollout/record.ts';
import { endedRollouts } from '../../../agent/rollout/store.ts';
import { BY_HAND } from './by-hand.ts';
import { carryOut, CONF, faultsOf, someOf, underEach } from './rollouts.ts';

const TRIED = 3;
const SEEDS = [1, 2];

describe('by hand:', () => {
  for (const [name, scenario] of Object.entries(BY_HAND)) {
    test(`${name} ends as it must with every seed, and with a fault it is done or rolled back on every node`, async () => {
      const kinds = new Set<string>();
      for (const seed of SEEDS) kinds.add((await carryOut(scenario, seed, null)).rollout?.outcome?.kind ?? 'none');
      assert.deepEqual([...kinds], [scenario.ends]);
      const { changes } = await carryOut(scenario, 1, null);
      await underEach(scenario, someOf(faultsOf(changes), TRIED));
    });
  }

  test('all nodes that see the file begin one rollout together, also when its writer has died', async () => {
    for (const name of ['a file that was moved into /etc/pve', 'a file whose writer loses its power at once']) {
      for (const seed of SEEDS) {
        const { cluster } = await carryOut(BY_HAND[name] ?? assert.fail(name), seed, null);
        const tree = cluster.nodes[0]?.access() ?? assert.fail();
        const rollouts = await cluster.schedule.run(endedRollouts(tree));
        assert.equal(rollouts.length, 1, name);
      }
    }
  });

  test('of two files the later one stays, and both are in the history', async () => {
    const both = BY_HAND['the files of two persons at once'] ?? assert.fail();
    for (const seed of SEEDS) {
      const { cluster, rollout } = await carryOut(both, seed, null);
      assert.equal(isOfConf(rollout) && rollout.change.version, 3);
      assert.ok(cluster.nodes.every(({ conf }) => conf !== CONF));
    }
  });
});

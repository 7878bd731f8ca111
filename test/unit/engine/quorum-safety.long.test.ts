/** Promises that hold for every history and all options. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { quorumSettingsOf } from '../../../agent/core/quorum/quorum.ts';
import { rulesOf } from '../../../agent/core/quorum/settings.ts';
import { QuorumCluster } from './quorum-cluster.ts';
import { event, formed, happen, settings } from './quorum-histories.ts';

const RUNS = { numRuns: 2000 };
const history = fc.array(event, { minLength: 4, maxLength: 40 });

describe('in every history of every cluster', () => {
  test('two disjoint views never both have quorum', async () => {
    await fc.assert(
      fc.property(settings, fc.boolean(), history, (chosen, whole, events) => {
        const cluster = whole ? formed(chosen) : new QuorumCluster(chosen);
        for (const one of events) {
          happen(cluster, one);
          assert.ok(cluster.quorateViews().length <= 1, `after ${JSON.stringify(one)}: two views have quorum`);
        }
      }),
      { numRuns: 10_000 },
    );
  });

  test('the members of a decided view agree on every number', async () => {
    await fc.assert(
      fc.property(settings, fc.boolean(), history, fc.array(fc.nat(1), { minLength: 6, maxLength: 6 }), (...given) => {
        const [chosen, whole, events, sides] = given;
        const cluster = whole ? formed(chosen) : new QuorumCluster(chosen);
        for (const one of events) happen(cluster, one);
        const groups = [0, 1].map((side) => [...cluster.running.keys()].filter((id) => sides[id - 1] === side));
        cluster.regroup(...groups);
        for (const group of groups) {
          const [first, ...rest] = group.map((id) => cluster.status(id));
          for (const other of rest) assert.deepEqual(other, first);
        }
      }),
      RUNS,
    );
  });

  test('at least the present votes are expected, and without votes there is no quorum', async () => {
    await fc.assert(
      fc.property(settings, history, (chosen, events) => {
        const cluster = formed(chosen);
        for (const one of events) {
          happen(cluster, one);
          for (const id of cluster.running.keys()) {
            const status = cluster.status(id);
            assert.ok(status.expectedVotes >= status.totalVotes);
            assert.ok(status.totalVotes > 0 || !status.quorate);
          }
        }
      }),
      RUNS,
    );
  });

  test('all nodes together have quorum, unless more votes are expected than exist', async () => {
    await fc.assert(
      fc.property(settings, history, (chosen, events) => {
        const { allVotes, configured } = rulesOf(chosen);
        fc.pre(allVotes > 0 && configured === allVotes);
        const cluster = new QuorumCluster(chosen);
        for (const one of events) happen(cluster, one);
        const all = [...chosen.votes.keys()];
        cluster.start(...all);
        cluster.regroup(all);
        assert.deepEqual(
          cluster.quorate(...all),
          all.map(() => true),
        );
      }),
      RUNS,
    );
  });

  test('without options a majority of the votes has quorum at once, before any report', async () => {
    await fc.assert(
      fc.property(settings, history, (given, events) => {
        const chosen = quorumSettingsOf(given.votes, { expectedVotes: given.expectedVotes });
        const cluster = new QuorumCluster(chosen);
        for (const one of events) {
          happen(cluster, one);
          for (const id of cluster.running.keys()) {
            const { quorate, totalVotes } = cluster.status(id);
            assert.equal(quorate, totalVotes * 2 > rulesOf(chosen).configured);
          }
        }
      }),
      RUNS,
    );
  });
});

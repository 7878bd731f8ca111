/**
 * Draws random histories of clusters, with restarts, and checks that every part with quorum has the latest confirmed write. A number
 * stands for each tree. test/sim/replica tests the same with real trees and a real ring.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { quorumStatus } from '../../../agent/core/quorum/quorum.ts';
import { votesOf } from '../../../agent/core/quorum/settings.ts';
import { treeVotes } from '../../../agent/core/quorum/tree-votes.ts';
import type { NodeId } from '../../../agent/core/totem/ids.ts';
import type { QuorumCluster } from './quorum-cluster.ts';
import { each, event, formed, happen, settings, type Event } from './quorum-histories.ts';

type Step =
  | Event
  /**
   * Every quorate part agrees on its latest tree and writes. Only a few disks have the write at first, in the order of `order`.
   */
  | { readonly kind: 'write'; readonly order: readonly number[]; readonly heard: readonly boolean[] };

/**
 * Records the tree of each node as the number of its last write. A write of a later ring has a higher number, because its epoch
 * is higher.
 */
class Trees {
  confirmed = 0;
  private readonly cluster: QuorumCluster;
  private readonly disks = new Map<NodeId, number>();
  private writes = 0;

  constructor(cluster: QuorumCluster) {
    this.cluster = cluster;
  }

  private quorate(): NodeId[][] {
    return this.cluster.settled().filter((group) => group.every((id) => this.cluster.status(id).quorate));
  }

  write(order: readonly number[], heard: readonly boolean[]): void {
    for (const group of this.quorate()) {
      const state = this.cluster.running.get(group[0] as NodeId)?.state;
      if (state === undefined || state.reports !== null) continue;
      const { members, ring, rules } = state;
      const voters = [...rules.votes].map(([nodeId, votes]) => {
        return { nodeId, votes, state: members.includes(nodeId) ? 'member' : 'absent' } as const;
      });
      const { needed } = treeVotes('totem', quorumStatus(state), voters);
      const byOrder = members.toSorted((a, b) => (order[a - 1] ?? 0) - (order[b - 1] ?? 0) || a - b);
      this.writes += 1;
      this.confirmed = (ring?.sequence ?? 0) * 1_000 + this.writes;
      const stored: NodeId[] = [];
      for (const id of byOrder) {
        if (stored.length > 0 && votesOf(rules, stored) >= needed) break;
        stored.push(id);
        this.disks.set(id, this.confirmed);
      }
      for (const id of group) if (heard[id - 1] === true) this.cluster.keep(id);
    }
  }

  /** A quorate part without the latest confirmed write; null if there is none. */
  behind(): NodeId[] | null {
    const latest = (group: readonly NodeId[]): number => Math.max(...group.map((id) => this.disks.get(id) ?? 0));
    return this.quorate().find((group) => latest(group) < this.confirmed) ?? null;
  }
}

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: event.filter(({ kind }) => kind !== 'wipe') },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('write' as const), order: each(fc.nat(5)), heard: each(fc.boolean()) }),
  },
);

const RUNS = { numRuns: 2_000 };

/** `hasTree`: the quorum depends on the tree too (quorum/succession.ts). */
const nothingIsLost = (hasTree: boolean) =>
  fc.property(settings, fc.array(step, { minLength: 4, maxLength: 40 }), (chosen, steps) => {
    const cluster = formed(chosen, hasTree);
    const trees = new Trees(cluster);
    for (const one of steps) {
      if (one.kind === 'write') trees.write(one.order, one.heard);
      else happen(cluster, one);
      assert.ok(cluster.quorateViews().length <= 1, `after ${JSON.stringify(one)}: two views have quorum`);
      assert.equal(trees.behind(), null, `after ${JSON.stringify(one)}: quorum without the latest write`);
    }
  });

describe('in every history of every cluster', () => {
  test('a part with quorum has the latest confirmed write, and only one part has quorum', async () => {
    await fc.assert(nothingIsLost(true), { numRuns: 10_000 });
  });

  test('the histories show it: votes that do not follow the tree lose a write', async () => {
    await assert.rejects(
      fc.assert(nothingIsLost(false), { numRuns: 20_000, seed: 1, endOnFailure: true }),
      (error: Error) => /quorum without the latest write/.test(String(error.cause)),
    );
  });

  test('where every node has the tree before the next fault, the same parts have quorum as without a tree', async () => {
    await fc.assert(
      fc.property(settings, fc.array(event, { minLength: 4, maxLength: 40 }), (given, events) => {
        // allow_downscale is left out: when nodes leave in the orderly way, their writes need more of the other nodes.
        const chosen = { ...given, allowDownscale: false };
        const withTree = formed(chosen, true);
        const without = formed(chosen);
        const keepAll = (): void => {
          for (const id of withTree.running.keys()) withTree.keep(id);
        };
        keepAll();
        for (const one of events) {
          const whole = one.kind === 'regroup' ? { ...one, part: [0, 0, 0, 0, 0, 0], heard: [6, 6, 6, 6, 6, 6] } : one;
          for (const cluster of [withTree, without]) happen(cluster, whole);
          keepAll();
          const all = [...without.running.keys()];
          assert.deepEqual(withTree.quorate(...all), without.quorate(...all), `after ${JSON.stringify(whole)}`);
        }
      }),
      RUNS,
    );
  });
});

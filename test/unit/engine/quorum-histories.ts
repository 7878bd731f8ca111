/** Random clusters with all options of votequorum(5), and random histories of them. */
import * as fc from 'fast-check';
import { quorumSettingsOf, type QuorumSettings } from '../../../agent/core/quorum/quorum.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { QuorumCluster, type Group } from './quorum-cluster.ts';

export type Event =
  | { kind: 'start' | 'kill' | 'wipe'; node: number }
  | { kind: 'stop'; node: number; deaf: boolean[] }
  /** Nodes are killed or stopped, and started again, before any other node has a new view. */
  | { kind: 'restart'; nodes: number[]; inOrder: boolean }
  | { kind: 'regroup'; side: number[]; part: number[]; heard: number[]; slow: boolean[] }
  | { kind: 'wait'; ms: number; only: number[] };

/** Chosen seldom for wait_for_all, because it hides faults of the other options. */
const seldom = fc.integer({ min: 0, max: 7 }).map((value) => value === 0);
export const settings: fc.Arbitrary<QuorumSettings> = fc
  .record({
    votes: fc.oneof(
      { weight: 3, arbitrary: fc.integer({ min: 2, max: 6 }).map((count) => Array.from({ length: count }, () => 1)) },
      { weight: 1, arbitrary: fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 2, maxLength: 6 }) },
    ),
    expectedVotes: fc.option(fc.integer({ min: 1, max: 7 })),
    twoNode: seldom,
    waitForAll: seldom,
    autoTieBreaker: fc.boolean(),
    autoTieBreakerNode: fc.constantFrom('lowest', 'highest', '3 1', '2 4 1', null),
    lastManStanding: fc.boolean(),
    allowDownscale: fc.boolean(),
    expectedVotesTracking: seldom,
  })
  .map(({ votes, ...keys }) =>
    quorumSettingsOf(new Map(votes.map((count, index) => [nodeId(index + 1), count])), {
      ...keys,
      lastManStandingWindow: 100,
    }),
  );

const node = fc.integer({ min: 1, max: 6 });
export const each = <T>(arbitrary: fc.Arbitrary<T>) => fc.array(arbitrary, { minLength: 6, maxLength: 6 });
export const event: fc.Arbitrary<Event> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('start' as const), node }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('kill' as const), node }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('stop' as const), node, deaf: each(fc.boolean()) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('wipe' as const), node }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('restart' as const),
      nodes: fc.uniqueArray(node, { minLength: 1, maxLength: 4 }),
      inOrder: fc.boolean(),
    }),
  },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('regroup' as const),
      side: each(fc.oneof({ weight: 4, arbitrary: fc.nat(1) }, { weight: 1, arbitrary: fc.constant(2) })),
      part: fc.oneof(fc.constant<number[]>([0, 0, 0, 0, 0, 0]), each(fc.nat(1))),
      heard: each(fc.oneof(fc.constant(6), fc.nat(6))),
      slow: each(fc.integer({ min: 0, max: 9 }).map((value) => value === 0)),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('wait' as const),
      ms: fc.constantFrom(50, 100, 100),
      only: fc.oneof({ weight: 3, arbitrary: fc.constant<number[]>([]) }, { weight: 1, arbitrary: fc.array(node) }),
    }),
  },
);

export function happen(cluster: QuorumCluster, event: Event): void {
  const here = [...cluster.running.keys()];
  switch (event.kind) {
    case 'start':
      return cluster.settings.votes.has(nodeId(event.node)) ? cluster.start(event.node) : undefined;
    case 'kill':
      return cluster.kill(event.node);
    case 'wipe':
      return here.includes(nodeId(event.node)) ? undefined : cluster.wipe(event.node);
    case 'stop':
      return cluster.stop(
        event.node,
        here.filter((id) => event.deaf[id - 1]),
      );
    case 'restart':
      for (const id of event.nodes.filter((id) => here.includes(nodeId(id)))) {
        if (event.inOrder) cluster.stop(id);
        else cluster.kill(id);
        cluster.start(id);
      }
      return;
    case 'wait':
      return cluster.wait(event.ms, ...event.only);
    case 'regroup': {
      const awake = here.filter((id) => event.slow[id - 1] !== true);
      const groups = [0, 1, 2].map((side): Group => {
        const nodes = awake.filter((id) => event.side[id - 1] === side);
        const parts = [0, 1].map((part) => ({
          nodes: nodes.filter((id) => event.part[id - 1] === part),
          heard: event.heard[side * 2 + part] ?? 6,
        }));
        return { nodes, broken: parts };
      });
      return cluster.regroup(...groups);
    }
  }
}

/**
 * Makes a cluster whose nodes have all run together for a while, because most histories should begin with a working cluster.
 */
export function formed(chosen: QuorumSettings, hasTree = false): QuorumCluster {
  const cluster = new QuorumCluster(chosen, hasTree);
  const all = [...chosen.votes.keys()];
  cluster.start(...all);
  cluster.regroup(all);
  return cluster;
}

/** Makes the status that the engine of a simulated machine would report. */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { linkStatuses } from './addresses.ts';

interface Running {
  readonly id: number;
  readonly listed: readonly number[];
  votesOf(node?: number): number;
  readonly engine: {
    readonly kind: EngineKind;
    readonly text: string;
    readonly isUp: boolean;
    readonly expected: number | null;
  };
  readonly cluster: { readonly nodes: readonly Running[] };
}

/** `ring`: the nodes in its engine's ring. */
export function statusOf(machine: Running, ring: ReadonlySet<Running>, quorate: boolean): EngineStatus {
  const { cluster, engine, id, listed } = machine;
  const count = engine.expected ?? machine.votesOf();
  const quorum = Math.floor(count / 2) + 1;
  return {
    engine: engine.kind,
    clusterName: 'c',
    transport: engine.kind === 'totem' ? 'udpu' : 'knet',
    ringId: null,
    localNode: nodeId(id),
    links: cluster.nodes.flatMap((node) => (node === machine ? [] : linkStatuses(machine, node, ring.has(node)))),
    state: engine.isUp ? { kind: 'operational' } : { kind: 'down', reason: 'it starts' },
    configVersion: versionOf(engine.text) ?? 0,
    members: cluster.nodes
      .filter((node) => listed.includes(node.id))
      .map((node) => ({
        nodeId: nodeId(node.id),
        name: `n${node.id}`,
        votes: machine.votesOf(node.id),
        addresses: [],
        local: node === machine,
        state: ring.has(node) ? 'member' : 'absent',
      })),
    quorum: {
      quorate,
      quorum,
      expectedVotes: count,
      highestExpected: count,
      totalVotes: [...ring].reduce((sum, { id }) => sum + machine.votesOf(id), 0),
      flags: [],
    },
  };
}

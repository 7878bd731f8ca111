/** The corosync.conf and the status of a cluster of the nodes n1, n2 and so on. */
import assert from 'node:assert/strict';
import { model, newConf, parse } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { Result } from '../../../agent/core/result.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

export const nodeOf = (id: number) => ({
  nodeId: id,
  name: `n${id}`,
  votes: 1,
  addresses: [{ link: 0, address: `10.0.0.${id}` }],
});
export const confOf = (count: number): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => nodeOf(index + 1)),
  });

export function made(result: Result<string, string>): string {
  assert.ok(result.ok);
  return result.value;
}

export function statusOf(running: string, away: readonly number[] = []): EngineStatus {
  const members = model(parse(running)).nodelist.map((node) => ({
    ...node,
    nodeId: nodeId(node.nodeId ?? 0),
    local: node.nodeId === 1,
    state: away.includes(node.nodeId ?? 0) ? ('absent' as const) : ('member' as const),
  }));
  const expectedVotes = members.length;
  const votes = { expectedVotes, highestExpected: expectedVotes, totalVotes: expectedVotes - away.length };
  return {
    engine: 'corosync',
    state: { kind: 'operational' },
    clusterName: 'c',
    configVersion: 1,
    transport: 'knet',
    localNode: nodeId(1),
    ringId: null,
    members,
    links: [],
    quorum: { ...votes, quorate: true, quorum: Math.floor(expectedVotes / 2) + 1, flags: [] },
  } as const;
}

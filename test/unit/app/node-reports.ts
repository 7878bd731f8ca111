/** Invented reports of the nodes of a cluster "demo", and the view that the app makes of them. */
import assert from 'node:assert/strict';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import type { QuorumFlag } from '../../../agent/core/quorum/quorum.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { AgentHostReport, HostReport } from '../../../electron/host/fleet/host-report.ts';

export interface Scene {
  readonly local: number;
  readonly nodes?: number;
  readonly ring?: readonly number[];
  readonly name?: string;
  readonly state?: EngineStatus['state'];
  readonly version?: number;
  readonly net?: string;
  readonly flags?: readonly QuorumFlag[];
  /** Grows with each ring. */
  readonly sequence?: number;
  /** False: pmxcfs is dead. */
  readonly files?: boolean;
}

/** A node's report in a cluster of `nodes` nodes of one vote, seeing the `ring`. */
export function report(scene: Scene): NodeReport {
  const { local, nodes = 3, name = 'demo', version = 3, net = '10.0.0', flags = [], files = true } = scene;
  const ring = scene.ring ?? Array.from({ length: nodes }, (_, index) => index + 1);
  const quorum = Math.floor(nodes / 2) + 1;
  const quorate = ring.length >= quorum;
  return {
    hostname: `pve${local}`,
    agentVersion: '1',
    os: 'Debian',
    supervision: 'self',
    clockMs: 0,
    addresses: [{ interface: 'eth0', address: `${net}.${local}`, prefix: 24, family: 4 }],
    services: [{ name: 'pmxcfs', state: files ? 'running' : 'failed', pid: null, restarts: 0, reason: 'it crashed' }],
    localConfigVersion: version,
    leftCluster: null,
    rejectedConf: null,
    apply: null,
    engine: {
      engine: 'totem',
      state: scene.state ?? { kind: 'operational' },
      clusterName: name,
      configVersion: version,
      transport: 'udpu',
      localNode: nodeId(local),
      ringId: { representative: nodeId(ring[0] ?? local), sequence: scene.sequence ?? 0x20 },
      members: Array.from({ length: nodes }, (_, index) => ({
        nodeId: nodeId(index + 1),
        name: `pve${index + 1}`,
        votes: 1,
        addresses: [{ link: 0, address: `${net}.${index + 1}` }],
        state: ring.includes(index + 1) ? ('member' as const) : ('absent' as const),
        local: index + 1 === local,
      })),
      links: [],
      quorum: {
        quorate,
        expectedVotes: nodes,
        highestExpected: nodes,
        totalVotes: ring.length,
        quorum,
        flags,
      },
    },
    fileSystem: !files
      ? null
      : {
          mode: 'cluster',
          pid: 1,
          mount: { kind: 'none', reason: '' },
          writability: quorate ? { kind: 'writable' } : { kind: 'read-only', reason: 'no quorum' },
          synced: true,
          version: { epoch: 1, index: 1 },
          entries: 1,
          bytes: 1,
          limits: { entries: 1, bytes: 1 },
        },
  };
}

export const reporter = (scene: Scene, reachable = true): AgentHostReport => ({
  hostId: `h${scene.local}`,
  reachable,
  reportedMs: 1000,
  heardMs: 1000,
  report: report(scene),
});
export const view = (...reporters: HostReport[]): NonNullable<ReturnType<typeof clusterView>> => {
  const found = clusterView('demo', 'demo', reporters, [], null, 1000);
  assert.ok(found !== null);
  return found;
};

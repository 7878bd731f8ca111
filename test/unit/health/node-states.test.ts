/** The state of a node needs evidence, and so does the blame for a link that is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { locateFaults } from '../../../agent/core/health/cluster/port-state.ts';
import { known, valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { ConnectionState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { hostReportOf, type HostReport } from '../../../electron/host/fleet/host-report.ts';
import { listRecordings } from '../../broken-states/recorded-views.ts';
import { inventedReport } from '../../e2e/invented-clusters.ts';

const LOST = { kind: 'unreachable', reason: 'no route', sinceMs: 900_000 } as const;

/** The last of three nodes, as the first one sees it. With `connection`, the app has a host entry for it. */
function seeLastNode(off: number[], connection?: ConnectionState, reachable = true) {
  const report = inventedReport({ name: 'prod', nodes: 3, off }, 1);
  const hosts = connection === undefined ? [] : [{ id: 'h3', address: 'pve3', connection }];
  const own = { hostId: 'h1', reachable, reportedMs: 0, heardMs: 0, report };
  return clusterView('prod', 'prod', [own], hosts, null, 0)?.members[2]?.status ?? assert.fail();
}

test('a node is offline when a quorum misses it, or when a minority does and SSH gets no response', () => {
  assert.deepEqual([seeLastNode([3]).state, seeLastNode([3]).why], ['offline', 'It stopped answering.']);
  const { state, why } = seeLastNode([2, 3], LOST);
  assert.deepEqual([state, why], ['offline', 'SSH is not responding.']);
  assert.equal(seeLastNode([3], { ...LOST, refused: true }).why, 'SSH refused.');
});

test('a node is unknown when only a minority misses it, and when no node responds', () => {
  assert.equal(seeLastNode([2, 3]).state, 'unknown');
  assert.equal(seeLastNode([2, 3], { ...LOST, refused: true }).state, 'unknown');
  assert.equal(seeLastNode([3], LOST, false).state, 'unknown');
});

test('a node is fenced only if Pacemaker has fenced it since the app has lost it', () => {
  const missesOne = ({ observation }: { observation: HostReport['observation'] }): boolean =>
    valueOf(observation?.engine)?.quorum.quorate === true &&
    valueOf(observation?.engine)?.members.filter(({ state }) => state === 'absent').length === 1 &&
    observation?.pacemaker.state === 'known';
  const { observation } =
    listRecordings('pcs')
      .flatMap(({ broken }) => broken?.frames.at(-1)?.observations ?? [])
      .find(missesOne) ?? assert.fail();
  const name = valueOf(observation.engine)?.members.find(({ state }) => state === 'absent')?.name ?? assert.fail();
  const stateAfter = (agoMs: number) => {
    const fenced = [{ node: name, atMs: (valueOf(observation.clock)?.nowMs ?? 0) - agoMs }];
    const pacemaker = known({ ...(valueOf(observation.pacemaker) ?? assert.fail()), fenced }, observation.atMs);
    const hosts = [{ id: 'lost', address: name, connection: { ...LOST, sinceMs: observation.atMs - 10_000 } }];
    const reports = [hostReportOf('own', { ...observation, pacemaker }, true)];
    const view = clusterView('c', 'c', reports, hosts, null, observation.atMs);
    return view?.members.find((member) => member.name === name)?.status.state;
  };
  assert.deepEqual([stateAfter(5000), stateAfter(3_600_000)], ['fenced', 'offline']);
});

test('a port is down only if its carrier or the paths between other nodes prove it', () => {
  const locate = (count: number, isDown: (a: number, b: number) => boolean, dead: number[] = []): string => {
    const ids = Array.from({ length: count }, (_, index) => index + 1);
    const ends = ids.map((id) => {
      const peers = ids.filter((peer) => peer !== id);
      const down = peers.filter((peer) => isDown(id, peer) || isDown(peer, id));
      return [id, { down, up: peers.filter((peer) => !down.includes(peer)) }] as const;
    });
    return [...locateFaults(new Map(ends), dead).values()].join(' ');
  };
  assert.equal(
    locate(4, (a) => a > 2),
    'up up down down',
  );
  assert.equal(
    locate(3, (a, b) => a === 1 && b === 2),
    'suspect suspect up',
  );
  assert.equal(
    locate(3, () => true),
    'suspect suspect suspect',
  );
  assert.equal(
    locate(2, () => true, [2]),
    'idle down',
  );
});

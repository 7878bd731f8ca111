/** The view of a cluster while hosts that are no longer its nodes stay in the list. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { emptyClusters } from '../../../electron/host/fleet/clusters.ts';
import type { HostReport } from '../../../electron/host/fleet/host-report.ts';
import { facts, recorded, reportOf, said } from '../adopted/recorded-cluster.ts';
import { report, view, reporter } from './node-reports.ts';

describe('a removed node that still runs with the old corosync.conf', () => {
  const removed = { ...reporter({ local: 3, ring: [3] }), lab: false };
  /** pve1 and pve2 after the removal, and after a change to addresses that do not work. `has`: the network of their NICs. */
  const readdressed = (has: string) =>
    [1, 2].map((local) => {
      const host = reporter({ local, nodes: 2, ring: [local], version: 5, net: '10.7.7' });
      return { ...host, lab: false, report: { ...host.report, addresses: report({ local, net: has }).addresses } };
    });
  const shown = (views: readonly ReturnType<typeof view>[]) =>
    views.map(({ configVersion, id, members }) => [id, configVersion, members.length]);

  test('is no part without quorum of the healthy cluster, also without a config_version', () => {
    for (const version of [3, 4]) {
      const seen = view(removed, ...[1, 2].map((local) => reporter({ local, nodes: 2, version })));
      assert.deepEqual([seen.quorum.quorate, seen.islands], [true, []]);
    }
  });
  test('is not believed over members that have lost quorum or are unreachable', () => {
    const pair = { ...reporter({ local: 3, nodes: 5, ring: [3, 4] }), lab: false };
    const other = { ...reporter({ local: 4, nodes: 5, ring: [3, 4] }), lab: false };
    for (const reachable of [true, false]) {
      const member = reporter({ local: 1, nodes: 2, ring: [1], version: 6 }, reachable);
      assert.deepEqual(shown([view(pair, other, member)]), [['demo', 6, 2]]);
    }
  });
  test('is still shown while it has quorum, because that is split brain', () => {
    const alone = reporter({ local: 1, nodes: 1, version: 6 });
    const seen = view(alone, ...[2, 3].map((local) => reporter({ local, ring: [2, 3] })));
    assert.deepEqual(
      seen.islands.map(({ quorate }) => quorate),
      [true, true],
    );
  });
  test('is not confused with a node that joined after another was switched off', () => {
    const off = reporter({ local: 1, nodes: 2, version: 2 }, false);
    assert.equal(view(off, removed).reportedBy, 'h3');
  });
  test('does not show the cluster twice when the members have other addresses now', () => {
    assert.deepEqual(shown(emptyClusters().update([removed, ...readdressed('10.0.0')], [], 1000)), [['demo', 5, 2]]);
  });
  test('stays with its cluster when the members no longer have the old addresses at all', () => {
    const clusters = emptyClusters();
    const before = [1, 2].map((local) => ({ ...reporter({ local, nodes: 2, ring: [local], version: 4 }), lab: false }));
    clusters.update([removed, ...before], [], 1000);
    for (const nowMs of [2000, 3000])
      assert.deepEqual(shown(clusters.update([removed, ...readdressed('10.7.7')], [], nowMs)), [['demo', 5, 2]]);
  });
});

test('a cluster keeps its id when the first address of every node changes at once', () => {
  const clusters = emptyClusters();
  const idsOn = (net: string, nowMs: number): string[] => {
    const reports = [1, 2, 3].map((local) => ({ ...reporter({ local, net }), lab: false }));
    return clusters.update(reports, [], nowMs).map(({ id }) => id);
  };
  assert.deepEqual([idsOn('10.0.0', 1000), idsOn('10.7.7', 2000)], [['demo'], ['demo']]);
});

test('the agent is blamed for an absent node only in a cluster that has one', () => {
  const hosts = ['10.0.0.3', '10.243.114.3'].map(
    (address) => ({ id: address, address, connection: { kind: 'connected' }, agentFailed: true }) as const,
  );
  const why = (report: HostReport): string | undefined =>
    clusterView('demo', 'demo', [report], hosts, null, 1000)?.members[2]?.status.why;
  const withAgent = reporter({ local: 1, ring: [1, 2] });
  const withoutAgent = reportOf(
    'h1',
    facts('db1', { quorum: said(recorded('knet.quorum-s').replace(/^ +3 +1 .*\n/m, '')) }),
  );
  assert.equal(why(withAgent), 'SSH works, but the agent on the host is not responding.');
  assert.equal(why(withoutAgent), 'SSH works, but the host does not report being a member of this cluster.');
});

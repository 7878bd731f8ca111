/** Tests that the app and `pvecm may-stop` give the same answer about the same node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readStopFacts } from '../../../agent/cli/health/pvecm-may-stop.ts';
import { finding, type Finding } from '../../../agent/core/health/finding.ts';
import { keepCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { measuredByPmxcfs } from '../../../agent/core/may-stop/measured.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { beginRollout } from '../../../agent/rollout/store.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { composeReport } from '../../../agent/rpc/report.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { examined, inventedCheckup } from '../../e2e/invented-checkup.ts';
import { withCapabilities } from '../../e2e/invented-clusters.ts';
import { memoryNode } from '../members/memory-node.ts';

interface Scene {
  /** The nodes in the ring beside pve1. */
  readonly others?: number[];
  /** The nodes that write their measurements into /etc/pve. */
  readonly measuring?: readonly number[];
  readonly change?: Rollout['change'];
  /** The findings of the last check-up. */
  readonly news?: readonly Finding[];
  /** Replaces fields of the report that the app gets, which is then one of an older agent. */
  readonly sent?: Partial<NodeReport>;
}

const FIREWALL: Rollout['change'] = {
  kind: 'firewall',
  files: [{ path: 'firewall/cluster.fw', before: null, after: '' }],
};

/** Asks about pve2: with the command on pve1, and in an app that is connected to pve1. */
async function answers({
  change,
  measuring = [1, 2, 3],
  news = [],
  others = [2, 3],
  sent,
}: Scene): Promise<[string, string]> {
  const node = memoryNode('pve1');
  const { ports } = node;
  const nodes = [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `pve${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `10.0.0.${id}` }],
  }));
  node.conf = newConf({ clusterName: 'c', transport: 'udpu', secauth: 'on', nodes });
  node.running.engine = true;
  node.others = others;
  const rrd = measuring.map((id) => `pve2-node/pve${id}:5000::1789000000:0.1:4:0.05:0:900:100:0:0:9:1:7:7\n`).join('');
  node.tree = new Map([['.rrd', rrd]]);
  if (change !== undefined) {
    await beginRollout(ports.tree, {
      id: 'a',
      author: 'ann',
      from: null,
      startedOn: 'pve1',
      startedMs: 0,
      change,
      nodes: [1, 2, 3],
      stages: [{ name: 'confirm', withinMs: 30_000 }],
      stage: 0,
      turn: null,
      undo: null,
      outcome: null,
    });
  }
  const status = ports.engine.status() ?? assert.fail('the node is in no cluster');
  const tree = { ...((await ports.tree.status()) ?? assert.fail()), mode: 'cluster', synced: true } as const;

  assert.ok(await keepCheckup(ports, news));
  const state = { status, tree, findings: [], trouble: null, unusedDatabase: null, guestsWaiting: null, waysOut: [] };
  const [ofCommand = assert.fail()] = await readStopFacts(ports, state, status.members.slice(1, 2));

  // The clock of a node in memory ends every wait at once, so the tree would seem to hang.
  const clock = { ...ports.clock, sleep: () => new Promise<void>(() => undefined) };
  const composed = await composeReport({ ...ports, clock }, tree, async () => [], { firewallTrial: () => null });

  const report = sent === undefined ? composed : { ...composed, hostname: 'pve1', ...sent };
  const reports = [{ hostId: 'h1', reachable: true, report, reportedMs: 0, heardMs: 0 }];
  const view = withCapabilities(clusterView('c', 'c', reports, [], null, 0) ?? assert.fail());
  const cluster = examined(view, inventedCheckup(view, news));
  const details = { ...measuredByPmxcfs(rrd), pacemaker: null, ownStorages: {} };
  const ofApp = factsOf({ cluster, guests: [], operations: [], details }, 2, 'off');
  return [describeStopAnswer(mayStop(ofCommand)), describeStopAnswer(mayStop(ofApp))];
}

const CASES: readonly (readonly [what: string, scene: Scene, says: RegExp])[] = [
  ['all is well', {}, /^Yes\.\n/],
  [
    'the check-up has found an error',
    { news: [finding('no-fencing', 'error', 'Pacemaker cannot fence pve3.')] },
    /^Yes, but the cluster is at risk\.\n {2}Pacemaker cannot fence pve3\.\n/,
  ],
  ['another node is off', { others: [2] }, /^No: the other nodes would lose quorum/],
  [
    '/etc/pve does not work on a node that gives no report',
    { measuring: [1, 2] },
    /^No: \/etc\/pve is not working on pve3/,
  ],
  ['a firewall is on trial', { change: FIREWALL }, /^No: .*\n {2}ann is changing the firewall on pve1\./],
  [
    'the cluster is being dissolved',
    { change: { kind: 'dissolution', leaving: [] } },
    /^No: .*\n {2}ann is dissolving/,
  ],
];

for (const [what, scene, says] of CASES) {
  test(what, async () => {
    const [command, app] = await answers(scene);
    assert.match(command, says);
    assert.equal(app, command);
  });
}

test('a firewall on trial counts with an older agent too, which reports it in another field', async () => {
  const [, app] = await answers({ change: FIREWALL, sent: { underWay: null } });
  assert.match(app, /^No: .*\n {2}ann is changing the firewall on pve1\. Wait until that change is finished\.\n/);
});

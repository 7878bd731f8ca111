/** The votes that the plan of a removal shows on a cluster without our agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { describeRemoval } from '../../../electron/host/drivers/adopted/membership/removal-plan.ts';
import { report } from '../app/node-reports.ts';

test('after "pvecm expected 1" the votes without a node come from the file, as Corosync takes them at the reload', () => {
  for (const [nodes, after] of [
    [2, { present: 1, expected: 1, quorum: 1 }],
    [3, { present: 1, expected: 2, quorum: 2 }],
  ] as const) {
    const engine = report({ local: 1, nodes, ring: [1] }).engine ?? assert.fail();
    const quorum = { ...engine.quorum, quorate: true, expectedVotes: 1, highestExpected: 1, quorum: 1 };
    const staying = engine.members.slice(0, -1).map((node) => ({ ...node, name: `pve${node.nodeId}` }));
    const conf = newConf({ clusterName: 'demo', transport: 'knet', secauth: 'on', nodes: staying });
    const plan = describeRemoval({ status: { ...engine, quorum }, view: { name: 'demo' } }, [nodes], conf);
    assert.deepEqual([plan.before, plan.after], [{ present: 1, expected: 1, quorum: 1 }, after]);
  }
});

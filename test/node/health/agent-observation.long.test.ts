/** The app gets the observation of a node from today's agent, and converts the report of a released one. Both run on a stored node. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { openAgent } from '../../../electron/host/agent/client.ts';
import { parseReport } from '../../../electron/host/agent/received.ts';
import { clusterView, shownReport } from '../../../electron/host/fleet/cluster-view.ts';
import { observedHostOf } from '../../../electron/host/fleet/host-report.ts';
import { StoredNode } from '../installation/stored-node.ts';
import { releasedSources, whyNoRelease } from '../released-agent.ts';

/** The last version whose agent sends no observation. */
const OLDER = '50290cc0cf8d43c9f60799ccb6529fb838de9174';

async function readReport(t: TestContext, node: StoredNode): Promise<NodeReport> {
  t.after(() => node.remove());
  await node.start();
  const child = node.open('rpc');
  const { stderr, stdin, stdout } = child;
  const closed = once(child, 'close').then(() => child.exitCode);
  const connection = {
    open: () => Promise.resolve({ stdin, stdout, stderr, closed, close: () => void child.kill() }),
    closed: closed.then(() => 'closed'),
  };
  const ignore = (): void => undefined;
  const agent = await openAgent(connection, { report: ignore, event: ignore, step: ignore, treeChanged: ignore });
  try {
    return await agent.watch();
  } finally {
    agent.close();
    await closed;
  }
}

const heard = (report: NodeReport) => ({ hostId: 'h1', reachable: true, reportedMs: 0, heardMs: 0, report });
const viewOf = (report: NodeReport) => clusterView('c', 'c', [heard(report)], [], null, 0) ?? assert.fail('no cluster');

test(
  'the agent supplies the observation, and the app assesses that one',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const node = new StoredNode();
    const report = await readReport(t, node);
    const { observation, ...fields } = report;
    assert.ok(observation !== undefined);
    assert.equal(observedHostOf(heard(report)).observation, observation);

    const conf = readFileSync(join(node.root, 'etc/corosync/corosync.conf'), 'utf8');
    const key = readFileSync(join(node.root, 'etc/corosync/authkey'));
    assert.deepEqual([observation.diskConf, observation.sharedConf, observation.keyDigest].map(valueOf), [
      conf,
      conf,
      createHash('sha256').update(key).digest('hex').slice(0, 12),
    ]);
    assert.ok(!JSON.stringify(report).includes(key.toString('base64').slice(0, 20)));
    assert.ok(!('observation' in shownReport(report)));

    // An older app has only the other fields, and this app has only those of an agent with a newer format.
    assert.equal(viewOf(report).health.label, 'Healthy');
    // The link priorities come from corosync.conf, which only the observation has.
    const view = viewOf(report);
    assert.deepEqual(view.topology.policy, { mode: 'first', priorities: { 0: 1 } });
    assert.deepEqual(viewOf(fields), { ...view, topology: { ...view.topology, policy: null } });
    assert.equal(parseReport({ ...report, observation: { ...observation, version: 2 } }).observation, undefined);
  },
);

test('the report of a released agent is converted', { skip: whyNoRelease }, async (t) => {
  const report = await readReport(t, new StoredNode(await releasedSources(OLDER)));
  assert.equal(report.observation, undefined);
  const { diskConf, engine } = observedHostOf(heard(report)).observation;
  assert.deepEqual([diskConf.state, valueOf(engine)?.quorum.quorate], ['unreadable', true]);
  const { health, members } = viewOf(report);
  assert.deepEqual([health.label, members.map(({ name, state }) => `${name} ${state}`)], ['Healthy', ['pve1 member']]);
});

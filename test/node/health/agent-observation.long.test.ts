/** The app makes an observation of the report of today's agent, and of released ones. All run on a stored node. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { openAgent } from '../../../electron/host/agent/client.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { observedHostOf } from '../../../electron/host/fleet/host-report.ts';
import { StoredNode } from '../installation/stored-node.ts';
import { releasedSources, whyNoRelease } from '../released-agent.ts';

/** A released agent, whose report has fewer fields. */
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

test('the report of the agent is converted, and has no key', { skip: process.platform !== 'linux' }, async (t) => {
  const node = new StoredNode();
  const report = await readReport(t, node);
  assert.equal(viewOf(report).health.label, 'Partly verified');
  const key = readFileSync(join(node.root, 'etc/corosync/authkey'));
  assert.ok(!JSON.stringify(report).includes(key.toString('base64').slice(0, 20)));
});

test('the report of a released agent is converted', { skip: whyNoRelease }, async (t) => {
  const report = await readReport(t, new StoredNode(await releasedSources(OLDER)));

  const { diskConf, engine } = observedHostOf(heard(report)).observation;
  assert.deepEqual([diskConf.state, valueOf(engine)?.quorum.quorate], ['unreadable', true]);
  const { health, members } = viewOf(report);
  assert.deepEqual(
    [health.label, members.map(({ name, state }) => `${name} ${state}`)],
    ['Partly verified', ['pve1 member']],
  );
});

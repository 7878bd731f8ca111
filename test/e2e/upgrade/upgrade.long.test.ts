/**
 * Tests the page with an invented cluster whose agents are older: it says so, and shows the plan of the upgrade.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostView } from '../../../electron/host/api.ts';
import { openPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

test('the page offers the upgrade of older agents, and nothing once all have the new one', async () => {
  const present = inventedSnapshot([{ name: 'prod', nodes: 3 }]);
  const hosts = present.hosts.map((host): HostView => {
    const isOlder = host.id === 'prod-1' || host.id === 'prod-3';
    return isOlder
      ? { ...host, agent: { kind: 'running', version: '0.5.0-a', upgrade: '0.6.0-b', gap: 'older' } }
      : host;
  });
  const server = await serveInvented({ ...present, hosts });
  const asked: string[] = [];
  server.api.upgradeAgents = async (clusterId, allowsQuorumLoss) => {
    asked.push(`${clusterId} ${allowsQuorumLoss}`);
    return { operation: 'none' };
  };
  server.api.planAgentUpgrade = async () => ({
    needsConsent: true,
    sentences: ['Writes to /etc/pve pause on all nodes.'],
    dependents: [{ id: 'ha', title: 'HA', verdict: 'warns', detail: 'It was asked about the upgrade.' }],
  });
  const view = await openPage(server.address());
  try {
    await view.page.getByRole('navigation').waitFor();
    await view.page.evaluate("location.hash = '#/topology'");
    const panel = view.page.getByTestId('upgrade');
    await panel.getByText('An agent upgrade is available for pve1, pve3.').waitFor();
    await panel.getByText('this app changes nothing else in the cluster').waitFor();
    await panel.getByRole('button', { name: 'Upgrade all nodes' }).click();
    await view.page.getByRole('dialog', { name: 'Upgrade the nodes of prod?' }).waitFor();
    await view.page.getByTestId('dependent-answers').getByText('It was asked about the upgrade.').waitFor();
    await view.page.getByText('Writes to /etc/pve pause on all nodes.').waitFor();
    assert.deepEqual(asked, []);
    await view.page.getByTestId('upgrade-confirm').click();
    for (const end = Date.now() + 5_000; asked.length === 0 && Date.now() < end;) await view.page.waitForTimeout(20);
    assert.deepEqual(asked, ['prod true']);
    server.show(present);
    await panel.waitFor({ state: 'detached' });
    assert.deepEqual(view.complaints, []);
  } finally {
    await view.close();
    await server.close();
  }
});

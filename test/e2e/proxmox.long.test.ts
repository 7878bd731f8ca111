/** Tests the pages on an invented cluster of Proxmox VE: a trial of the firewall, and the button for a stranded node. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { finding } from '../../agent/health/finding.ts';
import type { AdoptedCluster, Snapshot } from '../../electron/host/api.ts';
import { openPage, type OpenPage } from './app.ts';
import { inventedSnapshot, withCapabilities } from './invented-clusters.ts';
import { serveInvented } from './serve-invented.ts';

const FILE = 'firewall/cluster.fw';

function withStrandedNode(): Snapshot {
  const snapshot = inventedSnapshot([{ name: 'virt', nodes: 3, off: [3] }], 0);
  const node = { manager: 'proxmox', corosync: '3.1.9', programs: [], running: true, links: [] } as const;
  const stranded = finding('stranded', 'error', 'pve3 cannot return to the ring: it has version 3 of corosync.conf.', {
    evidence: [{ node: 'pve3', text: '/etc/corosync/corosync.conf has config_version 3.' }],
    remedy: { text: 'It needs the file of the cluster.', action: { kind: 'bring-back', nodeId: 3, name: 'pve3' } },
  });
  const adopted: AdoptedCluster = {
    manager: 'proxmox',
    versions: 'Corosync 3.1.9',
    dialect: 'corosync3',
    can: [],
    cannot: [],
    offers: [],
  };
  return {
    ...snapshot,
    clusters: snapshot.clusters.map((cluster) => withCapabilities({ ...cluster, adopted, findings: [stranded] })),
    hosts: snapshot.hosts.map((host) => ({
      ...host,
      agent: { kind: 'absent' },
      adopted: { ...node, statistics: null, gaps: [] },
      filesOverSsh: true,
    })),
  };
}

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
/** The node that the page has asked to bring back. */
const asked = Promise.withResolvers<number>();
before(async () => {
  served = await serveInvented(withStrandedNode());
  served.api.bringBack = async (_, nodeId) => {
    asked.resolve(nodeId);
    return { operation: 'bring-back' };
  };
  view = await openPage(served.address());
});
after(async () => {
  await view.close();
  await served.close();
});

test('a stranded node has a button that brings it back', { timeout: 60_000 }, async () => {
  const button = view.page.getByRole('button', { name: 'Bring pve3 back' });
  await button.waitFor();
  await view.screenshot('proxmox-stranded');
  await button.click();
  assert.equal(await asked.promise, 3);
});

test('the page Firewall writes no file itself, but starts a trial', async () => {
  const { page, complaints } = view;
  await page.evaluate("location.hash = '#/firewall'");
  await page.getByTestId('first-firewall').click();
  const last = page.getByTestId('given-last');
  await last.getByText('Allow incoming tcp port 8006 from 10.10.10.0/24').waitFor();
  await last.getByText('reach the SPICE proxy.').waitFor();
  await view.screenshot('proxmox-firewall');
  await page.emulateMedia({ colorScheme: 'light' });
  await page.getByTestId('given-first').getByRole('button').click();
  await page.getByTestId('given-first').getByText('Proxmox VE lets IGMP through').first().waitFor();
  await view.screenshot('proxmox-firewall-light');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.getByTestId('firewall-apply').click();
  await page.getByTestId('firewall-dialog').getByText('logs in to every node anew').waitFor();
  await view.screenshot('proxmox-firewall-dialog');
  await page.getByTestId('firewall-go').click();
  await page.getByTestId('trial-keep').waitFor();
  await assert.rejects(served.files.readFile('', FILE), /ENOENT/);
  await page.getByTestId('trial-keep').click();
  await page.getByTestId('unsaved-edit').waitFor({ state: 'detached' });
  assert.deepEqual(complaints, []);
});

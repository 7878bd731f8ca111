/** Tests the pages on an invented cluster of Proxmox VE: a trial of the firewall, and the button for a stranded node. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { withEntry } from '../../../../agent/core/health/faults/catalogue.ts';
import { finding } from '../../../../agent/core/health/finding.ts';
import type { AdoptedCluster, Snapshot } from '../../../../electron/host/api.ts';
import { leftoversOf } from '../../../../electron/host/drivers/proxmox/leftovers.ts';
import { FORMER_NODE, keyOf } from '../../../unit/adopted/former-node.ts';
import { SimulatedCluster } from '../../../unit/repair/simulated-cluster.ts';
import { openPage, type OpenPage } from '../../app.ts';
import { inventedSnapshot, withCapabilities } from '../../invented-clusters.ts';
import { examined, withRepairOffer } from '../../invented-checkup.ts';
import { serveInvented } from '../../serve-invented.ts';
import { repairButtonIn } from '../../repair/repair-button.ts';

const FILE = 'firewall/cluster.fw';

const STATISTICS = { tokenLost: 1, messagesSent: 120_450, messagesReceived: 240_112, retransmits: 0, ringsFormed: 3 };
const MEASURED = { link: 0, latencyUs: 438, latencyMaxUs: 1146, mtu: 1397, sendErrors: 0 };
const linksOf = (self: number) =>
  [1, 2, 3].flatMap((peer) =>
    peer === self ? [] : { ...MEASURED, peer, connected: peer < 3, downs: peer < 3 ? 0 : 1 },
  );

function withStrandedNode(): Snapshot {
  const snapshot = inventedSnapshot([{ name: 'virt', nodes: 3, off: [3] }], 0);
  const node = { manager: 'proxmox', corosync: '3.1.9', programs: [], running: true } as const;
  const stranded = finding('stranded', 'error', 'pve3 cannot rejoin the cluster: it has version 3 of corosync.conf.', {
    evidence: [{ node: 'pve3', text: '/etc/corosync/corosync.conf has config_version 3.' }],
    remedy: 'It needs the file of the cluster.',
  });
  const adopted: AdoptedCluster = {
    manager: 'proxmox',
    versions: 'Corosync 3.1.9',
    dialect: 'corosync3',
    offers: [],
  };
  return {
    ...snapshot,
    clusters: snapshot.clusters.map((cluster) =>
      withCapabilities({ ...cluster, adopted, findings: [withEntry(stranded)] }),
    ),
    hosts: snapshot.hosts.map((host, index) => ({
      ...host,
      agent: { kind: 'absent' },
      adopted: { ...node, links: linksOf(index + 1), statistics: STATISTICS, gaps: [] },
      filesOverSsh: true,
    })),
  };
}

const clock = finding('clock', 'warning', 'The clock of pve2 is 1.2 s ahead of the others.', {
  evidence: [{ node: 'pve2', text: '"date" is at least 1204 ms later than on pve1.' }],
  remedy: { text: 'Synchronise the clocks.', command: 'timedatectl status' },
});
let hasMoreFaults = false;
let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
/** The cluster for which the page has asked for a repair plan. */
const asked = Promise.withResolvers<string>();
const cleaned = Promise.withResolvers<string[]>();
let hasFormerNode = false;
before(async () => {
  served = await serveInvented(withRepairOffer(withStrandedNode(), 'Update corosync.conf on pve3'));
  served.api.planRepair = async (clusterId) => {
    asked.resolve(clusterId);
    return { ...new SimulatedCluster('proxmox', 3).plan(), id: 'plan' };
  };
  served.api.leftovers = async () => (hasFormerNode ? [{ name: 'pve4', leftovers: leftoversOf(FORMER_NODE) }] : []);
  served.api.fileHistory = async () => ({ rule: 'proxmox', versions: [] });
  served.api.cleanUp = async (_, node, ids) => {
    cleaned.resolve([node, ...ids]);
    return { operation: 'clean-up' };
  };
  const { firewall } = served.api;
  const one = { node: 'pve1', address: '10.10.10.1' };
  const two = { node: 'pve2', address: '10.10.10.2' };
  const ssh = { purpose: 'SSH', protocol: 'tcp', port: 22 } as const;
  const flows = [
    { ...ssh, from: one, to: two },
    { ...ssh, from: two, to: one },
  ];
  served.api.firewall = async (id) => ({ ...(await firewall(id)), flows });
  const first = served.api.checkUp;
  served.api.checkUp = async (id) => {
    const checkup = await first(id);
    if (!hasMoreFaults) return checkup;
    const silent = [{ name: 'pve3', reason: 'it is not in the list of hosts' }];
    const last = {
      ...checkup,
      findings: [...checkup.findings, clock],
      news: [clock],
      examined: ['pve1', 'pve2'],
      silent,
    };
    const shown = withStrandedNode();
    served.show({ ...shown, clusters: shown.clusters.map((one) => examined(one, last)) });
    return last;
  };
  view = await openPage(served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('a stranded node has a button that opens the repair', { timeout: 60_000 }, async () => {
  const button = repairButtonIn(view.page.getByTestId('finding-stranded'));
  await button.waitFor();
  await view.screenshot('proxmox-stranded');
  await button.click();
  assert.equal(await asked.promise, withStrandedNode().clusters[0]?.id);
  await view.page.getByTestId('repair-dialog').getByRole('button', { name: 'Cancel' }).click();
});

test('the check-up has run by itself, and a second one shows its evidence, commands and gaps', async () => {
  const { page } = view;
  const panel = page.getByTestId('health');
  await panel.getByText('Last full check').waitFor();
  hasMoreFaults = true;
  await panel.getByRole('button', { name: 'Run the health check' }).click();
  await panel.getByText(clock.message).click();
  await panel.getByTestId('finding-clock').getByText('Evidence').click();
  await panel.getByText('Not checked: 1').click();
  for (const text of ['1204 ms later', 'timedatectl status', 'All checks on pve3'])
    await panel.getByText(text).waitFor();
  await page.emulateMedia({ colorScheme: 'light' });
  await view.screenshot('checkup-panel');
  await page.emulateMedia({ colorScheme: 'dark' });
});

test('the page Network shows what Corosync measures, and blames no link for an absent node', async () => {
  await view.page.evaluate("location.hash = '#/network'");
  const links = view.page.getByTestId('corosync-links');
  await links.getByRole('row', { name: /^pve1 pve2 0 up 438 µs/ }).waitFor();
  await links.getByRole('row', { name: /^pve1 pve3 0 node offline/ }).waitFor();
  await view.screenshot('proxmox-network');
});

test('the page Firewall writes no file itself, but starts a trial', async () => {
  const { page, complaints } = view;
  await page.evaluate("location.hash = '#/firewall'");
  await page.getByTestId('first-firewall').click();
  const last = page.getByTestId('given-last');
  await last.getByText('Allow incoming tcp port 8006 from 10.10.10.0/24').waitFor();
  await last.getByText('allows access to the SPICE proxy from').waitFor();
  await view.screenshot('proxmox-firewall');
  await page.emulateMedia({ colorScheme: 'light' });
  await page.getByTestId('given-first').getByRole('button').click();
  await page.getByTestId('given-first').getByText('Proxmox VE allows IGMP').first().waitFor();
  await view.screenshot('proxmox-firewall-light');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.getByTestId('firewall-apply').click();
  await page.getByTestId('firewall-dialog').getByText('logs in to each node again').waitFor();
  await view.screenshot('proxmox-firewall-dialog');
  await page.getByTestId('firewall-go').click();
  await page.getByTestId('trial-keep').waitFor();
  await assert.rejects(served.files.readFile('', FILE), /ENOENT/);
  await page.getByTestId('trial-keep').click();
  await page.getByTestId('unsaved-edit').waitFor({ state: 'detached' });
  assert.deepEqual(complaints, []);
});

test('a rule that cuts the nodes off has a warning', async () => {
  const { page } = view;
  served.files.write(FILE, '[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT) -source 192.0.2.7\nIN DROP\n');
  await page.getByText('This rule blocks traffic between the nodes.').first().waitFor();
  await view.screenshot('proxmox-firewall-warning');
});

test('what a former node has left is listed, and only the ticked things are cleaned up', async () => {
  const { page } = view;
  hasFormerNode = true;
  await page.evaluate("location.hash = '#/topology'");
  await page.getByTestId('leftovers').waitFor();
  await view.screenshot('proxmox-leftovers');
  await page.getByTestId('leftovers').getByRole('button').click();
  const dialog = page.getByTestId('leftovers-dialog');
  await dialog.getByText('The backup job "nightly" runs only on pve4').waitFor();
  await view.screenshot('proxmox-leftovers-dialog');
  await page.emulateMedia({ colorScheme: 'light' });
  await dialog.getByText(`${keyOf('pve4')} root@pve4`).waitFor();
  assert.equal(await dialog.getByRole('checkbox', { name: /host key/ }).isChecked(), false);
  for (const name of [/HA /, /storage/, /replication/])
    for (const box of await dialog.getByRole('checkbox', { name }).all()) await box.uncheck();
  await view.screenshot('proxmox-leftovers-light');
  await page.getByTestId('clean-up').click();
  assert.deepEqual(
    (await cleaned.promise).map((id) => id.split(' ')[0]),
    ['pve4', 'corosync', 'priv/authorized_keys', 'folder'],
  );
});

test('the question before a deletion says where the copy stays', async () => {
  const { page } = view;
  await served.files.writeFile('', 'note', Buffer.from('text').toString('base64'), null);
  await page.evaluate("location.hash = '#/files'");
  await page.getByTestId('file-note').click();
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('menuitem', { name: 'Delete…' }).click();
  await page.getByText('A copy of each file is saved in /var/lib/pve-cluster/backup').waitFor();
  await view.screenshot('proxmox-delete-file');
  await page.keyboard.press('Escape');
});

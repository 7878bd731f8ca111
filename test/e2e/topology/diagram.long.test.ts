/** The topology in every kind of state, on invented clusters and on recorded real ones. With --pictures it saves them in artefacts/diagram. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import type { ClusterView, Snapshot } from '../../../electron/host/api.ts';
import { findBrokenView, findHealthyView, listBrokenViews } from '../../broken-states/recorded-views.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, wantsPictures, type OpenPage } from '../app.ts';
import { cablingOf, nic, wellCabled } from '../invented-cabling.ts';
import { inventedSnapshot, type InventedCluster } from '../invented-clusters.ts';
import { inventedGuest } from '../invented-guests.ts';
import { serveInvented } from '../serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let page: Page;
const at = (id: string): Locator => page.getByTestId(id);
const shows = (id: string, text: string | RegExp): Promise<void> => at(id).filter({ hasText: text }).first().waitFor();

const invent = (cluster: Omit<InventedCluster, 'name'>): Snapshot =>
  inventedSnapshot([{ name: 'prod', cabling: wellCabled, ...cluster }]);
const withCluster = (cluster: ClusterView): Snapshot => ({ ...inventedSnapshot([], 1), clusters: [cluster] });

/** Two of the four looks are enough to see both themes and both sizes. */
async function review(name: string, checksAccess = false): Promise<void> {
  if (wantsPictures) {
    await page.setViewportSize({ width: 1100, height: 700 });
    await page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot(`diagram/${name}-small`);
    await page.setViewportSize({ width: 1440, height: 900 });
    await page.emulateMedia({ colorScheme: 'dark' });
  }
  await view.screenshot(`diagram/${name}`);
  if (checksAccess) assert.deepEqual(await accessibilityProblems(page), [], name);
}

before(async () => {
  served = await serveInvented(invent({ nodes: 3 }));
  const guests = ['web', 'mail', 'db-primary', 'dns', 'ci-runner', 'wiki', 'proxy'].map((name, index) =>
    inventedGuest(100 + index, { name, node: `pve${(index % 3) + 1}`, state: index === 5 ? 'off' : 'running' }),
  );
  served.api.guests = async (clusterId) => ({ guests: clusterId === 'prod' ? guests : [], missing: [] });
  served.api.forecastFailure = async (_, nodeIds, isQuorate) => ({
    isQuorate,
    resets: [],
    effects: [{ name: `service of node ${nodeIds.join()}`, fate: 'moves', to: ['pve2'] }],
    basis: 'Predicted by the test.',
  });
  view = await openPage(served.address());
  page = view.page;
});

after(async () => {
  await view?.close();
  await served?.close();
});

test('a healthy cluster shows its links, addresses and guests', async () => {
  await shows('legend-link-0', /10\.10\.10\.0\/24\s*priority 1\s*active/);
  await shows('legend-link-1', /10\.10\.20\.0\/24\s*priority 1\s*standby/);
  await shows('node-pve1', /10\.10\.10\.1.*10\.10\.20\.1.*web.*dns/s);
  await review('3-healthy', true);
});

test('remote and guest nodes stand beside the ring, with their resources', async () => {
  const [cluster = assert.fail()] = invent({ nodes: 3 }).clusters;
  const services = { role: null, mode: null, fencing: null, failures: [] };
  const remoteNodes = [
    { ...services, name: 'edge1', container: null, state: 'online', resources: [{ id: 'worker', note: null }] },
    { ...services, name: 'guest1', container: 'vm1', state: 'offline', resources: [] },
  ];
  served.show(withCluster({ ...cluster, topology: { ...cluster.topology, remoteNodes } }));
  await shows('remote-nodes', /edge1 remote node\s*worker\s*guest1 guest node\s*offline/);
  await review('remote-nodes', true);
  served.show(invent({ nodes: 3 }));
  await at('remote-nodes').waitFor({ state: 'detached' });
});

test('no failure moves a node', async () => {
  const measure = async (): Promise<unknown> => {
    await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
    return Promise.all([1, 2, 3].map((node) => at(`node-pve${node}`).boundingBox()));
  };
  const healthy = await measure();
  for (const [name, fault, id, text] of [
    ['link-down', { brokenLink: [2] }, 'legend-link-1', 'partly down'],
    ['node-down', { off: [2] }, 'node-pve2', 'Offline'],
    ['no-quorum', { off: [2, 3] }, 'quorum-summary', 'No quorum'],
    ['split', { apart: [3] }, 'node-pve3', 'Partition B'],
  ] as const) {
    served.show(invent({ nodes: 3, ...fault }));
    await shows(id, text);
    assert.deepEqual(await measure(), healthy, name);
    await review(`3-${name}`, name === 'split');
  }
});

test('a link is selected by keyboard, and shows all pairs and its physical path', async () => {
  served.show(invent({ nodes: 3, brokenLink: [2] }));
  await at('node-pve1').getByRole('button').first().focus();
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Space');
  await page.getByRole('region', { name: 'Details of pve2' }).waitFor();
  for (const key of ['Tab', 'Tab', 'Space']) await page.keyboard.press(key);
  await shows('link-details', /Link 1\s*partly down/);
  await at('link-details')
    .getByRole('row', { name: /^pve1 down 1 flap \d+ µs MTU 1500 0 flaps$/ })
    .waitFor();
  await review('link-selected', true);
  await page.getByRole('button', { name: 'Show the physical path' }).click();
  await shows('cabling', /active-backup.*VLAN 20.*vmbr0/s);
  await review('cabling', true);
  await page.getByRole('button', { name: 'Close details' }).click();
});

test('What if fails a switch and a NIC, and says what moves or stops', async () => {
  served.show(
    invent({
      nodes: 3,
      cabling: (node) =>
        cablingOf(node, nic('eno1', 'tor-a', node), nic('eno2', node === 1 ? 'tor-a' : 'tor-b', node + 8)),
    }),
  );
  await at('health-quorum').getByRole('button', { expanded: true }).waitFor();
  await shows('survives', /Any one switch\s*Nodes depend on tor-a\.\s*no/);
  await shows('findings', 'All links of pve1 depend on the switch tor-a');
  await at('cabling').getByRole('button', { name: 'tor-a' }).click();
  await shows('what-if-outcome', /Stays quorate.*pve1 would be cut off.*service of node 1\s*moves to pve2/s);
  await review('what-if-switch', true);
  await page.locator('[data-part="nic 2 eno2"]').click();
  await shows('what-if-outcome', 'No quorum');
  await page.keyboard.press('Escape');
  await at('view-ring').click();
  await at('node-pve1').click({ modifiers: ['Alt'] });
  await shows('what-if-guests', /web.*dns/);
  await review('what-if-node');
  await page.keyboard.press('Escape');
});

test('two, eight and 32 nodes fit on the ring', async () => {
  for (const cluster of [
    { nodes: 2 },
    { nodes: 8, off: [4], maintenance: [7], detour: { between: [2, 6], through: 1 } },
    { nodes: 8, apart: [3, 4, 7] },
    { nodes: 32, off: [9], brokenLink: [20] },
  ] as const) {
    served.show(invent(cluster));
    await page.getByText(`${cluster.nodes} nodes on 2 links`).waitFor();
    await at('view-ring').click();
    await at('ring')
      .getByRole('listitem')
      .nth(cluster.nodes - 1)
      .waitFor();
    assert.equal(await at('draft-table').count(), 0);
    await review(`${cluster.nodes}-nodes${'apart' in cluster ? '-split' : ''}`, cluster.nodes === 32);
  }
});

test('real Pacemaker and Proxmox VE clusters show what runs where, also in a split brain', async () => {
  served.show(withCluster(findHealthyView('pcs')));
  await at('ring').getByText('DC', { exact: true }).waitFor();
  await at('ring').getByRole('img', { name: 'promoted' }).waitFor();
  await page.getByRole('navigation').getByRole('link', { name: 'Resources' }).waitFor();
  await review('pcs', true);
  served.show(withCluster(findBrokenView('pcs', 'split-brain')));
  await shows('island-summary', 'Split brain');
  await review('pcs-split-brain');
  served.show(withCluster(findHealthyView('proxmox')));
  await shows('ring', /vm:\d+.*Watchdog armed/s);
  await review('proxmox');
});

test('an outage is marked in the diagram, and the open check has its cause, effect and action', async () => {
  const find = (fault: string): Snapshot => withCluster(findBrokenView('proxmox', fault));
  served.show(find('running-twice'));
  await shows('health-workloads', /Cause.*running twice: on hp1 and hp3.*Effect.*The copies.*Action/s);
  assert.deepEqual(await at('alarm-label').allInnerTexts(), ['Double start', 'Double start']);
  assert.equal(await page.locator('.marked[data-node]').count(), 2);
  await review('running-twice', true);
  await page.getByRole('button', { name: /^Workloads/ }).click();
  await page.locator('.marked[data-node]').first().waitFor({ state: 'detached' });
  // A guest is known to be down only where the app is connected to its node.
  const isDown = ({ health }: ClusterView): boolean =>
    health.outages.some(({ fate, id }) => id === 'vm:101' && fate === 'down');
  served.show(withCluster(listBrokenViews('proxmox').find(isDown) ?? assert.fail()));
  await shows('stopped-workloads', /Not running\s*vm:101.*\w\./s);
  await review('service-down', true);
});

test('stopped workloads are drawn with their reasons, and raise no alarm', async () => {
  const healthy = findHealthyView('pcs');
  const off = [
    { ids: ['shop-ip', 'shop-web'], reason: 'Depends on db, which is kept unpromoted by its target-role.' },
    { ids: ['report'], reason: 'Depends on old, which is disabled.' },
    { ids: ['old'], reason: 'Stopped by an administrator.' },
  ];
  served.show(withCluster({ ...healthy, topology: { ...healthy.topology, off } }));
  await shows('off-workloads', /Stopped\s*shop-ip\s*shop-web\s*Depends on db.*target-role/s);
  assert.equal(await at('stopped-workloads').count(), 0);
  await review('stopped-on-purpose', true);
  await page.getByRole('button', { name: 'Show 1 more' }).click();
  await shows('off-workloads', /old\s*Stopped by an administrator/);
});

test('What if shows its own votes in the diagram', async () => {
  served.show(invent({ nodes: 3 }));
  await shows('quorum-summary', '3 of 3 votes');
  for (const name of ['pve1', 'pve2']) await at(`node-${name}`).click({ modifiers: ['Alt'] });
  await shows('quorum-summary', /No quorum\s*1 of 3 votes.*simulated/s);
  await page.keyboard.press('Escape');
});

test('the QDevice dialog preselects the host that has corosync-qnetd', async () => {
  const snapshot = inventedSnapshot([{ name: 'prod', nodes: 2 }], 2);
  served.show({
    ...snapshot,
    hosts: snapshot.hosts.map((host) => (host.id === 'free-2' ? { ...host, hasQnetd: true } : host)),
  });
  await at('host-spare2').waitFor();
  await at('cluster-menu').click();
  await page.getByRole('menuitem', { name: 'Add a QDevice…' }).click();
  assert.equal(await at('qdevice-dialog').getByLabel('Host').inputValue(), 'free-2');
  assert.deepEqual(view.complaints, []);
});

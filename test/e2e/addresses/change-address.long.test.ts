/** The dialog for new addresses, with the real plan on invented nodes. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { contains } from '../../../agent/core/changes/addresses/cidr.ts';
import type { AddressChangeRequest, BackendApi } from '../../../electron/host/api.ts';
import { cibLine, inventCluster, mustPlan, primitive, textLine } from '../../unit/addresses/invented-nodes.ts';
import { openPage, type OpenPage } from '../app.ts';
import { snapshotOfType } from '../invented-types.ts';
import { serveInvented } from '../serve-invented.ts';

const FACTS = [
  'file 10.0.0.2 /etc/pve/firewall/cluster.fw',
  textLine('storage.cfg', 'nfs: nas\n\tserver 10.0.0.20\n\texport /guests\n'),
];
let cluster = inventCluster(FACTS);
let snapshot = snapshotOfType('proxmox');
let withoutNic: readonly string[] = [];
const started: AddressChangeRequest[] = [];

const calls: Partial<BackendApi> = {
  nodeInterfaces: async () =>
    cluster.nodes.map(({ name, network, nodeId }) => ({
      nodeId,
      name,
      freeNics: withoutNic.includes(name) ? [] : ['eno3'],
      addresses: network.addresses.map((own) =>
        contains(own, '10.0.0.254')
          ? { ...own, link: 0, gateway: '10.0.0.254' }
          : { ...own, link: null, gateway: null },
      ),
    })),
  machines: async () =>
    (snapshot.clusters[0]?.members ?? []).map(({ addresses, name, nodeId }) => ({
      nodeId,
      name,
      isCurrent: true,
      addresses: addresses.map(({ address }) => ({ address, prefix: 24 })),
    })),
  async planAddressChange(_, request) {
    const steps = [{ id: 'add-address', title: 'Add the new address', where: 'pve2', command: null }];
    const { confirmations, uses } = mustPlan(cluster, request);
    const checks = uses.flatMap((use) => (use.verdict === 'refuses' ? { ...use, state: 'fail' as const } : []));
    return { tool: null, checks, steps, losses: [], tolerance: null, confirmations, passwords: [], uses };
  },
  async changeAddresses(_, request) {
    started.push(request);
    return { operation: 'change' };
  },
};

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(snapshot);
  Object.assign(served.api, calls);
  view = await openPage(served.address());
  view.page.setDefaultTimeout(30_000);
});
after(async () => {
  await view?.close();
  await served?.close();
});

/** `named`: what the confirmations must name. */
async function reviewAndStart(
  picture: string,
  named: readonly string[] = [],
): Promise<AddressChangeRequest | undefined> {
  const { page } = view;
  await view.screenshot(`${picture}-form`);
  await page.getByTestId('review-address-change').click();
  await page.getByTestId('dependent-answers').waitFor();
  await view.screenshot(`${picture}-plan`);
  for (const subject of named) {
    assert.ok(await page.getByTestId('start-address-change').isDisabled());
    await page.getByRole('checkbox', { name: subject }).check();
  }
  await page.getByTestId('start-address-change').click();
  await page.getByTestId('change-address-dialog').waitFor({ state: 'detached' });
  return started.at(-1);
}

test('the menu of a node changes its address, and a refusal keeps the form', async () => {
  const { page } = view;
  await page.locator('[data-node="2"]').first().click({ button: 'right' });
  await page.getByTestId('menu-change-address').click();
  await page.getByLabel('New address of pve2').fill('10.0.0.3');
  await page.getByTestId('review-address-change').click();
  assert.match((await page.getByTestId('address-refused').textContent()) ?? '', /pve3 already has 10.0.0.3/);
  await page.getByLabel('New address of pve2').fill('10.0.0.102');
  assert.deepEqual((await reviewAndStart('address', ['the storage nas', 'cluster.fw']))?.nodes, [
    { nodeId: 2, from: '10.0.0.2', to: '10.0.0.102' },
  ]);
});

test('a new subnet fills in all addresses and the gateway, and a floating address blocks it', async () => {
  const { page } = view;
  await page.getByTestId('open-palette').click();
  await page.getByRole('combobox', { name: 'Search or run a command' }).fill('Change subnet of link 0');
  await page.getByRole('option').filter({ hasText: 'Change subnet of link 0' }).first().click();
  await page.getByTestId('new-subnet').fill('10.9.0.0/24');
  cluster = inventCluster([...FACTS, cibLine(primitive('vip', 'ocf:IPaddr2', { ip: '10.0.0.50' }))]);
  await page.getByTestId('review-address-change').click();
  await page.getByText('could no longer start 10.0.0.50').waitFor();
  await view.screenshot('subnet-refused');
  assert.ok(await page.getByTestId('start-address-change').isDisabled());
  await page.getByRole('button', { name: 'Back' }).click();
  cluster = inventCluster(FACTS);
  const nodes = [1, 2, 3].map((nodeId) => ({ nodeId, from: `10.0.0.${nodeId}`, to: `10.9.0.${nodeId}/24` }));
  assert.deepEqual(await reviewAndStart('subnet', ['the storage nas', 'cluster.fw']), {
    kind: 'change',
    nodes,
    gateway: '10.9.0.254',
  });
});

test('Add link names the nodes without a free interface, and then gives free interfaces their addresses', async () => {
  const { page } = view;
  withoutNic = ['pve2', 'pve3'];
  await page.evaluate("location.hash = '#/configuration'");
  await page.getByRole('button', { name: 'Add link' }).first().click();
  await page.getByTestId('assign-nics').click();
  const dialog = page.getByTestId('change-address-dialog');
  await dialog.getByText(/pve2 and pve3 have no free interface\..*Add a NIC/).waitFor();
  assert.equal(await dialog.getByRole('textbox').or(page.getByTestId('review-address-change')).count(), 0);
  await view.screenshot('new-link-no-interface');
  withoutNic = [];
  await dialog.getByRole('button', { name: 'Check again' }).click();
  await page.getByTestId('new-subnet').fill('10.5.0.0/24');
  const nodes = [1, 2, 3].map((nodeId) => ({ nodeId, device: 'eno3', to: `10.5.0.${nodeId}/24` }));
  assert.deepEqual(await reviewAndStart('new-link'), { kind: 'add-link', nodes });
});

test('the editor checks the changed file against the new addresses of the nodes', async () => {
  const { page } = view;
  const clusters = snapshot.clusters.map((one) => ({
    ...one,
    configVersion: one.configVersion + 1,
    members: one.members.map((member) => ({
      ...member,
      addresses: [...member.addresses, { link: 5, address: `10.5.0.${member.nodeId}` }],
    })),
  }));
  snapshot = { ...snapshot, clusters };
  served.show(snapshot);
  await page.getByText('10.5.0.2', { exact: true }).first().waitFor();
  await page.getByText('is not assigned to any interface').first().waitFor({ state: 'detached' });
});

/** Walks the manual's table of procedures: on each type of cluster the page reaches a procedure, or gives the reason and the command. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { TABLE_COLUMNS } from '../../../build/procedure-table.ts';
import type { BackendApi, Snapshot, Unavailable } from '../../../electron/host/api.ts';
import { leftoversOf } from '../../../electron/host/drivers/proxmox/leftovers.ts';
import { capabilitiesOf } from '../../../electron/host/drivers/capabilities.ts';
import { DRIVERS } from '../../../electron/host/drivers/pick-driver.ts';
import { PROCEDURE_IDS } from '../../../electron/host/drivers/procedures.ts';
import { FORMER_NODE } from '../../unit/adopted/former-node.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedGuest, inventedGuests } from '../invented-guests.ts';
import { inventedHaCalls } from '../invented-ha.ts';
import { snapshotOfType } from '../invented-types.ts';
import { serveInvented } from '../serve-invented.ts';
import { CALLED, WAYS, type Way } from './procedure-ways.ts';

const guests = inventedGuests();
guests.shown = { guests: [inventedGuest(101, { name: 'web1' })], missing: [] };
const tank = { id: 'tank', type: 'dir', state: 'active', why: null, isShared: false, options: {} } as const;
const replaced: string[] = [];
const ownCalls: Partial<BackendApi> = {
  openGuestConsole: () => Promise.reject(new Error(CALLED)),
  leftovers: async () => [{ name: 'pve4', leftovers: leftoversOf(FORMER_NODE) }],
  storages: async () => ({
    nodes: [{ node: 'pve1', storages: [{ ...tank, content: ['iso'], total: 100, used: 1, free: 99 }] }],
    available: [],
    notes: [],
  }),
  replaceKey: async (_, fingerprint) => {
    replaced.push(fingerprint);
    return { backup: 'known_hosts.bak' };
  },
};

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(snapshotOfType('agent'), {}, { 'storage.cfg': '' });
  Object.assign(served.api, guests.calls, inventedHaCalls().calls, ownCalls);
  const { planConf } = served.api;
  served.api.planConf = async (...args) => ({ ...(await planConf(...args)), method: 'whole-restart' });
  view = await openPage(served.address());
  view.page.setDefaultTimeout(20_000);
});
after(async () => {
  await view?.close();
  await served?.close();
});

async function load(snapshot: Snapshot, screen = 'topology'): Promise<void> {
  served.show(snapshot);
  // The page would restore the console of an earlier step, with its message.
  await view.page.evaluate(`sessionStorage.clear(); location.hash = '#/${screen}'`);
  await view.page.reload();
  await view.page.getByTestId(screen === 'topology' ? 'cluster-menu' : 'open-palette').waitFor();
}

async function returnToTopology(): Promise<void> {
  const { page } = view;
  await page.keyboard.press('Escape');
  await page.locator('[role="menu"], [role="dialog"]').waitFor({ state: 'detached' });
  await page.evaluate("location.hash = '#/topology'");
  await page.getByTestId('cluster-menu').waitFor();
}

function assertExplains(text: string | null, { command = '', reason }: Unavailable): void {
  for (const part of [reason, command]) assert.ok(text?.includes(part), `"${part}" is missing in "${text}"`);
}

async function walk({ entry, reached, reasonOn }: Way, unavailable: Unavailable | undefined): Promise<void> {
  const { page } = view;
  const found = await entry(page);
  if (unavailable === undefined) {
    await found.click();
    await reached(page).waitFor();
  } else if (typeof reasonOn === 'object') {
    assert.equal(await found.count(), 0);
    await page.evaluate(`location.hash = '#/${reasonOn.screen}'`);
    assertExplains(await page.getByText(unavailable.reason).textContent(), unavailable);
  } else if (unavailable.isNeedless === true) {
    assert.equal(await found.count(), 0);
  } else {
    assert.equal(await found.getAttribute('aria-disabled'), 'true');
    assertExplains(await found.textContent(), unavailable);
  }
  await returnToTopology();
}

for (const { heading, type } of TABLE_COLUMNS) {
  test(`${heading}: each procedure is reached, or has its reason and its command`, async () => {
    const { page } = view;
    const { procedures } = capabilitiesOf(DRIVERS[type]);
    const healthy = snapshotOfType(type);
    const failures: string[] = [];
    await load(healthy);
    if (type !== 'agent') {
      await page.getByText('Supported operations').click();
      await page.getByTestId('cluster-menu').click();
      await view.screenshot(`procedures-${type}`);
      await returnToTopology();
    }
    for (const id of PROCEDURE_IDS) {
      const { unavailable } = procedures[id];
      // Only an existing cluster has the list of operations. With our agent, the menu entry gives the reason.
      if (type !== 'agent' && unavailable !== undefined && unavailable.isNeedless !== true)
        assertExplains(await page.getByTestId(`procedure-${id}`).textContent(), unavailable);
      const way = WAYS[id];
      if (unavailable !== undefined && way.reasonOn === undefined) continue;
      const state = way.state?.(type);
      if (state !== undefined) await load(state);
      const failure = await walk(way, unavailable).then(() => null, String);
      if (failure !== null) failures.push(`${id}: ${failure}`);
      if (state !== undefined || failure !== null) await load(healthy);
    }
    assert.deepEqual(failures, []);
  });
}

test('a Pacemaker cluster without quorum is told nothing about /etc/pve or an agent', async () => {
  for (const off of [[3], [2, 3]]) {
    await load(snapshotOfType('pcs', { off }));
    await view.page.locator('[data-node="1"]').first().click();
    await view.page.getByText(/would remain/).waitFor();
    assert.doesNotMatch(await view.page.locator('body').innerText(), /\/etc\/pve|read-only|agent/i);
  }
});

test('the plan of a restart of all nodes names /etc/pve only where there is one', async () => {
  const { page } = view;
  for (const type of ['pcs', 'proxmox'] as const) {
    await load(snapshotOfType(type, { name: type }), 'configuration');
    await page.getByTestId('form-tab').click();
    await page.getByTestId('form-token').fill('4321');
    await page.getByTestId('form-token').press('Tab');
    await page.getByTestId('apply').click();
    await page.getByText('Restart of all nodes', { exact: true }).waitFor();
    const text = await page.getByTestId('apply-plan').innerText();
    assert.equal(text.includes('/etc/pve is read-only'), type === 'proxmox', text);
    await page.keyboard.press('Escape');
  }
});

test('the key of a reinstalled host is replaced only after the new fingerprint is confirmed', async () => {
  const { page } = view;
  const old = `SHA256:${'A'.repeat(43)}`;
  const now = `SHA256:${'B'.repeat(43)}`;
  const keyType = 'ssh-ed25519';
  const connection = {
    kind: 'changed-key',
    server: '10.10.10.201',
    keyType,
    fingerprint: now,
    knownHostsLine: 'known_hosts:4',
    knownKey: { keyType, fingerprint: old },
  } as const;
  const snapshot = snapshotOfType('proxmox');
  const hosts = snapshot.hosts.map((host) => (host.clusterId === null ? { ...host, connection } : host));
  await load({ ...snapshot, hosts }, 'hosts');
  await page.getByTestId('old-key').getByText(old).waitFor();
  await page.getByTestId('new-key').getByText(now).waitFor();
  const replace = page.getByRole('button', { name: 'Replace the host key' });
  assert.equal(await replace.isDisabled(), true);
  await page.getByTestId('key-verified').check();
  await view.screenshot('changed-host-key');
  await replace.click();
  await page.getByText('saved as known_hosts.bak').first().waitFor();
  assert.deepEqual(replaced, [now]);
});

/** Tests the page Guests: it finds, selects, creates and migrates guests, and shows the screen of one. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { obstaclesOf } from '../../../agent/guests/gate/obstacles.ts';
import type { BackendApi, BridgeRequest, NodeBridgePlan } from '../../../electron/host/api.ts';
import { proxmoxHaView } from '../../../electron/host/drivers/proxmox/ha-view.ts';
import { withHaState } from '../../../electron/host/drivers/agent/list-guests.ts';
import { stateAt } from '../../unit/adopted/recorded-proxmox.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';
import { inventedGuest, inventedGuests } from '../invented-guests.ts';
import { inventedHa, inventedHaCalls, inventedResource, NO_HA } from '../invented-ha.ts';
import { COLOUR } from '../invented-screen.ts';

const invented = inventedGuests();
invented.shown = {
  guests: [
    inventedGuest(101, { name: 'web1' }),
    inventedGuest(102, { name: 'db1', node: 'pve2', state: 'off' }),
    inventedGuest(103, { name: 'mail', node: 'pve2', kind: 'container' }),
  ],
  missing: [],
};
const ha = inventedHaCalls();
let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
  Object.assign(served.api, invented.calls, ha.calls);
  view = await openPage(served.address());
  await view.page.getByRole('navigation').getByRole('link', { name: 'Guests' }).click();
  await view.page.getByTestId('guest-101').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

/** Waits until the condition is true. Fails after five seconds. */
async function until(isTrue: () => boolean | Promise<boolean>): Promise<void> {
  for (let turn = 0; !(await isTrue()); turn += 1) {
    assert.ok(turn < 100, String(isTrue));
    await view.page.waitForTimeout(50);
  }
}

test('a guest is made in three fields, and several start together', async () => {
  const { page } = view;
  await page.getByTestId('create-guest').click();
  await page.getByTestId('guest-name').fill('web2');
  await page.getByTestId('guest-image').waitFor();
  await page.getByTestId('create-guest-ok').click();
  await page.getByTestId('create-guest-dialog').waitFor({ state: 'detached' });
  const [made] = invented.requests.splice(0);
  assert.ok(made?.kind === 'create');
  assert.equal(`${made.guest} ${made.name} ${made.options['memory']}`, 'vm web2 4096');

  await page.getByRole('checkbox', { name: 'Select all' }).check();
  await page.getByRole('toolbar').getByRole('button', { name: 'Start' }).click();
  await until(() => invented.requests.length > 0);
  await page.getByRole('button', { name: 'Clear selection' }).click();
  assert.deepEqual(invented.requests.splice(0), [{ kind: 'start', vmids: [102] }]);
});

test('a fixed address may come with name servers', async () => {
  const { page } = view;
  await page.getByTestId('create-guest').click();
  const dialog = page.getByTestId('create-guest-dialog');
  await page.getByTestId('guest-name').fill('web3');
  await page.getByTestId('guest-image').selectOption('local:iso/ubuntu-24.04-server-cloudimg-amd64.img');
  await dialog.getByLabel('SSH key').selectOption('none');
  await dialog.getByLabel('Address', { exact: true }).fill('192.0.2.40/24');
  await dialog.getByLabel('DNS servers').fill('dns');
  await page.getByTestId('create-guest-ok').click();
  await dialog.getByText('Enter IP addresses, separated by spaces.').waitFor();
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`name-servers-${colorScheme}`);
    await dialog.getByLabel('DNS servers').fill('192.0.2.53');
  }
  await page.getByTestId('create-guest-ok').click();
  await until(() => invented.requests.length > 0);
  const [made] = invented.requests.splice(0);
  assert.equal(made?.kind === 'create' && made.options['nameserver'], '192.0.2.53');
  await page.reload();
});

test('a missing bridge is offered, and made on the chosen cards of the nodes that can get it', async () => {
  const { page } = view;
  const cards = [
    { name: 'eno1', addresses: ['192.0.2.11/24'] },
    { name: 'eno2', addresses: [] },
  ];
  const files = [{ path: '/etc/netplan/90-vmbr0.yaml', text: 'network:\n  version: 2\n' }];
  const made: BridgeRequest[] = [];
  const calls: Pick<BackendApi, 'createBridge' | 'guestMaterial' | 'planBridge'> = {
    guestMaterial: async (...args) => ({ ...(await invented.calls.guestMaterial(...args)), bridges: ['docker0'] }),
    planBridge: async (_cluster, { bridge, cards: chosen }) => {
      const possible = (node: string): NodeBridgePlan => {
        return { node, state: 'possible', reason: null, cards, card: chosen[node] ?? 'eno1', files: [] };
      };
      const byHand = { ...possible('pve3'), state: 'by-hand', reason: 'netplan configures eno1', files } as const;
      return { bridge, nodes: [possible('pve1'), possible('pve2'), byHand], refusal: null, warnings: [] };
    },
    createBridge: async (_cluster, request) => {
      made.push(request);
      return { operation: 'invented' };
    },
  };
  Object.assign(served.api, calls);
  // A connection keeps the calls that it began with.
  await page.reload();
  await page.getByTestId('create-guest').click();
  await page.getByTestId('bridge-offer').getByRole('button').click();
  const dialog = page.getByTestId('bridge-dialog');
  await dialog.getByLabel('pve2').selectOption('eno2');
  await dialog.getByRole('button', { name: 'Files to create manually' }).click();
  await dialog.getByText('pve3: /etc/netplan/90-vmbr0.yaml').waitFor();
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await view.screenshot(`bridge-dialog-${colorScheme}`);
  }
  await page.getByTestId('bridge-ok').click();
  await page.getByTestId('create-guest-dialog').waitFor({ state: 'detached' });
  Object.assign(served.api, invented.calls);
  await page.reload();
  await page.getByTestId('guest-101').waitFor();
  assert.deepEqual(made, [{ bridge: 'vmbr0', cards: { pve1: 'eno1', pve2: 'eno2' } }]);
});

test('a guest that is dragged to another node migrates there', async () => {
  const { page } = view;
  await page.getByRole('navigation').getByRole('link', { name: 'Topology' }).click();
  const from = await page.getByTestId('node-pve1').locator('[data-guest="101"]').boundingBox();
  const to = await page.getByTestId('node-pve3').boundingBox();
  assert.ok(from !== null && to !== null);
  await page.mouse.move(from.x + from.width / 2, from.y + from.height / 2);
  await page.mouse.down();
  await page.mouse.move(to.x + to.width / 2, to.y + to.height / 2, { steps: 4 });
  await page.getByText('Migrate web1 to pve3').waitFor();
  await page.mouse.up();
  await until(() => invented.requests.length > 0);
  assert.deepEqual(invented.requests.splice(0), [{ kind: 'move', vmids: [101], target: 'pve3' }]);
});

test('a node says what stops with it, and its guests migrate away first', async () => {
  const { page } = view;
  await page.getByTestId('node-pve2').click({ button: 'right' });
  await page.getByTestId('menu-may-stop').click();
  await page.getByTestId('may-stop-headline').getByText('Yes, but 1 guest stops').waitFor();
  await page.getByText('Migrate 1 guest to the other nodes first').click();
  await until(() => invented.requests.length > 0);
  assert.deepEqual(invented.requests.splice(0), [{ kind: 'spread', moves: [{ vmid: 103, target: 'pve1' }] }]);
  await page.keyboard.press('Escape');
});

test('a guest is added to HA once the person has chosen the fencing, and a rule keeps it apart', async () => {
  const { page } = view;
  await page.getByRole('navigation').getByRole('link', { name: 'Guests' }).click();
  await page.getByTestId('guest-101').click({ button: 'right' });
  await page.getByTestId('guest-keep').click();
  const dialog = page.getByTestId('ha-keep-dialog');
  await page.getByTestId('ha-fencing').waitFor();
  assert.equal(await dialog.getByRole('alert').count(), 0, 'it opens without an alarm');
  assert.ok(await page.getByTestId('ha-next').isDisabled());
  await page.getByTestId('ha-fencing').selectOption('fence_ipmilan');
  assert.equal(await page.getByTestId('fence-password').getAttribute('type'), 'password');
  assert.equal(await dialog.locator('[aria-invalid="true"]').count(), 0);
  await page.getByTestId('fence-username').fill('admin');
  await page.getByTestId('ha-next').click();
  // The password, and the addresses of three nodes.
  await until(async () => (await dialog.locator('[aria-invalid="true"]').count()) === 4);
  await page.getByTestId('ha-fencing').selectOption('softdog');
  await dialog.getByText('whose kernel has frozen').waitFor();
  await view.screenshot('ha-softdog');
  await page.getByTestId('ha-next').click();
  await page.getByTestId('ha-storage').getByText('Its disks are available on all nodes').waitFor();
  await page.getByTestId('ha-next').click();
  await dialog.getByText('Move the cluster to Corosync').waitFor();
  assert.equal(await dialog.getByRole('alert').count(), 0, 'what the plan does itself is no alarm');
  await view.screenshot('ha-confirm');
  await page.getByTestId('ha-keep-ok').click();
  await until(() => ha.requests.length > 0);
  assert.deepEqual(ha.requests.splice(0), [{ names: ['vm:101'], fencing: { kind: 'watchdog', softdog: true } }]);

  ha.shown = inventedHa([inventedResource('vm:101', 'pve1'), inventedResource('ct:103', 'pve2')]);
  await page.getByTestId('view-ha').click();
  await page.getByTestId('ha-verdict').getByText('HA is ready').waitFor();
  await page.getByTestId('ha-vm-101').getByRole('button').click();
  await page.getByTestId('ha-add-rule').click();
  await page.getByTestId('ha-rule-ok').click();
  await until(() => ha.rules.length > 0);
  assert.deepEqual(ha.rules.splice(0), [{ kind: 'apart', names: ['vm:101', 'ct:103'] }]);
  await page.getByTestId('view-all').click();
});

test('the list has addresses and HA, says why an action cannot work, and clears an error of HA', async () => {
  const { page } = view;
  const pictures = async (name: string): Promise<void> => {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await view.screenshot(`${name}-${colorScheme}`);
    }
  };
  const usual = invented.shown;
  const failures = [{ node: 'pve2', operation: 'start', reason: 'the storage nas is disabled', atMs: 1 }];
  const resources = [
    inventedResource('vm:101', 'pve1'),
    inventedResource('vm:102', null, { state: 'failed', failures }),
    inventedResource('ct:103', 'pve2', { awayStorages: ['nas'] }),
  ];
  const at = (address: string) => ({ address: { address, card: 'net0', source: 'arp' } as const });
  const conf = readGuest('lock: backup\n');
  const locked = { kind: 'vm', vmid: 104, node: 'pve1', path: '', conf, isOff: false, isInHa: false } as const;
  const guests = [
    ...usual.guests.map((one) => ({
      ...one,
      isInHa: true,
      ...(one.state === 'running' && at(`192.168.115.${one.vmid}`)),
    })),
    inventedGuest(104, {
      name: 'files',
      lock: 'backup',
      ...at('2001:db8:15::104'),
      obstacles: obstaclesOf(locked, { storages: [], targets: [], noRunner: null }),
    }),
  ];
  invented.shown = { missing: [], guests: guests.map((one) => withHaState(one, resources)) };
  const nodes = [...inventedHa([]).nodes.slice(0, 2), { name: 'pve3', state: 'pending', isOutside: true } as const];
  ha.shown = inventedHa(resources, { nodes });
  await page.getByTestId('guest-102').getByText('HA error').waitFor();
  assert.match(await page.getByTestId('guest-103').innerText(), /Storage offline.*192\.168\.115\.103\s+Yes/s);
  assert.ok(await page.getByRole('button', { name: 'Reboot files' }).isDisabled());
  await page.getByTestId('guest-104').click({ button: 'right' });
  await page.getByRole('menuitem', { name: /Shut down.*The guest is locked \(backup\)/, disabled: true }).waitFor();
  await pictures('guest-list');
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Reboot web1' }).click();
  await page.getByTestId('guest-confirm-ok').click();
  await until(() => invented.requests.length > 0);
  assert.deepEqual(invented.requests.splice(0), [{ kind: 'reboot', vmids: [101] }]);

  await page.getByTestId('guest-102').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Clear HA error…' }).click();
  await view.screenshot('ha-clear');
  await page.getByRole('button', { name: 'Clear error', exact: true }).click();
  await until(() => ha.cleared.length > 0);
  await page.getByTestId('view-ha').click();
  await page.getByTestId('ha-ct-103').getByText('storage nas is not responding').waitFor();
  await page.getByText('Not in HA', { exact: true }).waitFor();
  await pictures('ha-broken');
  await page.getByTestId('ha-vm-102').getByRole('button', { name: 'Clear error…' }).click();
  await page.getByRole('button', { name: 'Clear error', exact: true }).click();
  await until(() => ha.cleared.length > 1);
  assert.deepEqual(ha.cleared, ['vm:102', 'vm-102']);
  await page.evaluate("location.hash = '#/guests/104'");
  await page.getByText('This guest cannot be changed right now. The guest is locked').waitFor();
  await page
    .getByRole('group', { name: /The guest is locked/ })
    .first()
    .hover();
  await view.screenshot('guest-locked');
  await page.evaluate("location.hash = '#/guests'");
  await page.setViewportSize({ width: 900, height: 700 });
  await view.screenshot('guest-list-narrow');
  await page.setViewportSize({ width: 1440, height: 900 });
  invented.screens.length = 0;
  invented.shown = usual;
});

test('a pause does not promise that sbd resets no node', async () => {
  const { page, screenshot } = view;
  const pictures = async (name: string): Promise<void> => {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await screenshot(`${name}-${colorScheme}`);
    }
  };
  ha.shown = inventedHa([inventedResource('vm:101', 'pve1'), inventedResource('ct:103', 'pve2')]);
  await page.getByTestId('view-ha').click();
  await page.getByTestId('ha-pause').click();
  await page.getByText('Only sbd, if configured').waitFor();
  await pictures('ha-pause');
  await page.getByTestId('ha-pause-ok').click();
  await page.getByTestId('ha-paused').getByText('sbd ignores this mode').waitFor();
  await pictures('ha-paused');
  await page.getByTestId('view-all').click();
});

test('HA of Proxmox VE shows its rules, and which of them it does not apply', async () => {
  const { page } = view;
  ha.shown = proxmoxHaView(stateAt('against-strict', 0));
  await page.getByTestId('view-ha').click();
  await page.getByText('vm:100 runs on pve1, pve3 only').waitFor();
  await page.getByText('Not active: rule is ineffective').waitFor();
  await page.getByTestId('view-all').click();
});

test('the dialog that adds a guest to HA may open before the guests are known', async () => {
  const { page } = view;
  const known = Promise.withResolvers<undefined>();
  served.api.guests = async () => {
    await known.promise;
    return invented.shown;
  };
  ha.shown = NO_HA;
  await page.evaluate("location.hash = '#/guests/ha'");
  await page.reload();
  await page.getByTestId('ha-keep').click();
  await page.getByRole('heading', { name: 'Add a guest to HA' }).waitFor();
  known.resolve(undefined);
  await page.getByRole('heading', { name: 'Add web1 to HA?' }).waitFor();
  await page.keyboard.press('Escape');
});

test('the screen of a machine is drawn, and gets the keys', async () => {
  const { complaints, page } = view;
  await page.evaluate("location.hash = '#/guests/101'");
  await page.locator('[data-testid="guest-screen"][data-connected="true"]').waitFor();
  const pixel =
    "[...document.querySelector('canvas').getContext('2d').getImageData(9, 9, 1, 1).data].slice(0, 3).join()";
  await until(async () => (await page.evaluate(pixel)) === COLOUR.join());
  await page.keyboard.press('r');
  await until(() => invented.screens[0]?.keys[0] === 'r'.charCodeAt(0));
  assert.deepEqual(complaints, []);
});

/** Tests that names, menus, table columns and the help stay visible in small windows. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import type {
  BackendApi,
  GuestView,
  HostView,
  NetworkCell,
  OpenApply,
  OperationView,
  Snapshot,
} from '../../../electron/host/api.ts';
import { SCREENS } from '../../../renderer/shared/routing/address.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedOperations } from '../invented-operations.ts';
import { serveInvented } from '../serve-invented.ts';

const withLab = (snapshot: Snapshot): Snapshot => ({
  ...snapshot,
  lab: {
    starting: false,
    canCut: false,
    nodes: [{ name: 'pve2', state: 'running', hostId: 'prod-2', cut: false }],
  },
});
const snapshot = withLab(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
const renamed = {
  ...snapshot,
  hosts: snapshot.hosts.map((host): HostView =>
    host.id === 'prod-2' ? { ...host, host: { ...host.host, name: 'berlin2' } } : host,
  ),
};

/** A host in no cluster, whose guest 103 runs until it is shut down. */
function hostWithGuest(): Pick<BackendApi, 'changeHostGuests' | 'hostGuests' | 'preflightJoin'> {
  let runs = true;
  const guest = (): GuestView => ({
    vmid: 103,
    kind: 'vm',
    node: 'spare1',
    name: 'mail',
    state: runs ? 'running' : 'off',
    detail: null,
    cores: 1,
    memory: 2 ** 30,
    cpu: null,
    memoryUsed: null,
    upMs: null,
    onBoot: false,
    startup: null,
    isProtected: false,
    lock: null,
    isTemplate: false,
  });
  const stops = { id: 'guests', title: 'Guests that it has', state: 'fail', detail: 'guest 103 runs' } as const;
  return {
    hostGuests: async () => ({ guests: [guest()], missing: [] }),
    changeHostGuests: async (hostId, { kind, vmids }) => {
      runs = `${hostId} ${kind} ${vmids.join()}` !== 'free-1 shut-down 103';
      return { operation: 'none' };
    },
    preflightJoin: async () => ({ checks: runs ? [stops] : [], places: [], apart: null }),
  };
}

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(snapshot);
  Object.assign(served.api, hostWithGuest());
  view = await openPage(served.address());
  await view.page.getByRole('navigation').waitFor();
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('the help explains every screen from the manual, and its links lead to their headings', async () => {
  const { complaints, page, screenshot } = view;
  const isLoaded = "performance.getEntriesByType('resource').some(({ name }) => name.includes('HelpPanel'))";
  assert.equal(await page.evaluate(isLoaded), false, 'the start does not load the manual');
  await page.keyboard.press('F1');
  const help = page.getByTestId('help');
  const manual = page.getByTestId('manual');
  for (const screen of SCREENS) {
    await page.evaluate(`location.hash = '#/${screen}'`);
    await help.getByRole('heading', { name: screen }).waitFor();
    await help.getByText(/^This page /).waitFor();
  }
  assert.equal(await page.evaluate(isLoaded), true);

  await page.evaluate("location.hash = '#/topology'");
  assert.equal(await help.getByRole('link', { name: 'votequorum(5)' }).getAttribute('target'), '_blank');
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await screenshot(`help-${colorScheme}`);
    await help.getByRole('button', { name: 'Open the manual' }).click();
    await manual.getByRole('link', { name: 'HA and fencing' }).click();
    await manual.getByRole('heading', { name: 'Fence devices' }).waitFor();
    await screenshot(`manual-${colorScheme}`);
    assert.deepEqual(await accessibilityProblems(page), []);
    await page.keyboard.press('Escape');
  }

  await help.getByRole('link', { name: 'Add a node' }).click();
  const picture = await manual.getByRole('img', { name: /^A host dragged/ }).elementHandle();
  await page.waitForFunction(
    (image) => 'naturalWidth' in image && image.naturalWidth === 1280,
    picture ?? assert.fail(),
  );
  await screenshot('manual-guide');
  await page.keyboard.press('Escape');

  await page.evaluate("location.hash = '#/log'");
  await help.getByRole('link', { name: 'pvecm log' }).click();
  const heading = manual.getByRole('heading', { name: 'pvecm log' });
  await heading.waitFor();
  await screenshot('manual-command');
  const top = (await heading.boundingBox())?.y ?? -1;
  assert.ok(top > 0 && top < 200, `the heading is at ${top}`);
  await page.getByRole('navigation').getByRole('link', { name: 'Hosts' }).click();
  await page.getByRole('heading', { level: 1, name: 'Hosts' }).waitFor();
  assert.ok(await heading.isVisible(), 'the manual stays open while the app is used');
  await help.getByLabel('Search the manual').fill('token timeout');
  await screenshot('manual-search');
  await help
    .getByRole('button', { name: /^Change the token timeout/ })
    .first()
    .click();
  await manual.getByRole('heading', { name: 'Change the token timeout' }).waitFor();
  await page.keyboard.press('Escape');
  await help.getByRole('button', { name: 'Close help' }).click();
  await page.evaluate("location.hash = '#/topology'");
  assert.deepEqual(complaints, []);
});

test('a node that was renamed has its new name in old events and in the Lab menu', async () => {
  const { page } = view;
  await page.evaluate("location.hash = '#/events'");
  await page.getByTestId('event').getByText('pve2', { exact: true }).first().waitFor();
  served.show(renamed);
  await page.getByTestId('event').getByText('berlin2', { exact: true }).first().waitFor();
  assert.equal(await page.getByTestId('event').getByText('pve2', { exact: true }).count(), 0);
  await page.evaluate("location.hash = '#/topology'");
  await page.getByTestId('lab-menu').click();
  await page.getByRole('menuitem', { name: 'Kill berlin2 running, pve2 in the lab' }).waitFor();
  await page.keyboard.press('Escape');
  served.show(snapshot);
});

test('the names of nodes keep their ends where they have little room', async () => {
  const { page } = view;
  const prefix = 'hypervisor-frankfurt-rack-07-unit-0000';
  served.show(inventedSnapshot([{ name: 'farm', nodes: 30, prefix }]));
  await page.setViewportSize({ width: 1024, height: 700 });
  for (const screen of ['topology', 'hosts']) {
    await page.evaluate(`location.hash = '#/${screen}'`);
    const name = page.getByTestId(screen === 'hosts' ? `host-${prefix}7` : `node-${prefix}7`).first();
    const end = name.getByText('unit-00007', { exact: false }).last();
    await end.waitFor();
    await name.getByTitle(`${prefix}7`, { exact: true }).first().waitFor();
    const cut = await page.evaluate(
      "[...document.querySelectorAll('.name-end')].filter((end) => end.scrollWidth > end.clientWidth).length",
    );
    assert.equal(cut, 0, screen);
  }
  await page.setViewportSize({ width: 1440, height: 900 });
  served.show(snapshot);
});

test('a right click on a host, and the menu key, open the menu of its button', async () => {
  const { page } = view;
  const itemsOf = async (): Promise<string[]> => {
    await page.getByRole('menu').waitFor();
    const items = await page.getByRole('menuitem').allTextContents();
    await page.keyboard.press('Escape');
    await page.getByRole('menu').waitFor({ state: 'detached' });
    return items;
  };
  for (const screen of ['topology', 'hosts']) {
    await page.evaluate(`location.hash = '#/${screen}'`);
    const host = page.getByTestId('host-spare1');
    const button = host.getByRole('button', { name: 'Actions for spare1' });
    await button.click();
    const items = await itemsOf();
    assert.ok(items.length > 1);
    await host.getByText('spare1').first().click({ button: 'right' });
    assert.deepEqual(await itemsOf(), items, `${screen}, right click`);
    for (const key of ['Shift+F10', 'ContextMenu']) {
      await button.focus();
      await page.keyboard.press(key);
      assert.deepEqual(await itemsOf(), items, `${screen}, ${key}`);
    }
  }
});

test('a chosen cell of the network, and a node that is renamed, stay chosen', async () => {
  const { page } = view;
  const cells = [1, 2, 3].flatMap((from) =>
    [1, 2, 3]
      .filter((to) => to !== from)
      .map((to): NetworkCell => ({
        from,
        to,
        link: 0,
        loss: from === 1 && to === 2 ? 0.2 : 0,
        counted: 1000,
        worth: { kind: 'whole' },
        latency: null,
        largest: null,
        multicast: null,
        reachesEngine: null,
        engineHears: null,
      })),
  );
  const lossy = { ...finding<'loss'>('loss', 'error', 'Packets are lost.'), link: 0, hosts: [] };
  const tested: Snapshot = {
    ...snapshot,
    networkTests: [
      {
        operation: 'test',
        clusterId: 'prod',
        startedMs: 1,
        endedMs: 2,
        progress: 1,
        packets: 1000,
        links: [0],
        cells,
        hosts: [1, 2, 3].map((id) => ({ id, name: `pve${id}`, hostId: `prod-${id}` })),
        findings: [{ ...lossy, cells: [{ from: 1, to: 2, link: 0 }] }],
      },
    ],
  };
  const isChosen = (cell: string): Promise<void> =>
    page.locator(`[data-testid="cell-${cell}"][aria-pressed="true"]`).waitFor();
  served.show(tested);
  await page.evaluate("location.hash = '#/network'");
  await isChosen('pve1-pve2');
  await page.getByTestId('cell-pve3-pve1').click();
  served.show({ ...tested, version: 'a newer snapshot' });
  await page.waitForTimeout(500);
  await isChosen('pve3-pve1');

  await page.evaluate("location.hash = '#/topology/pve2'");
  await page.getByRole('region', { name: 'Details of pve2' }).waitFor();
  const members = (snapshot.clusters[0]?.members ?? []).map((one) =>
    one.nodeId === 2 ? { ...one, name: 'berlin2' } : one,
  );
  served.show({ ...renamed, clusters: snapshot.clusters.map((one) => ({ ...one, members })) });
  await page.getByRole('region', { name: 'Details of berlin2' }).waitFor();
  served.show(snapshot);
});

test('a host keeps its place in the list while somebody types a password there', async () => {
  const { page } = view;
  const asking = (...ids: string[]): Snapshot => ({
    ...snapshot,
    hosts: snapshot.hosts.map((host): HostView =>
      ids.includes(host.id)
        ? {
            ...host,
            connection: {
              kind: 'needs-credentials',
              reason: 'A password is needed.',
              question: { kind: 'password', target: `root@${host.host.address}` },
            },
          }
        : host,
    ),
  });
  served.show(asking('prod-3'));
  await page.evaluate("location.hash = '#/hosts'");
  const field = page.getByLabel('Password for root@10.10.10.3');
  await field.pressSequentially('sec');
  served.show(asking('prod-1', 'prod-3'));
  await page.getByLabel('Password for root@10.10.10.1').waitFor();
  await page.keyboard.type('ret');
  assert.equal(await field.inputValue(), 'secret');
  assert.equal(
    await page
      .getByTestId(/^host-/)
      .first()
      .getAttribute('data-testid'),
    'host-pve3',
  );
  served.show(snapshot);
});

test('no host moves away under the pointer, and a new one appears on top and stays there', async () => {
  const { page } = view;
  const names = (): Promise<string> =>
    page.evaluate(`[...document.querySelectorAll('li.host .name')].map((one) => one.textContent).join()`);
  const [first = assert.fail()] = snapshot.hosts;
  const added: HostView = { ...first, id: 'added', host: { ...first.host, name: 'added' } };
  const show = async (connections: Record<string, HostView['connection']>, words: string): Promise<void> => {
    const hosts = [...snapshot.hosts, ...('added' in connections ? [added] : [])];
    served.show({
      ...snapshot,
      hosts: hosts.map((host) => ({ ...host, connection: connections[host.id] ?? host.connection })),
    });
    await page.locator('li.host').getByText(words).waitFor();
  };
  const refused = (reason: string): HostView['connection'] => ({ kind: 'login-refused', reason });
  const unreachable = { kind: 'unreachable', reason: 'No route.', sinceMs: Date.now() } as const;
  await page.evaluate("location.hash = '#/hosts'; document.activeElement.blur()");
  await page.mouse.move(0, 0);
  await show({ 'prod-2': refused('Two.'), 'prod-3': refused('Three.') }, 'Three.');
  assert.match(await names(), /^pve2,pve3,pve1/);

  await page.getByTestId('host-pve3').getByRole('button', { name: 'Retry now' }).hover();
  await show({ 'prod-2': unreachable, 'prod-3': refused('Three.') }, 'No route.');
  assert.match(await names(), /^pve2,pve3,pve1/);
  await show({ 'prod-2': unreachable, 'prod-3': refused('Three.'), added: { kind: 'connecting' } }, 'added');
  assert.match(await names(), /^added,pve2,pve3,pve1/);

  // A host that connects again keeps its rank, because it may have another question in a moment.
  await page.mouse.move(0, 0);
  await show({ 'prod-2': unreachable, 'prod-3': { kind: 'connecting' }, added: refused('New.') }, 'New.');
  assert.match(await names(), /^pve3,added,pve2,pve1/);
  served.show(snapshot);
});

test('a new version of corosync.conf does not change the view', async () => {
  const { page } = view;
  const apply: OpenApply = {
    id: 'apply1',
    author: 'root@desk',
    leader: 'pve1',
    startedMs: Date.now(),
    fromVersion: 14,
    version: 15,
    method: 'reload',
    phase: 'confirm',
    changes: [],
    remainingMs: 60_000,
  };
  await page.evaluate("location.hash = '#/configuration/totem.token'");
  await page.getByTestId('edit-tab').click();
  served.show(inventedSnapshot([{ name: 'prod', nodes: 3, report: { apply } }]));
  await page.getByTestId('trial-bar').waitFor();
  served.show({ ...snapshot, clusters: snapshot.clusters.map((one) => ({ ...one, configVersion: 15 })) });
  await page.getByTestId('conf-version').getByText('15').waitFor();
  await page.waitForTimeout(300);
  assert.equal(await page.getByTestId('edit-tab').getAttribute('aria-selected'), 'true');
  served.show(snapshot);
});

test('operations leave the consequences and the problems of corosync.conf in sight', async () => {
  const { page } = view;
  served.show({ ...snapshot, operations: inventedOperations('prod') });
  for (const size of [
    { width: 1024, height: 700 },
    { width: 1440, height: 900 },
  ]) {
    await page.setViewportSize(size);
    await page.evaluate("location.hash = '#/configuration?operation=op2'");
    await page.getByTestId('edit-tab').click();
    await page.getByTestId('operations-drawer').getByText('pve1 has no route to 10.20.0.7').waitFor();
    for (const name of ['Consequences', 'Problems']) {
      const box = await page.getByRole('heading', { name, exact: true }).boundingBox();
      assert.ok(box !== null && box.y + box.height < size.height, `${name} at ${size.width}`);
    }
    await view.screenshot(`look/operations-${size.width}`);
  }
  await page.getByTestId('operations-fold').click();
  const ends = (state: 'done' | 'failed'): OperationView[] =>
    inventedOperations('prod').map((one) =>
      one.id === 'op4' ? { ...one, state, result: 'spare1 is a node of prod.', error: 'It is unreachable.' } : one,
    );
  for (const [state, words] of [
    ['done', 'spare1 is a node of prod.'],
    ['failed', 'It is unreachable.'],
  ] as const) {
    served.show({ ...snapshot, operations: inventedOperations('prod') });
    await page.getByTestId('running-line').waitFor();
    served.show({ ...snapshot, operations: ends(state) });
    const line = page.getByTestId('ended-line');
    await line.getByText(words).waitFor();
    const side = await page.getByRole('heading', { name: 'Problems' }).boundingBox();
    const message = await line.boundingBox();
    assert.ok(side !== null && message !== null && side.y + side.height <= message.y);
    await view.screenshot(`look/ended-${state}`);
  }
  await page.getByTestId('ended-line').getByRole('button', { name: 'Close' }).click();
  assert.deepEqual(view.complaints, []);
});

test('a split is told once, and neither operations nor the ring keep the page moving', async () => {
  const { page } = view;
  const split = inventedSnapshot([{ name: 'prod', nodes: 3, apart: [3] }]);
  served.show(split);
  await page.evaluate("location.hash = '#/topology'");
  await page.getByTestId('partition-border').first().waitFor();
  const timesSaid = async (words: string): Promise<number> =>
    (await page.locator('body').innerText()).split(words).length - 1;
  assert.deepEqual(
    [await timesSaid('Degraded'), await timesSaid('Cut off'), await timesSaid('other nodes cannot reach it')],
    [1, 1, 1],
  );
  await page.getByTestId('cluster-trouble').getByText('pve3 is cut off').waitFor();
  await view.screenshot('look/split-explained');
  const endless = 'document.getAnimations().filter((one) => one.effect.getTiming().iterations === Infinity).length';
  assert.equal(await page.evaluate(endless), 0);
  await page.evaluate('document.getAnimations().forEach((one) => one.finish())');
  served.show(inventedSnapshot([{ name: 'prod', nodes: 3, apart: [3], round: 1 }]));
  await page.getByTestId('node-pve1').getByText('58 %').waitFor();
  assert.equal(await page.evaluate('document.getAnimations().length'), 0);

  const places = () => Promise.all(['ring', 'host-spare1'].map((id) => page.getByTestId(id).boundingBox()));
  const before = await places();
  const failed = inventedOperations('prod').flatMap((one) => (one.id === 'op3' ? { ...one, id: 'op5' } : []));
  served.show({ ...split, operations: failed });
  await page.getByTestId('ended-line').getByText('ring1_addr is missing').waitFor();
  assert.deepEqual(await places(), before);
  await view.screenshot('look/split-with-a-failure');
  served.show({ ...split, operations: failed.map((one) => ({ ...one, endedMs: Date.now() - 3_600_000 })) });
  await page.getByTestId('ended-line').waitFor({ state: 'detached' });
  served.show(snapshot);
});

test('a lab without root says so before anything is typed', async () => {
  const { page } = view;
  served.show({ ...snapshot, hosts: snapshot.hosts.map((host) => ({ ...host, lab: true })) });
  for (const screen of ['Firewall', 'Guests']) {
    await page.evaluate(`location.hash = '#/${screen}'`);
    await page.getByRole('region', { name: screen }).getByText('This page requires a lab started as root').waitFor();
  }
  served.show(snapshot);
});

test('a demo that cannot start says why, and does not seem to go on starting', async () => {
  const { page } = view;
  const failure =
    'The demo cannot run: the simulation of the demo history failed: timed out waiting until the cluster has formed';
  const demo = { run: 'demo-000000', kind: 'agent' as const, links: [], tried: [], failure };
  served.show({ ...inventedSnapshot([], 0), lab: { starting: true, canCut: true, nodes: [], demo } });
  await page.evaluate("location.hash = '#/topology'");
  await page.getByRole('alert').getByText(failure).waitFor();
  assert.equal(await page.getByText('The demo is starting').count(), 0);
  await view.screenshot('look/demo-failed');
  served.show(snapshot);
});

test('a guest that stops a join is shut down in the dialog of the join', async () => {
  const { page } = view;
  served.show({
    ...snapshot,
    hosts: snapshot.hosts.map((host) => ({ ...host, agent: { kind: 'running', version: '1' } })),
  });
  await page.evaluate("location.hash = '#/topology'");
  await page.getByRole('button', { name: 'Join spare1 to prod' }).click();
  const guest = page.getByTestId('host-guests').getByTestId('guest-103');
  await guest.getByRole('button', { name: 'Shut down…' }).click();
  await view.screenshot('look/guest-stops-a-join');
  await guest.getByRole('button', { name: 'Shut down', exact: true }).click();
  await page.getByTestId('join-dialog').getByText('Ready to join').waitFor();
  await guest.waitFor({ state: 'detached' });
  await page.keyboard.press('Escape');
  assert.deepEqual(view.complaints, []);
});

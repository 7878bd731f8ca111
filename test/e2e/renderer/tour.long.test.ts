/**
 * Visits every page in both themes and several sizes of the window, for clusters of several sizes and states. With --pictures it
 * saves them in artefacts/tour, to be looked at after a change of the interface.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Snapshot } from '../../../electron/host/api.ts';
import { SCREENS } from '../../../renderer/shared/routing/address.ts';
import { accessibilityProblems, unreachable } from '../accessibility.ts';
import { artefacts, openPage, wantsPictures, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

/** With the number of the node, the name has 40 characters. */
const LONG = 'hypervisor-frankfurt-am-main-rack-four';
const STATES: Readonly<Record<string, () => Snapshot>> = {
  empty: () => inventedSnapshot([], 0),
  '3-healthy': () => inventedSnapshot([{ name: 'prod', nodes: 3 }]),
  '3-degraded': () => inventedSnapshot([{ name: 'prod', nodes: 3, off: [2] }]),
  '3-one-path-broken': () =>
    inventedSnapshot([{ name: 'prod', nodes: 3, engine: 'totem', detour: { between: [2, 3], through: 1 } }]),
  '3-broken': () => inventedSnapshot([{ name: 'prod', nodes: 3, off: [2, 3] }]),
  '3-long-names': () => inventedSnapshot([{ name: LONG, nodes: 3, off: [2], prefix: `${LONG}-` }]),
  '5-islands': () => inventedSnapshot([{ name: 'prod', nodes: 5, apart: [4, 5], withoutFiles: [2] }]),
  '16-degraded': () =>
    inventedSnapshot([
      { name: 'frankfurt', nodes: 16, off: [9, 12], maintenance: [12], behind: [4], prefix: 'hv-frankfurt-' },
    ]),
  '64-degraded': () => inventedSnapshot([{ name: 'render-farm', nodes: 64, off: [9, 42], behind: [17], prefix: 'r' }]),
};
/** States whose pages axe looks at: one of each layout. */
const FOR_AXE = ['3-degraded', '5-islands', '64-degraded'];
const SIZES = [
  { width: 1280, height: 800 },
  { width: 1024, height: 700 },
] as const;
/** The size of the window for the states in FOR_AXE. */
const LARGE = { width: 1920, height: 1080 };
/** A window of 1280 x 800 with a zoom of 200 %. */
const ZOOMED = { width: 640, height: 400 };

const FILES = {
  'corosync.conf': 'totem {\n  version: 2\n}\n',
  'datacenter.cfg': 'keyboard: en-us\n',
  'firewall/cluster.fw':
    '[OPTIONS]\nenable: 1\n\n[RULES]\nIN SSH(ACCEPT)\nIN DROP -p udp -dport 53 -source 10.0.0.0/8\n',
  'storage.cfg': 'dir: local\n  path /var/lib/vz\n',
  'nodes/pve1/qemu-server/100.conf': 'name: web\ncores: 4\n',
  'nodes/pve2/lxc/101.conf': 'hostname: dns\n',
  'priv/known_hosts': '',
};

describe('every page shows every state', () => {
  let served: Awaited<ReturnType<typeof serveInvented>>;
  let view: OpenPage;
  before(async () => {
    if (wantsPictures) rmSync(join(artefacts, 'tour'), { recursive: true, force: true });
    served = await serveInvented(inventedSnapshot([], 0), {}, FILES);
    view = await openPage(served.address());
    await view.page.getByRole('navigation').waitFor();
  });
  after(async () => {
    await view?.close();
    await served?.close();
  });

  for (const [name, state] of Object.entries(STATES))
    test(name, async () => {
      const { page } = view;
      served.show(state());
      // The page asks for past events when it connects.
      await page.reload();
      await page.getByRole('navigation').waitFor();
      for (const screen of SCREENS) {
        await page.evaluate(
          `location.hash = '#/${screen}'; new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))`,
        );
        // Some pages are loaded when they are opened first.
        await page.getByText('Loading', { exact: true }).waitFor({ state: 'detached' });
        for (const size of FOR_AXE.includes(name) ? [...SIZES, LARGE] : SIZES) {
          await page.setViewportSize(size);
          for (const colorScheme of ['dark', 'light'] as const) {
            await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
            const tooWide = await page.evaluate('document.documentElement.scrollWidth > innerWidth');
            assert.equal(tooWide, false, `${screen} is wider than the window at ${size.width} x ${size.height}`);
            await view.screenshot(`tour/${name}-${screen}-${size.width}-${colorScheme}`);
            if (size === SIZES[0] && FOR_AXE.includes(name))
              assert.deepEqual(await accessibilityProblems(page), [], `${screen}, ${colorScheme}`);
          }
        }
        if (!FOR_AXE.includes(name)) continue;
        await page.setViewportSize(ZOOMED);
        await view.screenshot(`tour/${name}-${screen}-zoomed`);
        assert.deepEqual(await unreachable(page), [], `${screen} with a zoom of 200 %`);
      }
      assert.deepEqual(view.complaints, []);
    });

  test('editors, dialogs and menus have names and enough contrast', async () => {
    const { page } = view;
    served.show(inventedSnapshot([{ name: 'prod', nodes: 3, off: [2] }]));
    await page.setViewportSize(SIZES[0]);
    const goTo = (screen: string): Promise<unknown> => page.evaluate(`location.hash = '#/${screen}'`);
    const places: Readonly<Record<string, () => Promise<unknown>>> = {
      text: async () => {
        await goTo('configuration');
        await page.getByTestId('edit-tab').click();
      },
      compare: () => page.getByTestId('review-tab').click(),
      history: () => page.getByTestId('conf-history').click(),
      palette: () => page.keyboard.press('Control+k'),
      shortcuts: () => page.keyboard.press('?'),
      'node-menu': async () => {
        await goTo('topology');
        await page.getByTestId('node-pve1').first().click({ button: 'right' });
      },
      'add-host': async () => {
        await goTo('hosts');
        await page.getByTestId('add-host').click();
      },
      firewall: async () => {
        await goTo('firewall');
        await page.getByTestId('firewall-text-tab').click();
      },
      file: async () => {
        await goTo('files');
        await page.getByTestId('file-datacenter.cfg').click();
      },
    };
    for (const [name, open] of Object.entries(places)) {
      await open();
      for (const colorScheme of ['dark', 'light'] as const) {
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
        await view.screenshot(`tour/${name}-${colorScheme}`);
        assert.deepEqual(await accessibilityProblems(page), [], `${name}, ${colorScheme}`);
      }
      await page.keyboard.press('Escape');
    }
  });

  test('the keyboard opens a dialog from a menu, and is back at the menu afterwards', async () => {
    const { page } = view;
    served.show(inventedSnapshot([{ name: 'prod', nodes: 3 }]));
    await page.setViewportSize(ZOOMED);
    await page.evaluate("location.hash = '#/topology'");
    await page.getByTestId('cluster-menu').focus();
    await page.keyboard.press('Enter');
    await page.getByRole('menu').waitFor();
    // The last entry.
    await page.keyboard.press('ArrowUp');
    await page.keyboard.press('Enter');
    await page.getByRole('dialog', { name: 'Dissolve prod?' }).waitFor();
    assert.deepEqual(await unreachable(page), []);
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.locator('[data-testid="cluster-menu"]:focus').waitFor();
  });
});

/**
 * Tests that edits of files in /etc/pve are never lost. Runs on an invented cluster of Proxmox VE, which does not report
 * changes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Snapshot } from '../../../electron/host/api.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

const FILE = 'datacenter.cfg';

/** Shows the same cluster as one of Proxmox VE, without our agent. */
function onProxmox(snapshot: Snapshot): Snapshot {
  const node = { manager: 'proxmox', corosync: '3.1.9', programs: [], running: true, links: [] } as const;
  return {
    ...snapshot,
    hosts: snapshot.hosts.map((host) => ({
      ...host,
      agent: { kind: 'absent' },
      adopted: { ...node, statistics: null, gaps: [] },
      filesOverSsh: true,
      report: host.report === null ? null : { ...host.report, fileSystem: null },
    })),
  };
}

describe('an edit of a file', () => {
  let served: Awaited<ReturnType<typeof serveInvented>>;
  let view: OpenPage;
  let page: Page;

  const shows = (text: string, on = page): Promise<void> =>
    on.getByTestId('file-text').locator('.view-line').filter({ hasText: text }).first().waitFor({ timeout: 15_000 });
  const type = async (text: string, on = page): Promise<void> => {
    await on.getByTestId('file-text').locator('.view-lines').click();
    await on.keyboard.press('Control+End');
    await on.keyboard.type(text);
  };
  const stored = async (): Promise<string> =>
    Buffer.from(await served.files.readFile('', FILE), 'base64').toString('utf8');

  before(async () => {
    const snapshot = onProxmox(inventedSnapshot([{ name: 'virt', nodes: 3 }], 0));
    served = await serveInvented(snapshot, {}, { [FILE]: 'keyboard: de\n', 'priv/token.cfg': 'old\n' });
    view = await openPage(served.address());
    page = view.page;
    await page.getByTestId('open-palette').waitFor();
    await page.evaluate("location.hash = '#/files'");
    await page.getByTestId(`file-${FILE}`).click();
    await shows('keyboard: de');
  });
  after(async () => {
    await view?.close();
    await served?.close();
  });

  test('stays when it cannot be saved, and after a reload', async () => {
    await type('# first');
    served.files.refusal = 'EROFS';
    await page.getByTestId('file-save').click();
    await page.getByTestId('file-not-saved').getByText('no quorum').waitFor();
    await shows('# first');
    await page.reload();
    await shows('# first');
    served.files.refusal = null;
  });

  test('is the same in two windows, and saved in both at once', async () => {
    const opened = page.waitForEvent('popup');
    await page.evaluate('void window.open(location.href)');
    const other = await opened;
    await shows('# first', other);
    await type(' second', other);
    await shows('# first second');
    await type(' third');
    await shows('# first second third', other);
    await page.getByTestId('file-save').click();
    await page.getByTestId('file-save').waitFor({ state: 'detached' });
    await other.getByTestId('file-save').waitFor({ state: 'detached' });
    await shows('# first second third', other);
    assert.equal(await stored(), 'keyboard: de\n# first second third');
    await other.close();
  });

  test('is compared with what someone else has written meanwhile, which shows by itself', async () => {
    served.files.write(FILE, 'keyboard: fr\n');
    await shows('keyboard: fr');
    await type('# mine');
    served.files.write(FILE, 'keyboard: it\n');
    await page.getByTestId('file-overtaken').waitFor({ timeout: 15_000 });
    await page.getByTestId('file-save').click();
    await page.getByTestId('conflict-keep').click();
    assert.equal(await stored(), 'keyboard: it\n');
    await page.getByTestId('file-save').click();
    await page.getByTestId('file-save').waitFor({ state: 'detached' });
    assert.equal(await stored(), 'keyboard: fr\n# mine');
  });

  test('comes back after it was discarded by mistake', async () => {
    await type(' and more');
    await page.getByTestId('file-discard').click();
    await page.getByTestId('file-save').waitFor({ state: 'detached' });
    await page.getByTestId('file-text').locator('.view-lines').click();
    await page.keyboard.press('Control+z');
    await shows('# mine and more');
    await page.getByTestId('file-discard').click();
  });

  test('goes on while the node is away, and what is typed during a save stays', async () => {
    await type(' away');
    const snapshot = inventedSnapshot([{ name: 'virt', nodes: 3, off: [1, 2, 3] }], 0);
    served.show(snapshot);
    await page.getByTestId('file-text').waitFor({ state: 'detached' });
    served.show(onProxmox(inventedSnapshot([{ name: 'virt', nodes: 3 }], 0)));
    await shows('# mine away');
    // The server answers after the user has typed more, and after another file was opened.
    await page.keyboard.press('Escape');
    await type(' 1');
    const { writeFile } = served.api;
    let answer = (): void => undefined;
    const waits = new Promise<void>((resolve) => (answer = resolve));
    served.api.writeFile = async (...args) => {
      const outcome = await writeFile(...args);
      await waits;
      return outcome;
    };
    await page.getByTestId('file-save').click();
    await type(' 2');
    await page.getByTestId('file-.version').click();
    answer();
    served.api.writeFile = writeFile;
    await page.getByTestId(`file-${FILE}`).click();
    await shows('# mine away 1 2');
    assert.match(await stored(), /# mine away 1$/);
    await page.getByTestId('file-save').click();
    await page.getByTestId('file-save').waitFor({ state: 'detached' });
    assert.match(await stored(), /# mine away 1 2$/);
  });

  test('left no complaints on the console', () => assert.deepEqual(view.complaints, []));
});

/** Tests the page Files with a folder of 100 000 entries: it draws and reads only the entries on the screen. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { accessibilityProblems, unreachable } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

const FILES = 100_000;
const nameOf = (index: number): string => `file-${String(index).padStart(6, '0')}`;

describe('a large folder', () => {
  let served: Awaited<ReturnType<typeof serveInvented>>;
  let view: OpenPage;
  let page: Page;
  const queries: { path: string; most: number }[] = [];
  const file = (index: number) => page.getByTestId(`file-${nameOf(index)}`);

  before(async () => {
    const files = Object.fromEntries(Array.from({ length: FILES }, (_, index) => [`large/${nameOf(index)}`, '']));
    served = await serveInvented(inventedSnapshot([{ name: 'virt', nodes: 3 }], 0), {}, files);
    const { listPage } = served.api;
    served.api.listPage = (id, path, query) => {
      queries.push({ path, most: query.most });
      return listPage(id, path, query);
    };
    view = await openPage(served.address());
    page = view.page;
    await page.getByTestId('open-palette').waitFor();
    await page.evaluate("location.hash = '#/files'");
  });
  after(async () => {
    await view?.close();
    await served?.close();
  });

  test('opens, and scrolls to its end', async () => {
    await page.getByTestId('file-large').click();
    await file(0).waitFor();
    assert.ok((await page.getByRole('treeitem').count()) < 100);
    await page.keyboard.press('End');
    await page.getByTestId('file-.version').waitFor();
    await page.keyboard.press('ArrowUp');
    await file(FILES - 1).waitFor();
    assert.ok(queries.length < 20, `${queries.length} pages were read`);
  });

  test('is filtered by name', async () => {
    await page.getByTestId('filter-files').fill('E-0777');
    await file(77_700).waitFor();
    await page.getByTestId('filter-files').fill('');
    await file(0).waitFor();
  });

  test('shows a new file at its place, and reads no more than the pages on the screen', async () => {
    queries.length = 0;
    served.files.write('large/file-000000-new', 'x');
    await page.getByRole('button', { name: 'Reload' }).click();
    await page.getByTestId('file-file-000000-new').waitFor();
    assert.ok(queries.length <= 4, JSON.stringify(queries));
  });

  test('can be used with a screen reader and a keyboard', async () => {
    assert.deepEqual([...(await accessibilityProblems(page)), ...(await unreachable(page))], []);
    await page.locator('[role="treeitem"][tabindex="0"]').focus();
    for (const key of ['Home', 'ArrowDown', 'ArrowDown', 'ArrowLeft', 'ArrowLeft']) await page.keyboard.press(key);
    await file(0).waitFor({ state: 'detached' });
    await page.keyboard.press('ArrowRight');
    await file(0).waitFor();
  });

  test('left no complaints on the console', () => assert.deepEqual(view.complaints, []));
});

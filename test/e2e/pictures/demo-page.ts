/** Opens the page on a fresh demo. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { DemoKind } from '../../../electron/host/api.ts';
import { openPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

export async function withDemoPage(kind: DemoKind, use: (page: Page, demo: DemoApp) => Promise<void>): Promise<void> {
  const demo = await DemoApp.open();
  try {
    await demo.api.startDemo(kind);
    if (kind === 'agent') await demo.ready();
    const { close, page } = await openPage(await demo.address());
    try {
      page.setDefaultTimeout(90_000);
      await page.getByTestId('ring').waitFor();
      await use(page, demo);
    } finally {
      await close();
    }
  } finally {
    await demo.close();
  }
}

export async function waitUntilIdle(page: Page, demo: DemoApp): Promise<void> {
  const cluster = () => demo.app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
  const isChanging = (): boolean =>
    cluster().apply !== null || demo.app.snapshot().operations.some(({ state }) => state === 'running');
  await demo.waitFor('a fresh health check', async () => {
    if (!isChanging()) await demo.api.checkUp(cluster().id);
    return !isChanging() && !cluster().checkup.isOld;
  });
  // The page gets its next snapshot.
  await page.waitForTimeout(1500);
}

/** Opens the page on a fresh demo. */
import type { Page } from 'playwright-core';
import { openPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

export async function withDemoPage(use: (page: Page, demo: DemoApp) => Promise<void>): Promise<void> {
  const demo = await DemoApp.start();
  try {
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
  const isChanging = (): boolean =>
    demo.cluster().apply !== null || demo.app.snapshot().operations.some(({ state }) => state === 'running');
  await demo.waitFor('a fresh health check', async () => {
    if (!isChanging()) await demo.api.checkUp(demo.cluster().id);
    return !isChanging() && !demo.cluster().checkup.isOld;
  });
  // The page gets its next snapshot.
  await page.waitForTimeout(1500);
}

/** `npm run picture`: makes the README's picture anew, from the real app on a lab with guests. It needs root. */
import { join } from 'node:path';
import { openPage, project, startApp } from './app.ts';

const file = join(project, 'build/readme/topology.png');
const app = await startApp('--guests');
try {
  const { close, page } = await openPage(app.address);
  try {
    await page.setViewportSize({ width: 1280, height: 760 });
    await page.getByText('spare1').first().waitFor({ timeout: 60_000 });
    // The third guest of the lab.
    await page.locator('[data-guest]').nth(2).waitFor({ timeout: 120_000 });
    // The nodes report their load and the states of their guests every few seconds.
    await page.waitForTimeout(10_000);
    await page.screenshot({ path: file, animations: 'disabled' });
  } finally {
    await close();
  }
} finally {
  await app.stop();
}
console.log(`Wrote ${file}.`);

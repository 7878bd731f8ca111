/** Takes the pictures of a rolling run. */
import type { OpenPage } from '../app.ts';

/** Leaves the page large and dark. */
export async function pictures({ page, screenshot }: OpenPage, name: string): Promise<void> {
  await page.setViewportSize({ width: 1100, height: 700 });
  await page.emulateMedia({ colorScheme: 'light' });
  await screenshot(`rolling-${name}-small`);
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await screenshot(`rolling-${name}`);
}

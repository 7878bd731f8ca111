/** Saves a screen for people: dark and light, in a large and in a small window. */
import { wantsPictures, type OpenPage } from './app.ts';

const SIZES = [
  { width: 1100, height: 700 },
  { width: 1440, height: 900 },
] as const;

/** Does nothing without --pictures. Leaves the page dark and large. */
export async function inAllLooks({ page, screenshot }: OpenPage, name: string): Promise<void> {
  if (!wantsPictures) return;
  for (const size of SIZES) {
    await page.setViewportSize(size);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await screenshot(`${name}-${size.width}-${colorScheme}`);
    }
  }
}

/** `npm run picture [NAME...]`: generates the README's animation (`readme`) and the screenshots of the guides. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { ensurePackages } from '../../../build/fresh-machine.ts';
import { artefacts, project } from '../app.ts';
import type { DemoApp } from '../serve-demo.ts';
import { waitUntilIdle, withDemoPage } from './demo-page.ts';
import { GUIDES } from './guides.ts';
import { FILM_FILE, recordFilm } from './readme-film.ts';

const DIRECTORY = join(project, 'agent/manual/pictures');
const MAX_BYTES = 3_000_000;
/** The help reserves this aspect ratio for a picture. */
const SIZE = { width: 1280, height: 800 };

// The app names the author of a change, and a picture must not show the account or the machine that made it.
const account = { ...os.userInfo(), username: 'admin' };
Object.assign(os, { hostname: () => 'workstation', userInfo: () => account });
syncBuiltinESMExports();

async function capture(page: Page, name: string): Promise<void> {
  const path = join(artefacts, `guide-${name}.png`);
  await page.waitForTimeout(1000);
  await page.screenshot({ path, animations: 'disabled' });
  execFileSync('cwebp', ['-quiet', '-lossless', path, '-o', join(DIRECTORY, `${name}.webp`)]);
}

const all = ['readme', ...Object.keys(GUIDES)];
const names = process.argv.length > 2 ? process.argv.slice(2) : all;
if (names.some((name) => !all.includes(name))) {
  console.error(`Usage: npm run picture -- [${all.join(' | ')}]...`);
  process.exit(2);
}
if ((await ensurePackages('the pictures', [{ command: 'img2webp', debianPackage: 'webp' }])).length > 0)
  process.exit(1);

function report(name: string): (error: unknown) => void {
  return (error) => {
    console.error(`${name} failed:`, error);
    process.exitCode = 1;
  };
}

/** Follows the guides on one demo, up to the last one that is named. */
async function followGuides(page: Page, demo: DemoApp): Promise<void> {
  const guides = Object.entries(GUIDES);
  await page.setViewportSize(SIZE);
  await page.emulateMedia({ colorScheme: 'light' });
  await page.evaluate(`void (document.querySelector('[data-testid="demo-bar"]').style.display = 'none')`);
  for (const [name, follow] of guides.slice(0, guides.findLastIndex(([guide]) => names.includes(guide)) + 1)) {
    await page.evaluate("location.hash = '#/topology'");
    if (demo.cluster().members.every(({ status }) => !status.isOut)) await waitUntilIdle(page, demo);
    // The bar and the toasts would still tell of the previous guide.
    for (const close of await page.getByTestId('ended-line').getByRole('button', { name: 'Close' }).all())
      await close.click();
    const toast = page.getByRole('button', { name: 'Dismiss' }).first();
    while (await toast.isVisible()) await toast.click({ timeout: 1000 }).catch(() => undefined);
    try {
      await follow({ page, demo, capture: async () => (names.includes(name) ? capture(page, name) : undefined) });
    } catch (error) {
      await page.screenshot({ path: join(artefacts, `guide-${name}-failed.png`) });
      return report(name)(error);
    }
    console.log(`Followed ${name}.`);
  }
}

if (names.includes('readme'))
  await withDemoPage('proxmox', recordFilm).then(() => console.log('Generated readme.'), report('readme'));
if (names.some((name) => name in GUIDES)) await withDemoPage('agent', followGuides).catch(report('The guides'));
const bytes = [FILM_FILE, ...globSync(join(DIRECTORY, '*.webp'))].reduce((sum, file) => sum + statSync(file).size, 0);
assert.ok(bytes < MAX_BYTES, `The pictures have ${bytes} bytes, and the limit is ${MAX_BYTES}.`);
console.log(`All pictures: ${(bytes / 1e6).toFixed(2)} MB.`);

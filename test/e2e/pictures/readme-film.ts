/**
 * Records the README's animated picture from the app on its Proxmox VE demo. Each frame is a screenshot with a planned
 * duration, so a busy machine makes the same film. The frames stay in artefacts/picture.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { artefacts, project } from '../app.ts';
import type { DemoApp } from '../serve-demo.ts';
import { waitUntilIdle } from './demo-page.ts';

export const FILM_FILE = join(project, 'build/readme/ringmaster.webp');
const FRAMES = join(artefacts, 'picture');
const SIZE = { width: 1280, height: 760 };
const CAPTION_HEIGHT = 44;
const MOVE = { frames: 7, frameMs: 50 };

/** A screenshot has no pointer, so the page gets one. The caption stands below the app, and takes the place of the demo's bar. */
const OVERLAY = `{
  const add = (id, style) => {
    const element = Object.assign(document.createElement('div'), { id });
    element.style.cssText = 'position: fixed; z-index: 99999; pointer-events: none;' + style;
    return document.body.appendChild(element);
  };
  add('caption', 'inset: auto 0 0; font-size: 19px; font-weight: 600; line-height: ${CAPTION_HEIGHT}px; text-align: center;' +
    'color: #fff; background: #28357a');
  add('pointer', 'width: 14px; height: 21px; background: #fff; clip-path: polygon(0 0, 100% 62%, 58% 64%, 80% 94%, 62% 100%, 42% 70%, 0 88%)');
  document.querySelector('[data-testid="demo-bar"]').style.display = 'none';
  document.querySelector('#app').style.height = 'calc(100vh - ${CAPTION_HEIGHT}px)';
}`;

class Film {
  /** The arguments of img2webp for the frames so far. */
  readonly frames: string[] = [];
  readonly #page: Page;
  #at = { x: SIZE.width * 0.45, y: SIZE.height * 0.8 };
  #count = 0;

  constructor(page: Page) {
    this.#page = page;
  }

  async hold(ms: number): Promise<void> {
    const { x, y } = this.#at;
    await this.#page.evaluate(`void Object.assign(pointer.style, { left: '${x}px', top: '${y}px' })`);
    this.#count += 1;
    const path = join(FRAMES, `${String(this.#count).padStart(3, '0')}-${ms}ms.png`);
    await this.#page.screenshot({ path, animations: 'disabled' });
    this.frames.push('-d', String(ms), path);
  }

  async caption(words: string): Promise<void> {
    await this.#page.evaluate(`caption.textContent = ${JSON.stringify(words)}`);
  }

  /** `spot` is a place in the target, in shares of its size. It is off the middle, so that the pointer covers no word. */
  async moveTo(target: Locator, frames = MOVE.frames, spot = { x: 0.65, y: 0.7 }): Promise<void> {
    const box = (await target.boundingBox()) ?? assert.fail('the target is not shown');
    const from = this.#at;
    for (let frame = 1; frame <= frames; frame += 1) {
      const share = (1 - Math.cos((Math.PI * frame) / frames)) / 2;
      this.#at = {
        x: from.x + (box.x + box.width * spot.x - from.x) * share,
        y: from.y + (box.y + box.height * spot.y - from.y) * share,
      };
      await this.#page.mouse.move(this.#at.x, this.#at.y);
      await this.hold(frame === frames ? 250 : MOVE.frameMs);
    }
  }

  async click(target: Locator): Promise<void> {
    await this.moveTo(target);
    await target.click();
  }
}

async function play(page: Page, film: Film, demo: DemoApp): Promise<void> {
  const shown = (id: string): Locator => page.getByTestId(id);
  const goTo = (screen: string): Promise<void> =>
    film.click(page.getByRole('navigation').getByRole('link', { name: new RegExp(`^${screen}`) }));
  await waitUntilIdle(page, demo);
  await page.locator('[data-guest]').nth(3).waitFor();
  await film.caption('See your cluster. This one is a simulated Proxmox VE with HA');
  await film.hold(1800);

  await goTo('Configuration');
  await page.locator('.view-line').first().waitFor();
  await shown('conf-editor').locator('.view-lines').click();
  await page.keyboard.press('Control+End');
  await film.caption('Edit corosync.conf next to its diagram. The switches block these ports');
  await film.hold(1200);
  for (const link of [0, 1]) {
    await film.click(
      shown('conf-editor')
        .locator('.view-line')
        .filter({ hasText: `linknumber: ${link}` }),
    );
    await page.keyboard.press('End');
    await page.keyboard.press('Enter');
    await page.keyboard.insertText(`mcastport: ${6000 + link}`);
    await page
      .getByText(String(6000 + link))
      .nth(1)
      .waitFor();
    await film.hold(900 + link * 1200);
  }

  await film.click(shown('apply'));
  await shown('plan-nodes').waitFor();
  await film.caption('The network test finds that, and refuses. Apply it anyway, to test the rollback');
  await film.hold(3000);
  await film.click(shown('allow-quorum-loss'));
  await film.click(shown('apply-go'));
  const cluster = () => demo.cluster('pve-demo');
  await demo.waitFor('the loss of quorum', () => !cluster().quorum.quorate);
  await page
    .getByText(/no quorum/i)
    .first()
    .waitFor();
  await film.caption('The nodes lose each other…');
  await film.hold(3000);
  await demo.waitFor('the rollback', () => cluster().health.isSound && cluster().apply === null);
  await waitUntilIdle(page, demo);
  for (const toast of await page.getByRole('button', { name: 'Dismiss' }).all())
    await toast.click({ timeout: 1000 }).catch(() => undefined);
  await film.caption('…and roll back by themselves. No node is fenced, and the guests keep running');
  await film.hold(4000);
  await page.getByRole('button', { name: 'Discard changes' }).click();

  await goTo('Topology');
  await page.locator('[data-guest]').nth(3).waitFor();
  await film.caption('Drag a host onto the diagram to add a node');
  await film.hold(600);
  await film.moveTo(shown('host-pve4').getByText('pve4').first());
  await page.mouse.down();
  await film.moveTo(shown('ring'), 2 * MOVE.frames, { x: 0.2, y: 0.55 });
  await film.hold(700);
  await page.mouse.up();
  await shown('join-dialog').getByText('Ready to join.').waitFor();
  await film.hold(1500);
  await film.click(shown('join-confirm'));
  await page.locator('[data-testid="node-pve4"][data-state="member"]').waitFor();
  await film.hold(800);
  await waitUntilIdle(page, demo);
  await page.getByRole('button', { name: 'Close details' }).click();
  await film.hold(3000);
}

export async function recordFilm(page: Page, demo: DemoApp): Promise<void> {
  rmSync(FRAMES, { recursive: true, force: true });
  mkdirSync(FRAMES, { recursive: true });
  await page.setViewportSize(SIZE);
  await page.evaluate(OVERLAY);
  const film = new Film(page);
  await play(page, film, demo);
  execFileSync('img2webp', ['-loop', '0', '-kmax', '0', '-lossless', ...film.frames, '-o', FILM_FILE]);
}

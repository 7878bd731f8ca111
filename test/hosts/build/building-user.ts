/** What a user does on the page for every type of cluster. Counts the clicks and drags; the Tab key moves between fields. */
import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import type { OpenPage } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import type { Host } from '../lab/host.ts';
import { NAME, type AppThatBuilds } from './app-that-builds.ts';

export class BuildingUser {
  gestures = 0;
  readonly #view: OpenPage;

  private constructor(view: OpenPage) {
    this.#view = view;
  }

  static async at(view: OpenPage): Promise<BuildingUser> {
    const user = new BuildingUser(view);
    view.page.setDefaultTimeout(180_000);
    // A spinner would take a fifth of a processor for as long as the build runs.
    await view.page.emulateMedia({ reducedMotion: 'reduce' });
    await view.page.exposeFunction('countGesture', () => void (user.gestures += 1));
    await view.page.evaluate(`addEventListener('pointerdown', () => countGesture(), true)`);
    return user;
  }

  #at(id: string): Locator {
    return this.#view.page.getByTestId(id);
  }

  async addHost({ address }: Host, identityFile: string): Promise<void> {
    await this.#at('connect-cluster').or(this.#at('add-host')).click();
    const dialog = this.#at('add-host-dialog');
    await dialog.getByLabel('Address').fill(address);
    await dialog.getByLabel('Private key (optional)').fill(identityFile);
    await dialog.getByRole('button', { name: 'Add and connect' }).click();
    await dialog.waitFor({ state: 'detached' });
  }

  async openCanvas(): Promise<void> {
    await this.#view.page.getByRole('button', { name: 'Build a cluster', exact: true }).click();
    await this.#at('diagram-canvas').waitFor();
  }

  async confirmPlan(picture: string): Promise<void> {
    await this.#at('build-review').click();
    const dialog = this.#at('build-dialog');
    await this.#at('build-confirm').or(dialog.getByRole('alert')).first().waitFor();
    assert.ok(await this.#at('build-confirm').isVisible(), await dialog.innerText());
    await inAllLooks(this.#view, picture);
    for (const box of await this.#at('plan-confirmation').all()) await box.click();
    await this.#at('build-confirm').click();
    await dialog.waitFor({ state: 'detached' });
  }

  /** Runs the drill that the last screen of the build offers. */
  async passDrill(on: AppThatBuilds): Promise<void> {
    await this.#at('build-drill').waitFor();
    await inAllLooks(this.#view, 'build-done');
    await this.#at('build-drill').click();
    await this.#at('drill-name').fill(NAME);
    await this.#at('drill-start').click();
    await this.#at('drill-outcome').waitFor({ timeout: 600_000 });
    const { last } = on.cluster.drill ?? assert.fail();
    assert.equal(last.outcome?.kind, 'passed', JSON.stringify(last));
  }
}

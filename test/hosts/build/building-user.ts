/** What a user does on the page for every type of cluster. Counts the clicks and drags; the Tab key moves between fields. */
import type { Locator } from 'playwright-core';
import type { OpenPage } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import type { Host } from '../lab/host.ts';

export class BuildingUser {
  gestures = 0;
  readonly #view: OpenPage;

  private constructor(view: OpenPage) {
    this.#view = view;
  }

  static async at(view: OpenPage): Promise<BuildingUser> {
    const user = new BuildingUser(view);
    view.page.setDefaultTimeout(180_000);
    await view.page.exposeFunction('countGesture', () => void (user.gestures += 1));
    await view.page.evaluate(`addEventListener('pointerdown', () => countGesture(), true)`);
    return user;
  }

  #at(id: string): Locator {
    return this.#view.page.getByTestId(id);
  }

  async addHost({ address }: Host, identityFile: string): Promise<void> {
    const { page } = this.#view;
    await this.#at('connect-cluster').or(this.#at('add-host')).click();
    const dialog = this.#at('add-host-dialog');
    await dialog.getByLabel('Address').fill(address);
    await dialog.getByLabel('Private key (optional)').fill(identityFile);
    await dialog.getByRole('button', { name: 'Add and connect' }).click();
    await dialog.waitFor({ state: 'detached' });
  }

  /** Drags the hosts onto an empty canvas. */
  async drawCluster(hosts: readonly Host[]): Promise<void> {
    await this.#view.page.getByRole('button', { name: 'Build a cluster' }).click();
    await this.#at('diagram-canvas').waitFor();
    await inAllLooks(this.#view, 'build-empty');
    for (const { name } of hosts) {
      const chip = this.#view.page.getByRole('group', { name: 'Standalone hosts' }).getByRole('button').first();
      await chip.dragTo(this.#at('diagram-canvas'), { targetPosition: { x: 60, y: 80 } });
      await this.#at(`draft-node-${name}`).waitFor();
    }
    await inAllLooks(this.#view, 'build-drawn');
  }

  async confirmPlan(picture: string): Promise<void> {
    await this.#at('build-review').click();
    await this.#at('build-confirm').waitFor();
    await inAllLooks(this.#view, picture);
    for (const box of await this.#at('plan-confirmation').all()) await box.click();
    await this.#at('build-confirm').click();
    await this.#at('build-dialog').waitFor({ state: 'detached' });
  }
}

/** The button of a repair. Its words come from the plan, so no test finds it by its name. */
import type { Locator, Page } from 'playwright-core';

/** Give it the card of a finding, or the page for all buttons. */
export const repairButtonIn = (scope: Locator | Page): Locator => scope.getByTestId('repair');

/** It appears once the diagnosis has ended. */
export const repairButtonOfAlarm = (page: Page): Locator => repairButtonIn(page.getByTestId('cluster-trouble'));

/** What if on the Proxmox VE demo: it starts from the present state, and names the node that the watchdog would reset. */
import { test } from 'node:test';
import { openPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

test('a failover is promised with all nodes online, and not with one of them down', async (context) => {
  const demo = await DemoApp.open();
  context.after(() => demo.close());
  await demo.api.startDemo('proxmox');
  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  page.setDefaultTimeout(60_000);
  const shows = (text: RegExp): Promise<void> =>
    page.getByTestId('what-if-outcome').filter({ hasText: text }).waitFor();

  await page.getByTestId('node-pve1').click({ modifiers: ['Alt'] });
  await shows(/Stays quorate.*moves to pve2 or pve3.*HA acts 110–220 s after the failure/s);
  await view.screenshot('what-if-moves');

  await demo.api.labKill('pve3');
  await shows(/No quorum.*The watchdog resets pve2.*stops/s);
  await page.emulateMedia({ colorScheme: 'light' });
  await view.screenshot('what-if-reset');
});

/** The past day of a demo that starts soon after its nightly backup. The outage then comes before the backup. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DemoApp } from '../serve-demo.ts';

test('a demo that starts after three in the night has the same outage as by day', async (context) => {
  // The sign of these zones is that of POSIX: Etc/GMT+5 is five hours west.
  const hoursWest = ((new Date().getUTCHours() - 3 + 36) % 24) - 12;
  process.env['TZ'] = `Etc/GMT${hoursWest < 0 ? '' : '+'}${hoursWest}`;
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const id = demo.app.snapshot().clusters[0]?.id ?? '';
  const { incidents } = await demo.api.incidents(id, Date.now() - 48 * 3_600_000);
  assert.deepEqual(
    incidents.map(({ headline }) => headline),
    ['demo3 dropped out for 4 min'],
  );
});

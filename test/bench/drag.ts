/** `npm run bench -- drag`: frames per second while a host is dragged over the diagram of 32 nodes, on both pages. */
import { openPage } from '../e2e/app.ts';
import { inventedSnapshot } from '../e2e/invented-clusters.ts';
import { serveInvented } from '../e2e/serve-invented.ts';

const NODES = 32;
const SECONDS = 5;
const AIM = 60;

/** Moves the pointer once in each frame, inside the page, so that the driver's own round trips are not measured. */
const MOVE = `new Promise((resolve) => {
  const times = [];
  const next = (now) => {
    times.push(now);
    const at = { clientX: 900 + 150 * Math.sin(now / 300), clientY: 320 + 100 * Math.cos(now / 300) };
    dispatchEvent(new PointerEvent('pointermove', { ...at, pointerId: 1, isPrimary: true }));
    if (now - times[0] < ${SECONDS * 1000}) requestAnimationFrame(next); else resolve(times);
  };
  requestAnimationFrame(next);
})`;

export async function benchDrag(): Promise<void> {
  const snapshots = [0, 1].map((round) => inventedSnapshot([{ name: 'prod', nodes: NODES, round }]));
  const server = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: NODES }]));
  const { page, close } = await openPage(server.address());
  let round = 0;
  const timer = setInterval(() => snapshots.slice((round += 1) % 2, (round % 2) + 1).forEach(server.show), 1000);
  try {
    await page.getByTestId('view-ring').click();
    for (const [screen, host] of Object.entries({ topology: 'host-spare1', configuration: 'diagram-host-spare1' })) {
      await page.evaluate(`location.hash = '#/${screen}'`);
      await page.getByTestId(host).hover({ position: { x: 40, y: 12 } });
      await page.waitForTimeout(2000);
      await page.mouse.down();
      await page.mouse.move(900, 320, { steps: 3 });
      const times = await page.evaluate<number[]>(MOVE);
      await page.keyboard.press('Escape');
      await page.mouse.up();
      const gaps = times.slice(1).map((time, index) => time - (times[index] ?? time));
      const perSecond = (1000 * gaps.length) / gaps.reduce((sum, gap) => sum + gap, 0);
      console.log(
        `  ${screen.padEnd(14)} ${perSecond.toFixed(1)} frames/s (aim ${AIM}), longest gap ${Math.max(...gaps).toFixed(0)} ms`,
      );
    }
  } finally {
    clearInterval(timer);
    await close();
    await server.close();
  }
}

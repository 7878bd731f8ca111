/**
 * `npm run bench -- large-page`: the time from a click in the sidebar until the screen is painted, for small and large fleets. The peer
 * is the same screen with two nodes. The clusters are invented, so the times do not include any node.
 */
import { inventedSnapshot, type InventedCluster } from '../e2e/invented-clusters.ts';
import { serveInvented } from '../e2e/serve-invented.ts';
import { openBareBrowser, timeVisit } from './bare-browser.ts';
import { median } from './ring-measures.ts';

const ROUNDS = 5;
const SCREENS = ['overview', 'topology', 'configuration', 'network', 'hosts'];

const FLEETS: Readonly<Record<string, readonly InventedCluster[]>> = {
  '2 nodes': [{ name: 'prod', nodes: 2 }],
  '32 nodes': [{ name: 'prod', nodes: 32 }],
  '20 clusters of 5': Array.from({ length: 20 }, (_, index) => ({
    name: `site${index}`,
    nodes: 5,
    prefix: `s${index}n`,
  })),
};

export async function benchLargePage(): Promise<void> {
  console.log(`| Milliseconds | ${SCREENS.join(' | ')} |\n|---|${'---|'.repeat(SCREENS.length)}`);
  for (const [name, clusters] of Object.entries(FLEETS)) {
    const server = await serveInvented(inventedSnapshot(clusters));
    const browser = await openBareBrowser(server.address());
    try {
      await browser.until("document.querySelector('nav')");
      const times = SCREENS.map((): number[] => []);
      for (let round = 0; round < ROUNDS; round += 1)
        for (const [index, screen] of SCREENS.entries())
          times[index]?.push(await browser.evaluate<number>(timeVisit(screen)));
      console.log(`| ${name} | ${times.map((own) => median(own).toFixed(0)).join(' | ')} |`);
    } finally {
      await browser.close();
      await server.close();
    }
  }
}

/**
 * `npm run bench -- frames`: frames per second of the topology page while the state of every node changes each second, with 64
 * nodes compared to 3. Software draws the page here, so only the ratio says something.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { inventedSnapshot } from '../e2e/invented-clusters.ts';
import { serveInvented } from '../e2e/serve-invented.ts';
import { openPage } from '../e2e/app.ts';

const SIZES = [3, 12, 64] as const;
const SECONDS = 12;

interface Frames {
  readonly perSecond: number;
  /** The longest time between two frames in each second, the middle one of all seconds. */
  readonly longestMs: number;
}

export async function benchFrames(): Promise<void> {
  const shots = SIZES.map((nodes) =>
    // Made before the measurement, which shares the processors.
    Array.from({ length: 4 }, (_, round) => inventedSnapshot([{ name: `of-${nodes}`, nodes, round }])),
  );
  const [[start]] = shots as [[ReturnType<typeof inventedSnapshot>]];
  const server = await serveInvented(start);
  const { page, close } = await openPage(server.address());
  try {
    await page.getByTestId('ring').waitFor();
    const results: Frames[] = [];
    for (const [index, nodes] of SIZES.entries()) {
      let round = 0;
      const show = (): void => server.show(shots[index]?.[(round += 1) % 4] ?? start);
      show();
      await page.getByText(`of-${nodes}`).first().waitFor();
      const timer = setInterval(show, 1000);
      await sleep(2000);
      const times = await page.evaluate<number[]>(`new Promise((resolve) => {
        const times = [];
        const next = (now) => {
          times.push(now);
          if (now - times[0] < ${SECONDS * 1000}) requestAnimationFrame(next); else resolve(times);
        };
        requestAnimationFrame(next);
      })`);
      clearInterval(timer);
      results.push(framesOf(times));
    }
    const [few] = results;
    for (const [index, { perSecond, longestMs }] of results.entries()) {
      const ratio = perSecond / (few?.perSecond ?? perSecond);
      console.log(
        `  ${String(SIZES[index]).padStart(3)} nodes  ${perSecond.toFixed(1).padStart(5)} frames/s` +
          `  longest gap ${longestMs.toFixed(0).padStart(4)} ms  ${(ratio * 100).toFixed(0)} % of the frames with 3 nodes`,
      );
    }
  } finally {
    await close();
    await server.close();
  }
}

function framesOf(times: readonly number[]): Frames {
  const [first = 0] = times;
  const longest = Array.from({ length: SECONDS }, () => 0);
  for (const [index, time] of times.entries()) {
    const second = Math.min(SECONDS - 1, Math.floor((time - first) / 1000));
    longest[second] = Math.max(longest[second] ?? 0, time - (times[index - 1] ?? time));
  }
  const sorted = longest.toSorted((a, b) => a - b);
  return {
    perSecond: ((times.length - 1) * 1000) / ((times.at(-1) ?? first) - first),
    longestMs: sorted[Math.floor(SECONDS / 2)] ?? 0,
  };
}

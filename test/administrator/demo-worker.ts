/** The thread that plays seeds in virtual time. It posts one story for each. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import type { DemoKind } from '../../electron/host/api.ts';
import type { Story } from './demo-story.ts';
import { useVirtualTime } from './virtual-time.ts';

// A module that stores a timer function while it loads would keep the real one.
useVirtualTime();
const { HostApp } = await import('../../electron/host/app.ts');
const { playStory } = await import('./demo-story.ts');
const { startInlineThread } = await import('./inline-thread.ts');

const { demoDirectory, kind } = workerData as { readonly kind: DemoKind; readonly demoDirectory: string };

async function playSeed(seed: number): Promise<Story> {
  using home = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-administrator-'));
  const app = new HostApp({
    settingsDirectory: home.path,
    knownHostsFile: join(home.path, 'known_hosts'),
    bundleDirectory: home.path,
    demoDirectory,
    demoThread: kind === 'agent' ? await startInlineThread(demoDirectory) : undefined,
    lab: null,
    // The desktop app diagnoses faults without a connected page.
    shell: 'electron',
  });
  try {
    await app.api.startDemo(kind);
    return await playStory(app, seed);
  } finally {
    app.close();
  }
}

parentPort?.on('message', (seed: number) => void playSeed(seed).then((story) => parentPort?.postMessage(story)));

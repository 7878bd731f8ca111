/**
 * The first module that main.ts runs. The simulated nodes take longest to start, so they boot on another core while the other modules,
 * Chromium and the back end load.
 */
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { app } from 'electron';
import { tuneV8 } from './code-cache.ts';
import { startDemoThread } from './demo/start-thread.ts';

/** dist/: this file is bundled to dist/electron/main.cjs. */
export const dist = join(import.meta.dirname, '..');

const { commandLine } = app;
export const startsDemo =
  commandLine.hasSwitch('demo') && commandLine.getSwitchValue('lab') === '' && !commandLine.hasSwitch('self-test');

function tryThread(): Worker | undefined {
  try {
    return startDemoThread(join(dist, 'demo'));
  } catch {
    // The back end tries again, and reports the error.
    return undefined;
  }
}

tuneV8();
export const demoThread = startsDemo ? tryThread() : undefined;

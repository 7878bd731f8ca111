/**
 * The program that build/code-cache.ts runs in Electron, without a window. It starts the back end and both demos, and then saves the
 * code that V8 has compiled for them.
 */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MessageChannel } from 'node:worker_threads';
import { app } from 'electron';
import { until } from '../agent/os/wait.ts';
import type * as BackEnd from './back-end.ts';
import { cacheFileOf, cacheHeaderOf, loadBundle, readBundle, tuneV8 } from './code-cache.ts';
import { DEMO_PROGRAM } from './demo/plan.ts';
import { startDemoThread } from './demo/start-thread.ts';
import { settingsIn } from './host/settings-folder.ts';

const STARTS_WITHIN_MS = 120_000;

const save = (file: string, code: Uint8Array): void =>
  writeFileSync(cacheFileOf(file), Buffer.concat([cacheHeaderOf(readBundle(file).source), code]));

async function writeCache(dist: string): Promise<void> {
  tuneV8();
  const { port1: port, port2: codePort } = new MessageChannel();
  const demoThread = startDemoThread(join(dist, 'demo'), codePort);
  const backEndFile = join(dist, 'electron', 'back-end.cjs');
  const { exports, script } = loadBundle(backEndFile);
  const host = await (exports as typeof BackEnd).startHost({
    settings: settingsIn(app.getPath('userData')),
    dist,
    labDirectory: '',
    bundleDirectory: join(dist, 'agent'),
    usesKeychain: false,
    demoThread,
  });
  for (const kind of ['proxmox', 'agent'] as const) {
    await host.api.startDemo(kind);
    if (!(await until(() => host.snapshot().lab?.starting === false, STARTS_WITHIN_MS, 100)))
      throw new Error(host.snapshot().lab?.demo?.failure ?? 'The demo does not start.');
  }
  save(backEndFile, script.createCachedData());
  port.postMessage(null);
  const [code] = (await once(port, 'message')) as [Uint8Array];
  save(join(dist, 'demo', DEMO_PROGRAM), code);
}

function fail(error: unknown): void {
  console.error(error);
  app.exit(1);
}

// Electron would show such an error in a dialog, and wait.
process.on('uncaughtException', fail);
writeCache(app.commandLine.getSwitchValue('dist')).then(() => app.exit(0), fail);

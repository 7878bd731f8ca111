/**
 * The back end of the window. It is a bundle of its own (build/electron-shell.ts), because loading it takes longer than opening the
 * window, and the editor of a local file does not need it.
 */
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { app, safeStorage, type BrowserWindow } from 'electron';
import pLimit from 'p-limit';
import { runProgram } from '../agent/os/run-program.ts';
import { systemKeychain } from './desktop.ts';
import { notifyOfHealth } from './health-alerts.ts';
import type { FetchRuntime } from './host/agent/bootstrap.ts';
import type { Snapshot } from './host/api.ts';
import { HostApp } from './host/app.ts';
import type { SettingsFolder } from './host/settings-folder.ts';
import { openLab } from './lab/open.ts';
import { keepInTray } from './tray.ts';

const FETCH_WITHIN_MS = 2 * 3_600_000;

interface HostOptions {
  readonly settings: SettingsFolder;
  readonly dist: string;
  /** Empty without a lab. */
  readonly labDirectory: string;
  readonly bundleDirectory: string;
  readonly usesKeychain: boolean;
  readonly demoThread: Worker | undefined;
}

export async function startHost(options: HostOptions): Promise<HostApp> {
  const { settings, dist, labDirectory, bundleDirectory, usesKeychain, demoThread } = options;
  return new HostApp({
    ...settings,
    lab: labDirectory === '' ? null : await openLab(labDirectory),
    bundleDirectory,
    fetchRuntime: app.isPackaged ? undefined : fetchByBuilder(),
    demoDirectory: join(dist, 'demo'),
    demoThread,
    shell: 'electron',
    ...(usesKeychain && { keychain: systemKeychain(safeStorage, process.platform) }),
  });
}

/** Adds the behavior of the window that depends on the back end: the tray and the alerts. */
export function attachHost(window: BrowserWindow, host: HostApp, openLink: (link: string) => void): void {
  const state = (): Snapshot => host.snapshot();
  const updateTray = keepInTray(window, state, openLink);
  notifyOfHealth(window, state, openLink, updateTray);
  app.prependListener('window-all-closed', () => host.close());
}

/** `npm start` names its Node and build/agent-bundle.ts, which cannot run inside Electron. */
function fetchByBuilder(): FetchRuntime | undefined {
  const node = app.commandLine.getSwitchValue('agent-node');
  const builder = app.commandLine.getSwitchValue('agent-builder');
  if (node === '' || builder === '') return undefined;
  // Each build writes the manifest, so two at once would lose a runtime.
  const inTurn = pLimit(1);
  return (arch) => inTurn(() => runProgram(node, [builder, arch], { inheritsEnv: true, timeoutMs: FETCH_WITHIN_MS }));
}

/** Starts the app's back end for a command, with the app's settings but none of its hosts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { BackendApi, Snapshot } from '../host/api.ts';
import { HostApp } from '../host/app.ts';
import type { Visit } from '../host/fleet/fleet-settings.ts';
import { openSettingsFolder, settingsIn, type SettingsFolder } from '../host/settings-folder.ts';
import { EMPTY, HOSTS, type Saved } from '../host/settings.ts';
import { readStore } from '../host/stores/store.ts';
import { findHostsNotice } from './damaged-settings.ts';

/** All that a subcommand may use: the calls of the page, and its snapshot. */
export interface Client {
  readonly api: BackendApi;
  snapshot(): Snapshot;
}

export interface BackEnd extends Client {
  /** It has the host keys that the clusters have named, and is deleted at the end. */
  readonly clusterKeysFile: string;
  close(): void;
}

export interface Settings {
  readonly directory: string;
  readonly saved: Saved;
  /** Why hosts may be missing from `saved`, or null. */
  readonly damage: string | null;
}

export const findSettingsFolder = (named: string | undefined): SettingsFolder =>
  named === undefined ? openSettingsFolder() : settingsIn(resolve(named));

/** Throws when a change is wanted and the file that has the read-only mode cannot be read. */
export function readAppSettings(named: string | undefined, mayChange: boolean): Settings {
  const directory = findSettingsFolder(named).settingsDirectory;
  const { fault, unsavedNotice, value } = readStore(directory, HOSTS);
  if (fault !== null && mayChange)
    throw new Error(
      `${join(directory, HOSTS.name)} ${fault.clause}. It may have put this cluster in read-only mode, so nothing was changed.`,
    );
  return { directory, saved: value ?? EMPTY, damage: unsavedNotice ?? findHostsNotice(directory) };
}

export function startBackEnd({ directory, saved }: Settings, purpose: Visit['purpose']): BackEnd {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-command-'));
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true });
  process.once('exit', removeFolder);
  const clusterKeysFile = join(folder, 'known_hosts');
  const app = new HostApp({
    ...settingsIn(directory),
    lab: null,
    // No command installs an agent.
    bundleDirectory: folder,
    shell: 'browser',
    visit: { saved, purpose, clusterKeysFile },
  });
  return {
    clusterKeysFile,
    api: app.guardedApi(),
    snapshot: () => app.snapshot(),
    close() {
      app.close();
      process.off('exit', removeFolder);
      removeFolder();
    },
  };
}

/** The folder of settings that window and browser share: the system's usual one, which Electron uses too. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { migrateSettings } from './migrations/list.ts';

interface Machine {
  readonly platform: NodeJS.Platform;
  readonly env: NodeJS.ProcessEnv;
  readonly home: string;
}

export interface SettingsFolder {
  readonly settingsDirectory: string;
  readonly knownHostsFile: string;
  /** Sentences about settings that could not be migrated. */
  readonly warnings: readonly string[];
}

/** Opens a folder of settings, and migrates it. */
export const settingsIn = (directory: string, formerFolders: readonly string[] = []): SettingsFolder => ({
  settingsDirectory: directory,
  knownHostsFile: join(directory, 'known_hosts'),
  warnings: migrateSettings(directory, formerFolders),
});

/** Finds the shared folder, and takes over what the other folders have. `others`: more folders that a release may have used. */
export function openSettingsFolder(
  others: readonly string[] = [],
  { platform, env, home }: Machine = { platform: process.platform, env: process.env, home: homedir() },
): SettingsFolder {
  const ofBrowser = env['XDG_CONFIG_HOME'] || join(home, '.config');
  // The folder `appData` of Electron's app.getPath().
  const parents: Partial<Record<NodeJS.Platform, string>> = {
    darwin: join(home, 'Library', 'Application Support'),
    win32: env['APPDATA'] || join(home, 'AppData', 'Roaming'),
  };
  const directory = resolve(parents[platform] ?? ofBrowser, 'ringmaster');
  const former = new Set([join(ofBrowser, 'ringmaster'), ...others].filter((one) => isAbsolute(one)));
  return settingsIn(
    directory,
    [...former].filter((one) => resolve(one) !== directory && existsSync(one)),
  );
}

/** Tells the user of a command about damaged settings files, on standard error. */
import { join } from 'node:path';
import { HOSTS } from '../host/settings.ts';
import type { SettingsFolder } from '../host/settings-folder.ts';
import { checkStores, listSavedNotices } from '../host/damage-notices.ts';
import { progress } from './output.ts';

/** A command that keeps running may find more. */
const POLL_MS = 60_000;

/**
 * Returns a function that prints the notices that it has not printed yet. With `isQuiet`, nothing is printed before that call:
 * Icinga joins both streams, and takes their first line for the result.
 */
export function followDamage({ settingsDirectory, warnings }: SettingsFolder, isQuiet: boolean): () => void {
  const unsaved = [...warnings, ...checkStores(settingsDirectory)];
  const printed = new Set<string>();
  const printNotices = (): void => {
    const saved = listSavedNotices(settingsDirectory).map(
      ({ file, message }) => `${message} Dismiss this notice in the app, or delete ${join(settingsDirectory, file)}.`,
    );
    for (const message of new Set([...saved, ...unsaved]).difference(printed)) {
      printed.add(message);
      progress(`ringmaster: ${message}`);
    }
  };
  if (!isQuiet) {
    printNotices();
    setInterval(printNotices, POLL_MS).unref();
  }
  return printNotices;
}

/** The app may have replaced the damaged file since. Its hosts are then still missing, until somebody dismisses the notice. */
export const findHostsNotice = (directory: string): string | null =>
  listSavedNotices(directory).find(({ file }) => file.startsWith(`${HOSTS.name}.`))?.message ?? null;

/**
 * Settings that Corosync reads only when it starts. A reload reports "Done" and keeps the old values, also in cmap (measured on
 * 3.1.7; set_icmap_ro_keys_flag in its exec/main.c).
 */
import { cmapOf, removeKey, setValue, whyNotValue } from '../conf/index.ts';

const STARTUP_ONLY = ['cluster_name', 'ip_version', 'netmtu', 'transport', 'version'] as const;

/** The values that one node's Corosync started with, by their names in the section `totem`. Null: it has none. */
export type StartupSettings = Readonly<Record<string, string | null>>;

export const startupSettings = (cmap: (key: string) => string | null): StartupSettings =>
  Object.fromEntries(STARTUP_ONLY.map((name) => [name, cmap(`totem.${name}`)]));

/** The names of the settings that this file gives another value than Corosync has kept. */
export const waitingSettings = (text: string, startup: StartupSettings): string[] => {
  const keys = cmapOf(text);
  return STARTUP_ONLY.filter((name) => {
    const wanted = keys.get(`totem.${name}`);
    const runs = startup[name];
    return wanted !== undefined && runs !== undefined && runs !== wanted && !isSameNumber(runs, wanted);
  });
};

const isSameNumber = (one: string | null, other: string): boolean =>
  one !== null && /^\d+$/.test(one) && /^\d+$/.test(other) && Number(one) === Number(other);

/** The file with these settings as Corosync has kept them. */
export function withStartupSettings(text: string, startup: StartupSettings, names: readonly string[]): string {
  return names.reduce((changed, name) => {
    const value = startup[name] ?? null;
    if (value === null) return removeKey(changed, 'totem', name);
    return whyNotValue(value) === null ? setValue(changed, 'totem', name, value) : changed;
  }, text);
}

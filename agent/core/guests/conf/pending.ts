/** Compares the file of a running guest with the one with which it was started, as `qm pending` does. Pure. */
import type { GuestConf } from './guest-conf.ts';

/** A running guest does not use these options. */
export const takesEffectAtOnce = (name: string): boolean =>
  /^(?:onboot|startup|description|tags|protection|lock|parent|vmstatestorage|unused[0-9]+)$/.test(name);

/** The fields are those of Proxmox VE's API. */
export interface PendingOption {
  readonly key: string;
  /** The options that are in force. */
  readonly value?: string;
  /** The options that the next start will use. */
  readonly pending?: string;
  /** The next start will do without it. */
  readonly delete?: 1;
}

/** `started`: null when the guest is off. */
export function pendingOptions(file: GuestConf, started: GuestConf | null): PendingOption[] {
  const keys = new Set([...file.options.keys(), ...(started?.options.keys() ?? [])]);
  return [...keys].sort().flatMap((key): PendingOption[] => {
    const next = file.options.get(key);
    const value = started === null || takesEffectAtOnce(key) ? next : started.options.get(key);
    if (value === undefined) return next === undefined ? [] : [{ key, pending: shownValue(key, next) }];
    const present = { key, value: shownValue(key, value) };
    if (next === undefined) return [{ ...present, delete: 1 }];
    return [value === next ? present : { ...present, pending: shownValue(key, next) }];
  });
}

export const pendingText = (options: readonly PendingOption[]): string =>
  options
    .flatMap(({ delete: isDeleted, key, pending, value }) => [
      ...(value === undefined ? [] : [`${isDeleted === 1 ? 'del' : 'cur'} ${key}: ${value}\n`]),
      ...(pending === undefined ? [] : [`new ${key}: ${pending}\n`]),
    ])
    .join('');

/** Proxmox VE shows no hash of a password either. */
export const shownValue = (key: string, value: string): string => (key === 'cipassword' ? '**********' : value);

/** What the section of a storage in storage.cfg says about its data. Pure. */
import { storageKindOf } from '../../../../../agent/core/conf/storage-kinds.ts';
import type { Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';

/** The options that say where the data is, and with which key it is encrypted. */
const LOCATION =
  'server export share subdir portal target vgname thinpool base pool data-pool namespace monhost fs-name datastore volume encryption-key content-dirs'.split(
    ' ',
  );

/** Every plugin gets these from Proxmox VE. Any other option of a third-party plugin may say where its data is. */
const COMMON = 'nodes disable shared content format bwlimit prune-backups maxfiles max-protected-backups'.split(' ');

export const isThirdParty = ({ type }: Storage): boolean => storageKindOf(type) === null;

/** Proxmox VE mounts a network storage at its path, which says nothing about where the data is. */
export const isMounted = ({ abilities }: Storage): boolean => abilities.isAlwaysShared;

export const pathOf = ({ id, options }: Storage): string | null =>
  options.get('path')?.replace(/(?<=.)\/+$/, '') ??
  (options.has('export') || options.has('share') ? `/mnt/pve/${id}` : null);

/** How its data can be identified. The options decide, so that a third-party plugin on a directory or on LVM is covered too. */
export function mediumOf(storage: Storage): 'files' | 'volume-group' | 'luns' | 'volumes' {
  const { options } = storage;
  if (pathOf(storage) !== null) return 'files';
  if (options.has('vgname')) return 'volume-group';
  return options.has('target') && !options.has('pool') ? 'luns' : 'volumes';
}

/** The options of a third-party plugin appear without their values, which may be secrets. */
export function describeLocation(storage: Storage): string {
  const { options, type } = storage;
  const path = isMounted(storage) ? null : pathOf(storage);
  const parts = LOCATION.flatMap((key) => (options.has(key) ? `${key} ${options.get(key)}` : []));
  return [type, ...(path === null ? [] : [`path ${path}`]), ...parts].join(', ');
}

/** The options that differ, except `nodes`. */
export function listDifferences(one: Storage, other: Storage): string[] {
  const valueIn = (storage: Storage, key: string): string | undefined =>
    key === 'content' ? storage.content.toSorted().join() : storage.options.get(key);
  return [...new Set([...one.options.keys(), ...other.options.keys()])].filter(
    (key) => key !== 'nodes' && valueIn(one, key) !== valueIn(other, key),
  );
}

/** On one node, both definitions lead to the same place. On two nodes they need not. */
export const hasSameLocation = (one: Storage, other: Storage): boolean =>
  describeLocation(one) === describeLocation(other) &&
  (!isThirdParty(one) || listDifferences(one, other).every((key) => COMMON.includes(key)));

/** Without the option, a storage has the default of its type, which this takes for anything that the type can hold. */
export function allows({ abilities, content }: Storage, type: string): boolean {
  if (abilities.isForBackupsOnly) return type === 'backup';
  return content.length === 0 || content.includes(type);
}

export const isOn = ({ nodes }: Storage, node: string): boolean => nodes.length === 0 || nodes.includes(node);

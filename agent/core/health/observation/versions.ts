/** Finds the programs of a host, by what they and its package manager say. Pure. */
import type { Dialect } from '../../conf/index.ts';

/** The software that manages a cluster without our agent. */
export type AdoptedManager = 'proxmox' | 'pacemaker' | 'plain';

/** `pve-manager/8.2.4/faa83925c9641325 (running kernel: 6.8.8-2-pve)`. */
export const proxmoxVersion = (output: string): string | null => /^pve-manager\/([^/\s]+)/m.exec(output)?.[1] ?? null;

/** Lines `name version ...`, of dpkg-query or rpm. */
export function packageVersions(output: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const line of output.split('\n')) {
    const [name = '', version = ''] = line.split(' ');
    if (/^[a-z0-9.+-]+$/.test(name) && version !== '') found.set(name, version);
  }
  return found;
}

export type Major = 1 | 2 | 3;

/** 1, 2 or 3. 1.9x was the way to 2, 2.99 that to 3. Null for what is none of them. A package's version may begin with an epoch. */
export function majorOf(version: string | null): Major | null {
  const [, major, minor] = /^(?:\d+:)?(\d+)\.(\d+)/.exec(version ?? '') ?? [];
  if (major === undefined) return null;
  if (major === '1') return Number(minor) >= 90 ? 2 : 1;
  if (major === '2') return Number(minor) >= 90 ? 3 : 2;
  return major === '3' ? 3 : null;
}

export const dialectOf = (major: Major | null): Dialect => (major === 1 || major === 2 ? 'corosync2' : 'corosync3');

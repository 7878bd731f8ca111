/**
 * Decides the name under which a host is shown: the user's name for it, or else the node's own, which may change. Pure.
 */
import type { HostAddress } from '../api.ts';

/** Returns `Rack 3 (pve1)` when the user's name differs from the node's own. */
export function shownName({ name, address }: HostAddress, nodeName: string | null): string {
  if (name === '') return nodeName ?? address;
  return nodeName === null || isSame(name, nodeName) ? name : `${name} (${nodeName})`;
}

/** Compares two names without their domains. */
function isSame(one: string, other: string): boolean {
  const a = one.toLowerCase();
  const b = other.toLowerCase();
  return a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
}

/** A name that only repeats the address would hide the node's own name. */
export const withoutDefaultName = (entry: HostAddress): HostAddress =>
  entry.name === entry.address ? { ...entry, name: '' } : entry;

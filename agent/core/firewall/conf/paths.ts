/** The paths of the firewall's files in /etc/pve. */
import type { Match } from './resolve.ts';

export const CLUSTER_FILE = 'firewall/cluster.fw';
export const hostFile = (node: string): string => `nodes/${node}/host.fw`;
export const guestFile = (vmid: number): string => `firewall/${vmid}.fw`;

/** The number of the guest whose file it is; null for any other path. */
export function guestOfFile(path: string): number | null {
  const [, digits] = /^firewall\/([1-9][0-9]{2,8})\.fw$/.exec(path) ?? [];
  return digits === undefined ? null : Number(digits);
}

export const kindOfFile = (path: string): Match['file'] =>
  path === CLUSTER_FILE ? 'cluster.fw' : guestOfFile(path) === null ? 'host.fw' : 'guest.fw';

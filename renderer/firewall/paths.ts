/** The paths of the firewall's files in /etc/pve. */
import { CLUSTER_FILE, guestOfFile } from '../../agent/firewall/conf/index.ts';

export { CLUSTER_FILE };
export const fileOfNode = (node: string): string => `nodes/${node}/host.fw`;

export const isFirewallFile = (path: string): boolean => path === CLUSTER_FILE || ownerOfFile(path) !== '';

/** The name of the node or the number of the guest whose file it is, as in the address of the page; '' for that of all nodes. */
export const ownerOfFile = (path: string): string => nodeOfFile(path) ?? String(guestOfFile(path) ?? '');

/** The name of the node whose file it is; null for that of all nodes. */
export const nodeOfFile = (path: string): string | null => /^nodes\/([^/]+)\/host\.fw$/.exec(path)?.[1] ?? null;

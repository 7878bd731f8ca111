/** The lock that the tools of Proxmox VE take before they change a file of /etc/pve. Pure. */
import { createHash } from 'node:crypto';

export type FileLock =
  /** A folder in priv/lock, which holds for all nodes (`cfs_lock` in PVE/Cluster.pm of pve-cluster). */
  | { readonly kind: 'cluster'; readonly name: string }
  /** flock(2) on the node that has the guest. `node` is null where the path means the node that is asked. */
  | { readonly kind: 'node'; readonly file: string; readonly node: string | null };

const MAX_NAME_LENGTH = 255;

const NAMED: readonly (readonly [path: RegExp, lock: string])[] = [
  // lock_clusterfw_conf and lock_hostfw_conf in PVE/Firewall.pm, and the others in PVE/Firewall/Helpers.pm, of pve-firewall.
  [/^firewall\/cluster\.fw$/, 'firewall-cluster'],
  [/^nodes\/([^/]{1,200})\/host\.fw$/, 'firewall-host-$1'],
  [/^firewall\/(\d{1,200})\.fw$/, 'firewall-vm-$1'],
  [/^sdn\/firewall\/([^/]{1,200})\.fw$/, 'firewall-vnet-$1'],
  // lock_ha_domain in PVE/HA/Config.pm of pve-ha-manager.
  [/^ha\/(?:\w+\.cfg|crm_commands)$/, 'domain-ha'],
  // lock_sdn_config in PVE/Network/SDN.pm of pve-network.
  [/^sdn\/\w+\.cfg$/, 'domain-sdn'],
];

export function lockOf(path: string): FileLock {
  const [, node = null, kind, id] = /^(?:nodes\/([^/]+)\/|local\/)?(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
  // config_file_lock in PVE/QemuConfig.pm of qemu-server, and in PVE/LXC/Config.pm of pve-container.
  if (kind === 'qemu-server') return { kind: 'node', file: `/var/lock/qemu-server/lock-${id}.conf`, node };
  if (kind === 'lxc') return { kind: 'node', file: `/run/lock/lxc/pve-config-${id}.lock`, node };
  const named = NAMED.find(([pattern]) => pattern.test(path));
  if (named !== undefined) return { kind: 'cluster', name: path.replace(...named) };
  // cfs_lock_file. The tools do not lock a file whose path is too long for the name of a lock.
  const name = `file-${path.replaceAll(/[./]/g, '_')}`;
  const fits = Buffer.byteLength(name) <= MAX_NAME_LENGTH;
  return { kind: 'cluster', name: fits ? name : `file-${createHash('sha256').update(path).digest('hex')}` };
}

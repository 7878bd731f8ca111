/** Opens the console and the screen of a guest of Proxmox VE: qm(1) and pct(1). */
import { randomBytes } from 'node:crypto';
import type { ClusterDriver } from '../../driver.ts';
import { labelOf, sshOfNode } from '../../guest-operation.ts';

export const openGuestConsole: ClusterDriver['openGuestConsole'] = async ({ fleet }, clusterId, guest, size) => {
  const command = guest.kind === 'vm' ? `/usr/sbin/qm terminal ${guest.vmid}` : `/usr/sbin/pct enter ${guest.vmid}`;
  return sshOfNode(fleet, clusterId, guest.node, labelOf(guest)).terminal(size, true, command);
};

export const openGuestScreen: ClusterDriver['openGuestScreen'] = async ({ fleet }, clusterId, guest) => {
  const { node, vmid } = guest;
  const ssh = sshOfNode(fleet, clusterId, node, labelOf(guest));
  // VNC takes eight characters. Proxmox VE sets the password for this connection, and forgets it after half a minute.
  const password = randomBytes(4).toString('hex');
  const command = await ssh.open(`read -r LC_PVE_TICKET; export LC_PVE_TICKET; exec /usr/sbin/qm vncproxy ${vmid}`);
  command.stdin.write(`${password}\n`);
  return { command, password };
};

/** Opens the console and the screen of a guest, over the SSH connection to its node. */
import { AGENT_HOME } from '../../agent/bootstrap.ts';
import type { ClusterDriver } from '../driver.ts';
import { labelOf, sshOfNode } from '../guest-operation.ts';

const AGENT = `${AGENT_HOME}/current/ringmaster-agent`;

export const openGuestConsole: ClusterDriver['openGuestConsole'] = async ({ fleet }, clusterId, guest, size) => {
  const command = `${AGENT} ${guest.kind === 'vm' ? 'guest console' : 'pct enter'} ${guest.vmid}`;
  return sshOfNode(fleet, clusterId, guest.node, labelOf(guest)).terminal(size, true, command);
};

export const openGuestScreen: ClusterDriver['openGuestScreen'] = async ({ fleet }, clusterId, guest) => {
  const ssh = sshOfNode(fleet, clusterId, guest.node, labelOf(guest));
  return { command: await ssh.open(`exec ${AGENT} guest screen ${guest.vmid}`), password: null };
};

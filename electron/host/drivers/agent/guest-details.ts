/** Reaches one guest through its node: its details, its backups, its console and its screen. */
import { messageOf } from '../../../../agent/core/result.ts';
import { AGENT_HOME } from '../../agent/bootstrap.ts';
import type { GuestBackup } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { Answers, Features } from '../driver.ts';
import { isHost, labelOf, sshOfNode } from '../guest-operation.ts';
import { nodeOf } from './list-guests.ts';
import { agentUnreachable } from './members.ts';

export const hostsOf = (fleet: Fleet, id: string): readonly RemoteHost[] =>
  isHost(fleet, id) ? [fleet.host(id)] : fleet.reachableMembers(id);

/** Another node has the guest's file too, and answers when its own node cannot. */
export const guestDetails: Answers<'guestDetails'> = async ({ fleet }, id, { node, vmid }, triesSsh) => {
  const hosts = hostsOf(fleet, id);
  const own = hosts.find((host) => nodeOf(host) === node);
  const client = (own ?? hosts[0])?.client ?? null;
  if (client === null) throw new Error(agentUnreachable(node));
  return client.guestDetails(vmid, triesSsh);
};

/** Asks all nodes, because a backup on local storage stays behind when its guest migrates. */
export const guestBackups: Answers<'guestBackups'> = async ({ fleet }, id, { vmid }) => {
  const missing: string[] = [];
  const name = new RegExp(`/vzdump-[a-z]+-${vmid}-[^/]+$`);
  const found = await Promise.all(
    hostsOf(fleet, id).map(async (host): Promise<GuestBackup[]> => {
      const node = nodeOf(host);
      try {
        if (host.client === null) throw new Error(agentUnreachable(node));
        const { missing: unread, volumes } = await host.client.guestMaterial();
        missing.push(...unread.map((sentence) => `${node}: ${sentence}`));
        const own = volumes.filter(({ kind, volume }) => kind === 'backup' && name.test(volume));
        return own.map(({ changedMs, size, volume }) => ({ volume, size, madeMs: changedMs, node }));
      } catch (error) {
        missing.push(`${node}: ${messageOf(error)}`);
        return [];
      }
    }),
  );
  // Every node lists the backups of a shared storage.
  return { backups: [...new Map(found.flat().map((one) => [`${one.volume} ${one.size}`, one])).values()], missing };
};

const AGENT = `${AGENT_HOME}/current/ringmaster-agent`;

export const openGuestConsole: Features['guestConsoles']['openGuestConsole'] = async (
  { fleet },
  clusterId,
  guest,
  size,
) => {
  const command = `${AGENT} ${guest.kind === 'vm' ? 'guest console' : 'pct enter'} ${guest.vmid}`;
  return sshOfNode(fleet, clusterId, guest.node, labelOf(guest)).terminal(size, true, command);
};

export const openGuestScreen: Features['guestConsoles']['openGuestScreen'] = async ({ fleet }, clusterId, guest) => {
  const ssh = sshOfNode(fleet, clusterId, guest.node, labelOf(guest));
  return { command: await ssh.open(`exec ${AGENT} guest screen ${guest.vmid}`), password: null };
};

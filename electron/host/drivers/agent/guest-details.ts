/** Asks the agents for the details and the backups of one guest. */
import { messageOf } from '../../../../agent/result.ts';
import type { GuestBackup } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { ClusterDriver } from '../driver.ts';
import { isHost } from '../guest-operation.ts';
import { nodeOf } from './list-guests.ts';
import { agentUnreachable } from './members.ts';

const hostsOf = (fleet: Fleet, id: string): readonly RemoteHost[] =>
  isHost(fleet, id) ? [fleet.host(id)] : fleet.reachableMembers(id);

/** Another node has the guest's file too, and answers when its own node cannot. */
export const guestDetails: ClusterDriver['guestDetails'] = async ({ fleet }, id, { node, vmid }, triesSsh) => {
  const hosts = hostsOf(fleet, id);
  const own = hosts.find((host) => nodeOf(host) === node);
  const client = (own ?? hosts.find((host) => host.client?.can('guestDetails')))?.client ?? null;
  if (client === null) throw new Error(agentUnreachable(node));
  if (!client.can('guestDetails'))
    throw new Error(`The agent on ${node} is too old to report the details of a guest. Upgrade it.`);
  return client.guestDetails(vmid, triesSsh);
};

/** Asks all nodes, because a backup on local storage stays behind when its guest migrates. */
export const guestBackups: ClusterDriver['guestBackups'] = async ({ fleet }, id, { vmid }) => {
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

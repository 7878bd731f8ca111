/** Says which node of Proxmox VE has the configuration of each guest. Pure. */
import { isQuorateHost } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { listProxmoxNodes, type LiveNode } from './live-nodes.ts';

/** The members whose /etc/pve is current. A pmxcfs that has given up or lost Corosync still answers with its old files. */
export const listReplicating = (facts: Pick<Facts, 'nodes'>): LiveNode[] =>
  listProxmoxNodes(facts).filter(
    ({ nodeId, observation: host, state }) =>
      state === 'member' &&
      isQuorateHost(host) &&
      valueOf(host.pmxcfs)?.hangs === false &&
      valueOf(host.pmxcfsView)?.cluster?.isQuorate === true &&
      valueOf(host.givenUp)?.includes(nodeId) !== true,
  );

/** The newest reading of such a member, or null. */
export const findCurrentOwners = (facts: Pick<Facts, 'nodes'>): Readonly<Record<string, string>> | null =>
  listReplicating(facts)
    .flatMap(({ observation: { guestOwners } }) => (guestOwners?.state === 'known' ? guestOwners : []))
    .sort((a, b) => b.atMs - a.atMs)[0]?.value ?? null;

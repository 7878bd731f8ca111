/** Finds the guests whose state no member can tell, because their configuration belongs to a node that is out or gone. Pure. */
import { shortName } from '../observation/configured-cluster.ts';
import { hostnameOf, valueOf } from '../observation/observation.ts';
import type { Facts } from './facts.ts';
import { findCurrentOwners } from './guest-owners.ts';
import { listLiveNodes } from './live-nodes.ts';
import { haOf } from './proxmox-ha.ts';

interface GuestDirectory {
  /** Its name in /etc/pve/nodes. */
  readonly node: string;
  /** Empty with our agent, whose nodes report only the number of guests. */
  readonly ids: readonly string[];
}

/** HA answers for its own guests, wherever they are, unless their requested state is one of `unmanaged`. */
function listDirectories(facts: Pick<Facts, 'nodes'>, unmanaged: readonly string[] = ['ignored']): GuestDirectory[] {
  const members = listLiveNodes(facts).filter(({ state }) => state === 'member');
  const counts = members.map(({ observation }) => valueOf(observation.agent)?.guestCounts).find(Boolean) ?? [];
  const requested = members.map((node) => haOf(node)?.requested).find(Boolean) ?? {};
  const owners = Object.entries(findCurrentOwners(facts) ?? {}).filter(([id]) =>
    unmanaged.includes(requested[id] ?? 'ignored'),
  );
  return [
    ...counts.flatMap(({ guests, node }) => (guests > 0 ? { node, ids: [] } : [])),
    ...[...Map.groupBy(owners, ([, node]) => node)].map(([node, own]) => ({ node, ids: own.map(([id]) => id) })),
  ];
}

/** Names the guests of the nodes that have left the cluster, unless those are off on purpose. */
export const nameUnseenGuests = (facts: Pick<Facts, 'nodes'>): string[] =>
  listDirectories(facts).flatMap(({ ids, node }) => {
    const { host, offMark, state } = facts.nodes.find(({ name }) => name === node) ?? {};
    const isTold = host?.isLive === true && host.observation.guests.state === 'known';
    if (state !== 'absent' || offMark?.isOff === true || isTold) return [];
    return ids.length > 0 ? ids : `the guests on ${node}`;
  });

/** A host that was renamed, or deleted from the nodelist while it runs, has a finding of its own. */
export function listOrphanedDirectories(facts: Pick<Facts, 'nodes' | 'unlisted'>): GuestDirectory[] {
  const hosts = [...listLiveNodes(facts).map(({ observation }) => observation), ...facts.unlisted];
  const names = [
    ...facts.nodes.map(({ name }) => name),
    ...hosts.flatMap((host) => [hostnameOf(host), valueOf(host.pmxcfsView)?.nodeName ?? '']),
  ].map(shortName);
  // HA does not recover a disabled guest.
  return listDirectories(facts, ['ignored', 'disabled']).filter(({ node }) => !names.includes(shortName(node)));
}

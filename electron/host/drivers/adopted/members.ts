/** The members of a cluster without our agent that can be asked, and those that cannot. */
import { isQuorateHost, lacksSharedConf } from '../../../../agent/core/health/observation/host-state.ts';
import type { ClusterView } from '../../api.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Member } from '../../read-host/ask-members.ts';
import type { HostReading } from '../../read-host/host-reading.ts';

/** The part of the fleet that a question to the members needs. */
export interface ObservedFleet {
  cluster(clusterId: string): ClusterView;
  adoptedMembers(clusterId: string): readonly {
    readonly id: string;
    readonly entry: { readonly name: string };
    readonly adopted: HostReading | null;
    readonly ssh: Member['ssh'] | null;
    readonly watcher: Member['ssh'] | null;
  }[];
}

/**
 * The members that can be asked. Those with quorum and a working /etc/pve come first: the others tell old news.
 * `isPoll`: the script changes nothing and is repeated, so it runs in the session that is open already.
 */
export function membersOf(fleet: ObservedFleet, clusterId: string, isPoll = false): Member[] {
  const isInformed = (facts: HostReading | null): number =>
    Number(facts !== null && isQuorateHost(facts.observation) && !lacksSharedConf(facts.observation));
  const members = fleet
    .adoptedMembers(clusterId)
    .toSorted((a, b) => isInformed(b.adopted) - isInformed(a.adopted))
    .flatMap(({ entry, ssh, watcher }) =>
      ssh === null ? [] : [{ name: entry.name, ssh: (isPoll ? watcher : null) ?? ssh }],
    );
  if (members.length === 0) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  return members;
}

/** Names the nodes whose state the cluster cannot know now: they are out of the ring, or their /etc/pve does not work. */
export const silentNodes = ({ members }: Pick<ClusterView, 'members'>): ReadonlySet<string> =>
  new Set(members.filter(({ state, trouble }) => state === 'absent' || trouble !== null).map(({ name }) => name));

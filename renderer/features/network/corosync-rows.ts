/** The rows of the page Network for a cluster without our agent, from what Corosync has measured on each node. */
import type { AdoptedNode, ClusterMember } from '../../../electron/host/api.ts';

export interface MeasuringNode {
  readonly member: ClusterMember;
  readonly adopted: AdoptedNode;
}

export interface LinkRow {
  readonly key: string;
  readonly from: string;
  readonly to: string;
  readonly link: number;
  /** `absent`: one end is not in the ring, so the link says nothing about the network. */
  readonly state: 'up' | 'down' | 'absent';
  /** Null without knet, which alone keeps statistics of links. */
  readonly measured: AdoptedNode['links'][number] | null;
}

const ORDER: readonly LinkRow['state'][] = ['down', 'absent', 'up'];

/** The worst first. */
export function linkRows(nodes: readonly MeasuringNode[], members: readonly ClusterMember[]): LinkRow[] {
  const byId = new Map(members.map((member) => [member.nodeId, member]));
  const rows = nodes.flatMap(({ adopted, member }) => {
    const ways =
      adopted.links.length > 0
        ? adopted.links.map((measured) => ({ ...measured, measured }))
        : member.links.flatMap(({ link, peers }) =>
            peers.map(({ peer, state }) => ({ link, peer, connected: state === 'up', measured: null })),
          );
    return ways.map(({ connected, link, measured, peer }): LinkRow => {
      const other = byId.get(peer);
      const areMembers = member.state === 'member' && other?.state === 'member';
      return {
        key: `${member.nodeId} ${peer} ${link}`,
        from: member.name,
        to: other?.name ?? String(peer),
        link,
        state: connected ? 'up' : areMembers ? 'down' : 'absent',
        measured,
      };
    });
  });
  const downsOf = ({ measured }: LinkRow): number => measured?.downs ?? 0;
  return rows.sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state) || downsOf(b) - downsOf(a));
}

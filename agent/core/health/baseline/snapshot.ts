/**
 * The health of a cluster at one moment. The snapshot from before a change is its baseline. It is stored with the change, so a new
 * field must be optional. Null always means "not observed", and is never compared.
 */
import * as z from 'zod/mini';
import type { EngineStatus } from '../observation/engine-status.ts';

const service = z.object({
  /** The name of its unit, without `.service`. */
  name: z.string(),
  running: z.nullable(z.boolean()),
  /** It starts at boot. */
  enabled: z.nullable(z.boolean()),
});

export const nodeSnapshot = z.object({
  nodeId: z.number(),
  name: z.string(),
  /** The ids of the members that this node sees. Empty while its Corosync, or the bundled engine, is down. */
  members: z.array(z.number()),
  quorate: z.boolean(),
  /** Its links to the other nodes. */
  links: z.array(z.object({ link: z.number(), peer: z.number(), connected: z.boolean() })),
  /** It has the vote of the QDevice. Null without a QDevice. */
  qdeviceVote: z.nullable(z.boolean()),
  services: z.array(service),
  /** /etc/pve accepts writes. Null where there is none. */
  writable: z.nullable(z.boolean()),
  /** The token has arrived since this snapshot was requested. Membership alone is cached for minutes with a long token timeout. */
  tokenSeen: z.nullable(z.boolean()),
  /** One sentence for each setting of the change that is not in effect on this node. */
  rejected: z.array(z.string()),
});

const workload = z.object({
  kind: z.enum(['guest', 'resource', 'promoted', 'ceph']),
  /** The number of a guest, the id of an HA resource, or the name of a Ceph daemon. */
  id: z.string(),
  name: z.string(),
  /** A clone runs on several nodes. Empty for a Ceph daemon. */
  nodes: z.readonly(z.array(z.string())),
});

export const clusterSnapshot = z.object({
  /** The nodes that answered. */
  nodes: z.array(nodeSnapshot),
  /** `online`: the nodes that HA can use or fence. A node that is pending is not among them. Null without HA. */
  ha: z.nullable(z.object({ maintenance: z.boolean(), online: z.array(z.string()) })),
  /** The guests and HA resources that run. */
  workloads: z.nullable(z.array(workload)),
});

export type ServiceState = z.infer<typeof service>;
export type NodeSnapshot = z.infer<typeof nodeSnapshot>;
export type Workload = z.infer<typeof workload>;
export type ClusterSnapshot = z.infer<typeof clusterSnapshot>;

/** Converts the status of a node's engine, with or without our agent. */
export function readMembership({
  links,
  localNode,
  members,
  quorum,
  state,
}: EngineStatus): Pick<NodeSnapshot, 'links' | 'members' | 'nodeId' | 'qdeviceVote' | 'quorate'> {
  const isUp = state.kind !== 'down';
  return {
    nodeId: localNode,
    members: members.flatMap((member) => (isUp && member.state === 'member' ? member.nodeId : [])),
    quorate: isUp && quorum.quorate,
    links: links.map(({ connected, link, peer }) => ({ link, peer, connected: isUp && connected })),
    qdeviceVote: quorum.witness?.members.some(({ nodeId, votes }) => nodeId === localNode && votes) ?? null,
  };
}

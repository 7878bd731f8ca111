/** Decides whether nodes can be removed from a Proxmox VE cluster, and describes what they leave behind. Pure. */
import { model, parse, removeNode } from '../../../../agent/core/conf/index.ts';
import { listed, proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { forecastVotes } from '../../../../agent/core/conf/voting.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { ADOPTED_READER } from '../adopted/membership/tolerance.ts';
import { absentOf, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { nodesNamedIn } from './former-nodes.ts';
import { hasFolder, type PveContents } from './pve-contents.ts';

type Cluster = Pick<Survey, 'present' | 'status'>;
type Votes = { readonly present: string; readonly status: Pick<Survey['status'], 'members' | 'quorum'> };

const STAYS_OFF = 'make sure that it never starts again with its current configuration';

/** The name by which pvecm knows the node. */
const findNodeName = (conf: string, nodeId: number): string =>
  model(parse(conf))
    .nodelist.filter((node) => node.nodeId === nodeId)
    .map(proxmoxName)[0] ?? `node ${nodeId}`;

/** pvecm(1), "Remove a Cluster Node": the node must be off. Null when these nodes can be removed now. */
export function whyNotRemoved(
  { nodes, present, status }: Cluster & { readonly nodes: readonly Pick<SurveyedNode, 'nodeId'>[] },
  nodeIds: readonly number[],
): string | null {
  const responds = (id: number): boolean => nodes.some(({ nodeId }) => nodeId === id);
  const absent = absentOf({ status }).map(({ nodeId }) => nodeId);
  for (const id of nodeIds) {
    const name = findNodeName(present, id);
    if (!absent.includes(id))
      return `${name} is running. First migrate its guests away, power it off, and ${STAYS_OFF}: Proxmox VE removes only nodes that are off.`;
    if (responds(id))
      return `${name} is not currently a cluster member, but it is still running: it responds over SSH. Power it off, and ${STAYS_OFF}.`;
  }
  const others = absent.filter((id) => !nodeIds.includes(id));
  if (others.length === 0) return null;
  const names = others.map((id) => findNodeName(present, id));
  const advice = others.some(responds)
    ? 'Some nodes are still running: bring them back into the cluster first, as the Health panel advises.'
    : `When the nodes that you want to keep are online, remove the others together. ${SEE_HEALTH}`;
  return `${listed(names)} ${isOrAre(names)} offline too, and could not rejoin after this removal: Corosync exits if its corosync.conf is older than the cluster's. ${advice}`;
}

interface Deletion {
  readonly name: string;
  /** The argument of "pvecm expected" that gives quorum before this deletion; null when there is quorum. */
  readonly expectedVotes: number | null;
  /** The deletion before this one has cost the quorum while it held the lock on corosync.conf, and could not release it. */
  readonly hasStaleLock: boolean;
}

/**
 * "pvecm delnode" takes one node, and needs quorum. Each reload takes the expected votes from the file again, so a cluster may
 * lose its quorum between two deletions. `after` is corosync.conf without the nodes.
 */
export function planDeletions(
  { present, status }: Votes,
  nodeIds: readonly number[],
): { deletions: Deletion[]; after: string } {
  const offline = status.members.flatMap(({ nodeId, state }) => (state === 'absent' ? nodeId : []));
  const hasDeviceVote = status.quorum.totalVotes > forecastVotes(present, offline, ADOPTED_READER, false).present;
  let after = present;
  const deletions = nodeIds.map((nodeId, index) => {
    const { needed, present: votes } = forecastVotes(after, offline, ADOPTED_READER, hasDeviceVote);
    const isQuorate = index === 0 ? status.quorum.quorate : votes >= needed;
    const removed = removeNode(after, nodeId);
    if (!removed.ok) throw new Error(`corosync.conf cannot be changed: ${removed.error}.`);
    after = removed.value;
    return {
      name: findNodeName(present, nodeId),
      expectedVotes: isQuorate ? null : votes,
      hasStaleLock: index > 0 && !isQuorate,
    };
  });
  return { deletions, after };
}

/** Why HA must be disarmed for this removal; null when the cluster keeps the quorum that it has or regains. */
export function whyQuorumIsLost({ after, deletions }: ReturnType<typeof planDeletions>): string | null {
  if (deletions.slice(1).some(({ expectedVotes }) => expectedVotes !== null))
    return 'The cluster loses quorum again between one node removal and the next.';
  const { nodelist, quorum } = model(parse(after));
  // Seen with pvecm 9.1.6 and Corosync 3.1.7.
  return nodelist.length === 1 && (quorum.device?.votes ?? 0) > 0
    ? 'The last node briefly loses quorum while its QDevice is removed.'
    : null;
}

/** pvecm leaves expected_votes as it is (delnode in PVE/API2/ClusterConfig.pm). */
export function describeStaleVotes(after: string): string[] {
  const { expectedVotes } = model(parse(after)).quorum;
  return (expectedVotes ?? 0) <= forecastVotes(after, [], ADOPTED_READER).present
    ? []
    : [
        `corosync.conf keeps "expected_votes: ${expectedVotes}", so the cluster will still expect the removed votes. Remove that line afterwards.`,
      ];
}

/** "pvecm delnode" changes corosync.conf and nothing else. */
export function describeLeftBehind(contents: PveContents, name: string): string[] {
  const isNaming = (path: string, text: string): boolean =>
    path === 'ceph.conf' ? text.split(/[^\w-]+/).includes(name) : nodesNamedIn(new Map([[path, text]])).includes(name);
  const naming = [...contents.texts].flatMap(([path, text]) => (isNaming(path, text) ? path : []));
  const folder = hasFolder(contents, name) ? `, and the directory /etc/pve/nodes/${name} is not deleted` : '';
  return [
    `The SSH key of ${name} can still log in to every node${folder}. You can remove the leftover entries on the Topology page afterward.`,
    ...(naming.length === 0 ? [] : [`These files in /etc/pve still refer to ${name}: ${listed(naming)}.`]),
    `${name} keeps the cluster's key and its old corosync.conf. Reinstall it before you boot it on this network again.`,
  ];
}

/** Beside a forced quorum, a network fix may let the other nodes meet first, and gain quorum too. */
import { quorumInEffect } from '../../conf/quorum-options.ts';
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { isMajority } from '../../quorum/majority.ts';
import type { ClusterEvidence } from '../evidence.ts';
import { isForced } from '../majority.ts';
import { isRunning, engineOf, isQuorate, hasMember } from '../host.ts';
import { listNodes, nodeNames, countVotes, type ListedNode, type Member } from '../roster.ts';
import type { RepairCause } from '../plan-types.ts';

/** The QDevice counts, because the same fault may have cut these nodes off from it. */
function canGainQuorum(nodes: readonly ListedNode[], text: string): boolean {
  const quorum = quorumInEffect(model(parse(text)));
  const all = countVotes(text);
  const votes = nodes.reduce((sum, { entry }) => sum + entry.votes, quorum.device?.votes ?? 0);
  return nodes.length > 0 && (isMajority(votes, all) || (quorum.autoTieBreaker && votes * 2 === all));
}

function describeHarm(quorate: readonly Member[], { kind }: ClusterEvidence): string[] {
  const where = listed(nodeNames(quorate));
  const pacemakers = quorate.filter(({ node }) => isRunning(node, 'pacemaker'));
  if (pacemakers.some(({ node }) => node.ha?.hasFencing === true))
    return [`A second partition with quorum would fence ${where}, and then start the resources itself.`];
  const hasResources = quorate.some(({ node }) => (node.ha?.resources.length ?? 0) > 0);
  if (pacemakers.length === 0 && !hasResources) return [];
  const what = kind === 'pacemaker' ? 'resources' : 'HA guests';
  return [`A second partition with quorum would start the ${what} of ${where} a second time.`];
}

export function describeSecondQuorum(
  members: readonly Member[],
  text: string,
  evidence: ClusterEvidence,
): RepairCause[] {
  const quorate = members.filter(({ node }) => isQuorate(node));
  const isOutside = ({ nodeId }: ListedNode): boolean =>
    !quorate.some((member) => member.nodeId === nodeId || hasMember(member.node, nodeId));
  const running = members.filter(
    (member) => isOutside(member) && (engineOf(member.node) !== null || isRunning(member.node, 'corosync')),
  );
  // A node that the app cannot reach may be running behind the same fault.
  const unseen = listNodes(text).filter((node) => isOutside(node) && !members.some(({ name }) => name === node.name));
  if (quorate.length === 0 || running.length === 0 || !quorate.every(({ node }) => isForced(node, text))) return [];
  if (!canGainQuorum([...running, ...unseen], text)) return [];
  const nodes = nodeNames(running);
  return [
    {
      kind: 'split-brain',
      nodes,
      title: `${listed(nodes)} can cause a split brain when the network works again`,
      details: [`Quorum is forced on ${listed(nodeNames(quorate))}.`, ...describeHarm(quorate, evidence)],
      advice: null,
    },
  ];
}

/** Beside a forced quorum, a network fix may let the other nodes meet first, and gain quorum too. They stop before it. */
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { hasSystemd, runsDaemon } from '../../health/observation/host-state.ts';
import { isMajority } from '../../quorum/majority.ts';
import { quote } from '../../shell-word.ts';
import type { ClusterEvidence } from '../evidence.ts';
import { findUnforcedVotes, isForced } from '../majority.ts';
import { isRunning, engineOf, isWatchdogArmed, isQuorate, hasMember } from '../host.ts';
import { listNodes, nodeNames, countVotes, type ListedNode, type Member } from '../roster.ts';
import type { RepairCause } from '../plan-types.ts';

export function formatStop({ node }: Member, text: string, { agentProgram, kind }: ClusterEvidence): string {
  const hasPacemaker = isRunning(node, 'pacemaker');
  if (kind === 'agent') {
    const stop = `${quote(node.root + agentProgram)} service stop`;
    // Our agent's own command would also disable Pacemaker at boot.
    const stopPacemaker = hasSystemd(node.observation) ? 'systemctl stop pacemaker' : `${stop} pacemaker`;
    return `${hasPacemaker ? `${stopPacemaker} && ` : ''}${stop} engine`;
  }
  if (!hasPacemaker) return 'systemctl stop corosync';
  // With forced quorum, Pacemaker does not stop before it has fenced the other nodes.
  const votes = findUnforcedVotes(node, text);
  return `${votes === null ? '' : `corosync-quorumtool -e ${votes}; `}systemctl stop pacemaker corosync`;
}

/** The QDevice counts, because the same fault may have cut these nodes off from it. */
function canGainQuorum(nodes: readonly ListedNode[], text: string): boolean {
  const { quorum } = model(parse(text));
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

function advise(running: readonly Member[], unseen: readonly ListedNode[], text: string): string {
  const names = (nodes: readonly ListedNode[]): string => listed(nodeNames(nodes));
  const armed = running.filter(({ node }) => isWatchdogArmed(node));
  const withDlm = running.filter(({ node }) => runsDaemon(node.observation, 'dlm_controld') === true);
  return [
    `Stop the cluster services on ${names(running)} before you fix the network.`,
    armed.length > 0 &&
      `The HA watchdog resets ${names(armed)} about 60 s after the loss of quorum, and Corosync starts at boot: stop it again after the reset.`,
    withDlm.length > 0 && `Power off ${names(withDlm)} instead, because DLM cannot stop without quorum.`,
    canGainQuorum(unseen, text) &&
      `Make sure that ${names(unseen)} ${isOrAre(nodeNames(unseen))} stopped or powered off too, which the app cannot check.`,
    'The repair then starts the nodes one by one.',
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}

export function guardSecondQuorum(members: readonly Member[], text: string, evidence: ClusterEvidence): RepairCause[] {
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
      kind: 'network',
      nodes,
      title: `${listed(nodes)} can cause a split brain when the network works again`,
      details: [`Quorum is forced on ${listed(nodeNames(quorate))}.`, ...describeHarm(quorate, evidence)],
      advice: advise(running, unseen, text),
      commands: running
        .filter(({ node }) => runsDaemon(node.observation, 'dlm_controld') !== true)
        .map((member) => ({ where: member.name, command: formatStop(member, text, evidence) })),
    },
  ];
}

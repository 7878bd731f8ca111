/** Words the nodes that cannot reach the others, and decides whether the steps of the repair must wait for the network. */
import { model, parse } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { isMajority } from '../../quorum/majority.ts';
import { quote } from '../../shell-word.ts';
import { isRunning, type ClusterEvidence } from '../evidence.ts';
import { findUnforcedVotes, nodeNames, type Member } from '../members.ts';
import type { Merge } from '../merge.ts';
import type { Findings, RepairCause } from '../plan-types.ts';
import type { Restarts } from '../restarts.ts';
import { describeChecked, type NetworkDiagnosis } from './diagnose.ts';

/** Nodes that meet again merge their data at once, and the copy with more writes wins. So the others stop before the network is fixed. */
function guardMerge(members: readonly Member[], merge: Merge, text: string, { kind }: ClusterEvidence): RepairCause[] {
  const { keeper, pending } = merge;
  if (kind === 'agent') return pending === undefined ? [] : [pending];
  const isWithKeeper = ({ nodeId }: Member): boolean => keeper?.node.ring?.members.includes(nodeId) === true;
  const apart = members.filter(
    (member) => member !== keeper && !isWithKeeper(member) && isRunning(member.node, 'corosync'),
  );
  const hasOwnData = merge.raiseTo !== null && (merge.confirmations ?? []).length > 0;
  const atRisk = apart.filter(
    ({ node }) => hasOwnData || (keeper?.node.ring?.isQuorate === true && node.ring?.isQuorate === true),
  );
  if (keeper === null || atRisk.length === 0) return [];
  const nodes = nodeNames(atRisk);
  const subject = kind === 'proxmox' ? 'config.db' : 'CIB';
  const watchdog = atRisk.some(({ node }) => node.ha?.isWatchdogArmed) ? ' The HA watchdog then resets the node.' : '';
  const formatStop = ({ node }: Member): string => {
    if (kind === 'proxmox') return 'systemctl stop corosync';
    // With forced quorum, Pacemaker does not stop before it has fenced the other nodes.
    const votes = findUnforcedVotes(node, text);
    return `${votes === null ? '' : `corosync-quorumtool -e ${votes}; `}systemctl stop pacemaker corosync`;
  };
  return [
    {
      kind: 'network',
      nodes,
      title: `The ${subject} of ${listed(nodes)} can replace that of ${keeper.name} when the network works again`,
      details: [],
      advice: `Stop the cluster services on ${listed(nodes)} before you fix the network.${watchdog} The repair can then merge the data safely.`,
      commands: atRisk.map((member) => ({ where: member.name, command: formatStop(member) })),
    },
  ];
}

/** Beside a forced quorum, the other nodes may reach each other first and gain quorum too. The repair starts them one by one. */
function guardForcedQuorum(members: readonly Member[], text: string, evidence: ClusterEvidence): RepairCause[] {
  const quorate = members.filter(({ node }) => node.ring?.isQuorate === true);
  const others = members.filter(({ node }) => node.ring?.isQuorate === false);
  const all = model(parse(text)).nodelist.reduce((sum, { votes }) => sum + votes, 0);
  const isForced =
    quorate.length > 0 &&
    quorate.every(
      ({ node: { ring } }) => ring !== null && ring.expectedVotes < all && !isMajority(ring.totalVotes, all),
    );
  if (evidence.kind !== 'agent' || !isForced || others.length < 2) return [];
  const nodes = nodeNames(others);
  return [
    {
      kind: 'network',
      nodes,
      title: `${listed(nodes)} can cause a split brain when they reach each other again`,
      details: [`Quorum is forced on ${listed(nodeNames(quorate))}.`],
      advice: `Stop the cluster engine on ${listed(nodes)} before you fix the network. The repair then starts them one by one.`,
      commands: others.map(({ name, node }) => ({
        where: name,
        command: `${quote(node.root + evidence.agentProgram)} service stop engine`,
      })),
    },
  ];
}

export function describeSplit(
  { causes, isCut }: NetworkDiagnosis,
  { isolated, starting, staying }: Restarts,
  merge: Merge,
  text: string,
  evidence: ClusterEvidence,
): Findings & { readonly isBlocking: boolean } {
  const members = [...staying, ...starting];
  const isCutOff = (member: Member): boolean => members.some((other) => other !== member && isCut(member, other));
  const unexplained = isolated.filter((member) => !isCutOff(member));
  const nodes = nodeNames(unexplained);
  const unknown: RepairCause = {
    kind: 'unknown',
    nodes,
    title: `No known cause found for ${listed(nodes)}`,
    details: [
      `${listed(nodes)} cannot reach ${listed(nodeNames(staying))}, although the configuration, the authkey and the addresses match.`,
      ...(causes.length > 0 ? [] : [describeChecked([...unexplained, ...staying])]),
    ],
    advice:
      'Check the switches, routers and firewalls between the nodes, for the UDP ports of Corosync in both directions.',
  };
  const isBlocking = members.some(isCutOff);
  const guard =
    isBlocking || nodes.length > 0
      ? [...guardForcedQuorum(members, text, evidence), ...guardMerge(members, merge, text, evidence)]
      : [];
  return {
    causes: [...guard, ...causes, ...(nodes.length === 0 ? [] : [unknown])],
    isBlocking,
  };
}

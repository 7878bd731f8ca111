/** Turns the state of a running cluster into the parts of the diagram. Pure. */
import type { ClusterView, HostView } from '../../../electron/host/api.ts';
import { machineOf } from '../addresses/address-offers.ts';
import { linksOf } from '../addresses/choices.ts';
import type { Problem } from '../../../agent/core/health/presenter/problems.ts';
import type { DraftRing } from '../configuration/canvas/draft-ring.ts';
import { applyEvidence, listPartitions, readPaths } from '../diagram/link-evidence.ts';
import { predictRoles } from '../diagram/link-roles.ts';
import { listDeviceVoters, listLiveStates } from '../diagram/live-state.ts';
import type { NodeFacts } from '../diagram/node-facts.ts';
import { namePartition, type DeviceState, type LinkState, type NodeState } from '../diagram/parts.ts';
import { listPorts, type Port } from '../diagram/ports.ts';
import { describeSubnet } from '../diagram/subnets.ts';
import { describeLinkFault, type BrokenPair } from '../../shared/words/member-links.ts';
import { qdeviceWords } from '../../shared/words/qdevice-words.ts';
import { standbyWords } from '../../shared/words/standby-words.ts';
import { count } from '../../shared/words/time.ts';
import { findLostPaths, outcomeOf, QDEVICE_KEY, type Failure } from './outcome.ts';

/** A host that is on its way into the cluster (join/ghosts.ts). */
interface Ghost {
  readonly hostId: string;
  readonly name: string;
  readonly nodeId: number | null;
}

/** `withDraft()` gives a member the key that it has in the file. */
const nodeKey = (nodeId: number): string => `member ${nodeId}`;
export const linkKey = (link: number): string => `link ${link}`;
/** A host that corosync.conf names already stands in the place of that node. */
export const ghostKey = ({ hostId, nodeId }: Ghost): string => (nodeId === null ? `host ${hostId}` : nodeKey(nodeId));

const UNCHANGED = { mark: null, votesBefore: null, problem: null } as const;

/** `facts` follows the members. The hosts that are not listed yet come last. */
export function listLiveNodes(
  cluster: ClusterView,
  facts: readonly NodeFacts[],
  ghosts: readonly Ghost[],
  failure: Failure | null,
): NodeState[] {
  const { members, topology } = cluster;
  const states = listLiveStates(cluster);
  const cutOff = failure === null ? [] : outcomeOf(cluster, failure).cutOff;
  const isLost = findLostPaths(cluster, failure);
  const listed = members.map(
    (
      { addresses, maintenanceMs, name, nodeId, offMark, state, status: { isOut }, trouble, votes },
      place,
    ): NodeState => {
      const { tone = 'quiet', words = '', label = '' } = facts[place] ?? {};
      const { failures = [], fencing = null, mode = null, role = null } = topology.nodes[place] ?? {};
      const {
        alarm,
        linksDown: faulty = [],
        linksSuspect = [],
        linksUp,
        partition,
        status = 'unknown',
      } = states[place] ?? {};
      const isJoining = ghosts.some((ghost) => ghost.nodeId === nodeId);
      const linksDown = addresses
        .map(({ link }) => link)
        .filter((link) => faulty.includes(link) || isLost(nodeId, link));
      // The last line of the card says that a node is out.
      const badge = cutOff.includes(nodeId)
        ? 'cut off'
        : offMark?.isOff
          ? count(votes, 'vote')
          : (mode ??
            (maintenanceMs !== null
              ? standbyWords(cluster).label.toLowerCase()
              : votes === 1
                ? null
                : count(votes, 'vote')));
      const isWarning = tone === 'warn' || failures.length > 0;
      const details = [
        `${name}${cluster.facts.lacksVotes ? '' : `, ${count(votes, 'vote')}`}${role === null ? '' : `, ${role}`}`,
        isOut ? `${label}: ${words}` : words,
        ...(partition === undefined ? [] : [`Partition ${namePartition(partition.index)}`]),
        ...addresses.map(({ address, link }) => `Link ${link}: ${address}${linksDown.includes(link) ? ' (down)' : ''}`),
        ...(fencing === null ? [] : [fencing.detail]),
      ];
      return {
        ...UNCHANGED,
        key: nodeKey(nodeId),
        label: name,
        nodeId,
        addresses: addresses.map(({ address, link }) => ({ address, link })),
        votes,
        status: isJoining ? 'joining' : failure?.nodeIds.includes(nodeId) ? 'failed' : status,
        problem: isOut ? null : tone === 'bad' || cutOff.includes(nodeId) ? 'error' : isWarning ? 'warning' : null,
        linksDown,
        linksSuspect,
        ...(failure === null && { linksUp }),
        details: details.join('\n'),
        badge,
        role,
        ...(partition !== undefined && { partition }),
        ...(alarm !== undefined && { alarm }),
        attributes: {
          'data-testid': `node-${name}`,
          'data-node': String(nodeId),
          'data-state': state,
          'data-tone': tone,
          ...(trouble !== null && { 'data-trouble': trouble.part }),
        },
      };
    },
  );
  const arriving = ghosts
    .filter(({ nodeId }) => nodeId === null)
    .map((ghost): NodeState => ({
      ...UNCHANGED,
      key: ghostKey(ghost),
      label: ghost.name,
      addresses: [],
      votes: 1,
      status: 'joining',
      linksDown: [],
      details: '',
      attributes: {},
    }));
  return [...listed, ...arriving];
}

/** Gives a node the sign of the failed checks that name it. `marked`: the nodes that the open check is about. */
export function withProblems(node: NodeState, problems: readonly Problem[], marked: readonly string[]): NodeState {
  const own = problems.filter(({ isFailure, nodes }) => isFailure && nodes.includes(node.label));
  const isMarked = marked.includes(node.label);
  if (node.status !== 'online' || (own.length === 0 && !isMarked)) return isMarked ? { ...node, isMarked } : node;
  const isError = node.problem === 'error' || own.some(({ tone }) => tone === 'bad');
  return { ...node, isMarked, problem: isError ? 'error' : 'warning' };
}

export function listLiveLinks(
  cluster: ClusterView,
  hosts: readonly HostView[],
  broken: readonly BrokenPair[],
  failure: Failure | null,
): LinkState[] {
  const { members, topology } = cluster;
  const machines = members.map((member) => machineOf(member, cluster, hosts));
  const links = linksOf(cluster).map((link) => ({ link, isUsable: link !== failure?.link }));
  const running = listPartitions(cluster)[0] ?? [];
  const isAlone = failure !== null && running.filter((nodeId) => !failure.nodeIds.includes(nodeId)).length < 2;
  return predictRoles(topology.policy, links, running, broken).map((predicted) => {
    const { link } = predicted;
    return {
      ...applyEvidence(predicted, cluster, (failure?.link ?? null) === null),
      ...(isAlone && { role: 'unused' }),
      key: linkKey(link),
      mark: null,
      subnet: describeSubnet(link, machines),
      fault: link === failure?.link ? 'failed' : cluster.reportedBy === null ? null : describeLinkFault(members, link),
    };
  });
}

export function findLiveDevice(
  cluster: ClusterView,
  hosts: readonly HostView[],
  failure: Failure | null,
): DeviceState | null {
  const { witness: qdevice } = cluster.quorum;
  if (qdevice === undefined) return null;
  const { label = 'Unknown', name = qdevice.host, sentence = '', tone } = qdeviceWords(cluster, hosts) ?? {};
  const isFailed = failure?.parts.includes(QDEVICE_KEY) === true;
  const state = isFailed ? 'failed' : tone === 'good' ? count(qdevice.votes, 'vote') : label.toLowerCase();
  const voters = listDeviceVoters(cluster);
  return { host: name, mark: null, state, isDown: isFailed || tone === 'warn', voters, label, details: sentence };
}

/**
 * Lays the nodes of the file over those of the cluster. A member keeps its state, and gets the key of its node in the file. With
 * `showsEdits` it also gets the values of the draft, and the nodes that the draft adds follow the members.
 */
export function withDraft(live: readonly NodeState[], drafted: readonly NodeState[], showsEdits: boolean): NodeState[] {
  const members = live.map((node): NodeState => {
    const own =
      node.nodeId === undefined || node.status === 'joining'
        ? undefined
        : drafted.find(({ nodeId }) => nodeId === node.nodeId);
    if (own === undefined) return node;
    const { addresses, key, label, mark, votes, votesBefore } = own;
    if (!showsEdits) return { ...node, key };
    const { badge: _, ...withoutBadge } = node;
    const problem = node.problem ?? (mark === null ? null : own.problem);
    return {
      ...(votesBefore === null ? node : withoutBadge),
      key,
      addresses,
      label,
      mark,
      votes,
      votesBefore,
      problem,
    };
  });
  const arrives = ({ label }: NodeState): boolean =>
    live.some((node) => node.status === 'joining' && node.label === label);
  const added = drafted.filter((node) => showsEdits && node.mark === 'added' && !arrives(node));
  return members.toSpliced(members.filter(({ nodeId }) => nodeId !== undefined).length, 0, ...added);
}

/** Lays the links of the draft over those of the cluster. Each keeps its state, because the draft moves no traffic until it is applied. */
export const withDraftLinks = (live: readonly LinkState[], drafted: readonly LinkState[]): LinkState[] =>
  drafted.map((own) => {
    const { isMeasured = false, role = 'unused' } = live.find(({ link }) => link === own.link) ?? {};
    return { ...own, isMeasured, role };
  });

/** `draft` is null unless the diagram shows its edits. */
export function listLivePorts(
  cluster: ClusterView,
  nodes: readonly NodeState[],
  links: readonly LinkState[],
  failure: Failure | null,
  draft: DraftRing | null = null,
): Port[] {
  const stateOf = readPaths(cluster);
  const isLost = findLostPaths(cluster, failure);
  const moved = nodes.map(({ key }) => draft?.nodes.find((node) => node.key === key)?.changedLinks ?? []);
  const added = links.flatMap(({ link, mark }) => (mark === 'added' ? link : []));
  const isNew = (place: number, link: number): boolean =>
    nodes[place]?.mark === 'added' || moved[place]?.includes(link) === true;
  return listPorts(nodes, links, (from, to, link) => {
    if (added.includes(link) || isNew(from, link)) return 'planned';
    const a = nodes[from]?.nodeId ?? 0;
    const b = nodes[to]?.nodeId ?? 0;
    return isLost(a, link) || isLost(b, link) ? 'down' : stateOf(a, b, link);
  });
}

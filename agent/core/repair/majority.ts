/** Decides whether the reachable nodes can have quorum, and guards every way of getting it with fewer votes. */
import { plainAddress } from '../conf/address.ts';
import { changesVotes } from '../conf/difference.ts';
import { fitVotes, model, parse, removeKey, setValue, withoutDevice } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { couldHaveQuorum, twoQuorumsOf } from '../conf/two-quorums.ts';
import { counted, isOrAre } from '../counted.ts';
import { describeSafeOrder } from '../health/faults/return-advice.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import { hostnameOf } from '../health/observation/observation.ts';
import { isMajority } from '../quorum/majority.ts';
import { WHO_WINS_LATER } from '../quorum/tree-votes.ts';
import { toSentence } from '../typography.ts';
import { isValid, listChanges } from './conf-files.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import {
  loadedKeysOf,
  engineOf,
  nameOf,
  listWorkingLinks,
  ownsAddress,
  isQuorate,
  diskConfOf,
  sharedConfOf,
} from './host.ts';
import { listNodes, rosterOf, nodeNames, withoutNodes, countVotes, type ListedNode, type Roster } from './roster.ts';
import type { Findings, MissingNodesChoice, RepairCause } from './plan-types.ts';
import type { Restarts } from './restarts.ts';

const presentOf = ({ members, remote }: Roster): ListedNode[] => [...members, ...remote];

/** The nodes that are present would have quorum after a start with this file. */
export function reachesMajority(text: string, roster: Roster, hasQDeviceVote: boolean): boolean {
  const conf = model(parse(text));
  const { expectedVotes, provider } = conf.quorum;
  if (provider === null) return true;
  const all = countVotes(text);
  const counting = hasQDeviceVote ? conf.quorum : { ...conf.quorum, device: null, expectedVotes: expectedVotes ?? all };
  return couldHaveQuorum({ ...conf, quorum: counting }, new Set(presentOf(roster).map(({ nodeId }) => nodeId)));
}

/** Half of the votes are enough with two_node or auto_tie_breaker, and the expected votes are then unchanged. */
export function isForced(host: RepairHost, text: string): boolean {
  const own = engineOf(host)?.quorum;
  return own?.quorate === true && own.expectedVotes < countVotes(text) && !isMajority(own.totalVotes, countVotes(text));
}

/** Returns all votes of the file if the node has loaded its nodelist, and has quorum only by force. Otherwise null. */
export function findUnforcedVotes(host: RepairHost, text: string): number | null {
  const isListed = loadedKeysOf(host).has(`nodelist.node.${listNodes(text).length - 1}.nodeid`);
  return isListed && isForced(host, text) ? countVotes(text) : null;
}

/** Like pcs, it sets two_node for a Pacemaker pair without a QDevice. */
export function removeNodes(text: string, nodes: readonly ListedNode[], { kind }: ClusterEvidence): string {
  const rest = withoutNodes(text, nodes);
  const count = model(parse(rest)).nodelist.length;
  if (count === 1) return fitVotes(removeKey(withoutDevice(rest), 'quorum', 'two_node'));
  const fitted = fitVotes(rest);
  const { autoTieBreaker, device } = model(parse(fitted)).quorum;
  const isPair = kind === 'pacemaker' && count === 2 && device === null && !autoTieBreaker;
  return isPair ? setValue(fitted, 'quorum', 'two_node', '1') : fitted;
}

/** Returns how the node was seen, or null. No response does not prove that it is off. */
function findSignOfLife({ entry, name, nodeId }: ListedNode, evidence: ClusterEvidence): string | null {
  if (evidence.hosts.some((host) => engineOf(host) !== null && nameOf(host) === shortName(name)))
    return 'Corosync is running there';
  if (evidence.respondingNodes.includes(nodeId)) return 'the app can reach its host';
  if (evidence.qnetd?.clients.includes(nodeId) === true) return 'it is connected to the QDevice server';
  const peer = evidence.hosts.find((host) => listWorkingLinks(host).some((link) => link.peer === nodeId));
  if (peer !== undefined) return `${hostnameOf(peer.observation)} has a working link to it`;
  const responding = new Set(evidence.hosts.flatMap((node) => node.respondingAddresses.map(plainAddress)));
  const found = entry.addresses.find(
    ({ address }) =>
      responding.has(plainAddress(address)) && !evidence.hosts.some((node) => ownsAddress(node, address)),
  );
  return found === undefined ? null : `${found.address} responds`;
}

export const STAYS_INQUORATE = 'The cluster will still have no quorum after these steps.';

export interface Majority extends Findings {
  /** The cluster has quorum once the steps are done. */
  readonly willBeQuorate: boolean;
  /** The number to lower the expected votes to; null when they stay. */
  readonly expectedVotes: number | null;
  /** Lower expected votes give quorum only when the QDevice is removed from the file. */
  readonly isHeldByQDevice: boolean;
}

interface Situation {
  readonly evidence: ClusterEvidence;
  readonly choice: MissingNodesChoice;
  /** The cluster's file, and its nodes. */
  readonly base: string;
  readonly before: Roster;
  /** The file that is installed, and its nodes. */
  readonly text: string;
  readonly roster: Roster;
  readonly restarts: Restarts;
  readonly hasQDeviceVote: boolean;
  /** The names of the strays. The app sees that they are not running as nodes of this cluster. */
  readonly strays: readonly string[];
}

export function planMajority(situation: Situation): Majority {
  const { base, before, choice, evidence, hasQDeviceVote, restarts, roster, strays, text } = situation;
  const missing = before.missing.filter(({ name }) => !strays.includes(name));
  const staysQuorate = restarts.anchor?.quorate === true;
  const hasVotes = staysQuorate || reachesMajority(text, roster, hasQDeviceVote);
  const lowers = !hasVotes && choice !== 'wait' && roster.missing.length > 0;
  const deviceVotes = hasQDeviceVote ? (model(parse(text)).quorum.device?.votes ?? 0) : 0;
  const votes = presentOf(roster).reduce((sum, { entry }) => sum + entry.votes, deviceVotes);
  const rewrites = listChanges(base, text).some(changesVotes);
  // A QDevice that gets its one vote takes nothing from the missing nodes that they could use.
  const excluded = lowers || (rewrites && choice !== 'wait') || gainsWeight(situation) ? missing : [];
  const names = nodeNames(missing);
  const isLost = !staysQuorate && !reachesMajority(base, before, hasQDeviceVote) && names.length > 0;
  const split = rewrites ? twoQuorumsOf(model(parse(text)), evidence.dialect) : null;
  const dropped = presentOf(before).filter(({ name }) => !nodeNames(presentOf(roster)).includes(name));
  const isGone = (name: string): boolean => choice === 'permanent' || !nodeNames(roster.missing).includes(name);
  const omitted = staysQuorate ? [] : findOmitted(situation);
  const losesQuorum = !hasVotes && !lowers && roster.members.some(({ node }) => isQuorate(node));
  // Corosync keeps the expected votes at or above the votes present plus those of the QDevice, also when that casts none (measured).
  const { device } = model(parse(text)).quorum;
  const isHeldByQDevice =
    lowers && !hasQDeviceVote && evidence.dialect !== 'bundled' && device !== null && device.votes >= votes;
  const regainsByEdit = isLost && hasVotes && choice !== 'permanent';
  const { bare = [], unseen = [] } = Object.groupBy(missing, (node) =>
    isLoggedIn(node, evidence) ? 'bare' : 'unseen',
  );
  const staysForced = staysQuorate && restarts.anchor?.hasMajority === false && choice !== 'permanent';
  return {
    willBeQuorate: hasVotes || lowers,
    expectedVotes: lowers ? votes : null,
    isHeldByQDevice,
    causes: [
      ...(bare.length === 0 ? [] : [describeBareHosts(nodeNames(bare))]),
      ...(unseen.length === 0 ? [] : [describeMissing(unseen, isLost, choice, evidence)]),
    ],
    blockers: [
      ...(losesQuorum
        ? [`Corosync must restart, and would not regain quorum without ${listed(names) || 'the QDevice'}.`]
        : []),
      ...[...excluded, ...omitted].flatMap((node) => {
        const sign = findSignOfLife(node, evidence);
        return sign === null
          ? []
          : `${node.name} is running: ${sign}. Continuing without its vote could cause split brain. Power it off, or add it as a host so that it can be repaired.`;
      }),
      ...dropped.map(
        ({ name }) =>
          `The file no longer lists ${name}, which is running. Repair the cluster first, then remove the node.`,
      ),
      ...(split === null ? [] : [`The file allows split brain: ${split.clause}. ${split.remedy}`]),
    ],
    confirmations: [...excluded, ...omitted].map(({ name }) => ({
      id: `powered-off:${name}`,
      text: isGone(name)
        ? `${name} is powered off or has left the cluster. In either case, it will never start again with its old cluster configuration.`
        : `${name} is powered off and will remain off until it can reach the other nodes.`,
    })),
    warnings: [
      ...((lowers && choice === 'temporary') || (staysForced && names.length > 0)
        ? [
            `The reduced number of expected votes applies only until the cluster engine restarts or ${listed(names)} ${isOrAre(names)} back online. After a reboot, the cluster will be without quorum again.`,
          ]
        : []),
      ...((lowers && choice === 'temporary') || (evidence.kind === 'agent' && regainsByEdit)
        ? describeReturn(names, evidence)
        : []),
      ...(hasVotes || lowers ? [] : [STAYS_INQUORATE]),
    ],
  };
}

/** The missing nodes may hold changes that no reachable node has, and the repair cannot read them. */
function describeReturn(names: readonly string[], { kind }: ClusterEvidence): string[] {
  if (kind === 'agent') return [WHO_WINS_LATER];
  if (kind === 'plain') return [];
  const [subject, measure] = kind === 'proxmox' ? ['config.db', 'most writes'] : ['CIB', 'highest epoch'];
  return [
    `When ${listed(names)} ${isOrAre(names)} back, the ${subject} with the ${measure} replaces all others. If both sides have made changes, one side's changes are lost.`,
  ];
}

/**
 * Finds the nodes that another copy of corosync.conf lists and needs for a majority. Somebody may have deleted them from one file by
 * hand, and starting with that file is no safer than lowering the votes.
 */
function findOmitted({ before, evidence, hasQDeviceVote }: Situation): ListedNode[] {
  const known = nodeNames([...presentOf(before), ...before.missing]);
  const hosts = before.members.map(({ node }) => node);
  const omitted = evidence.hosts
    .flatMap((host) => [diskConfOf(host), sharedConfOf(host)])
    .filter((copy) => isValid(copy, evidence))
    .filter((copy) => !reachesMajority(copy, rosterOf(copy, hosts), hasQDeviceVote))
    .flatMap(listNodes)
    .filter(({ name }) => !known.includes(name));
  return [...new Map(omitted.map((node) => [node.name, node])).values()];
}

/** The edited file changes votes in such a way that the present nodes no longer need the missing ones, or drops one of those. */
function gainsWeight({ base, before, hasQDeviceVote, roster, text }: Situation): boolean {
  const changes = listChanges(base, text).filter(changesVotes);
  if (changes.some((change) => change.kind !== 'value' || change.section !== 'quorum.device')) return true;
  return changes.length > 0 && !reachesMajority(base, before, true) && reachesMajority(text, roster, hasQDeviceVote);
}

/** The planner needs the report of our agent, so a host without one counts as missing although the app reads it. */
const isLoggedIn = ({ nodeId }: ListedNode, { assessment, kind }: ClusterEvidence): boolean =>
  kind === 'agent' &&
  assessment.nodes.some((node) => node.nodeId === nodeId && (node.host ?? node.stray)?.isLive === true);

const describeBareHosts = (nodes: readonly string[]): RepairCause => ({
  kind: 'unreachable',
  nodes,
  title: `The agent is missing or not responding on ${listed(nodes)}`,
  details: ['The app is logged in there, but the repair needs the agent.'],
  advice: 'Install the agent with the button of its finding, or under Hosts.',
});

function describeMissing(
  missing: readonly ListedNode[],
  isLost: boolean,
  choice: MissingNodesChoice,
  evidence: ClusterEvidence,
): RepairCause {
  const nodes = nodeNames(missing);
  const details = [...Map.groupBy(missing, (node) => findSignOfLife(node, evidence))].map(([sign, some]) => {
    const names = nodeNames(some);
    return sign === null
      ? `${listed(names)} may be powered off, or still running but disconnected from the network.`
      : `${listed(names)} ${isOrAre(names)} running (${sign}) but not in the cluster, and the app cannot log in there.`;
  });
  const { contest } = evidence.assessment.facts.cluster;
  const start =
    contest === undefined
      ? `Start ${listed(nodes)}, and make sure that the app can log in.`
      : contest.waiting === undefined
        ? `Leave ${listed(nodes)} off until you have chosen the side to keep. Then ${describeSafeOrder(contest)}.`
        : toSentence(describeSafeOrder({ ...contest, others: nodes }));
  const votes = counted(
    missing.reduce((sum, { entry }) => sum + entry.votes, 0),
    'vote',
  );
  const unreachable = `${listed(nodes)} ${isOrAre(nodes)} unreachable`;
  return isLost
    ? {
        kind: 'no-majority',
        nodes,
        title: `No majority: ${unreachable}`,
        details: [...details, `Without ${votes}, the other nodes cannot reach quorum.`],
        advice: choice === 'wait' ? `${start} If that is not possible, choose how to continue without them.` : null,
      }
    : { kind: 'unreachable', nodes, title: unreachable, details, advice: choice === 'permanent' ? null : start };
}

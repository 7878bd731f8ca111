/** Computes how many nodes of a corosync.conf may fail: by design, and with the faults that its cluster has now. */
import {
  afterFailures,
  survivableAtOnce,
  survivableFailures,
  qdeviceVotesOf,
  type Voter,
  type Votes,
} from '../../quorum/failures.ts';
import { plainAddress } from '../address.ts';
import type { ConfFacts } from '../facts.ts';
import type { Machine } from '../machines/machine.ts';
import { model, type CorosyncConf } from '../model.ts';
import { listed } from '../named-node.ts';
import { parse, type ConfDocument } from '../syntax.ts';
import { votingOf, type Voting } from '../voting.ts';
import { unjoinedNodes } from './absent-nodes.ts';

export interface NamedVoter extends Voter {
  readonly name: string;
  /** Its position in the nodelist. */
  readonly index: number;
}

export interface Tolerance {
  readonly voting: Voting;
  /** The number of nodes that may fail at the same time, whichever they are. */
  readonly atOnce: number;
  readonly inTurn: number;
  /** The loss of one of these nodes ends the quorum. */
  readonly critical: readonly NamedVoter[];
  readonly spare: readonly NamedVoter[];
  /** Nodes that the draft adds without a join. They count as failed. */
  readonly unjoined: readonly NamedVoter[];
  /** The cluster node that also runs the QDevice server. */
  readonly deviceHost: NamedVoter | null;
  /** Null unless the present faults lower `atOnce`. Without quorum it is -1. */
  readonly degraded: { readonly atOnce: number; readonly cause: string } | null;
}

/** Names at most three nodes, so that the text stays short. */
export function nameNodes(nodes: readonly { readonly name: string }[], conjunction: 'and' | 'or' = 'and'): string {
  const names = nodes.map(({ name }) => name);
  const shown = names.length <= 3 ? names : [...names.slice(0, 2), `${names.length - 2} more`];
  return listed(shown, conjunction);
}

const sumVotes = (nodes: readonly Voter[]): number => nodes.reduce((sum, { votes }) => sum + votes, 0);

function findDeviceHost({ nodelist, quorum: { device } }: CorosyncConf, machines: readonly Machine[]): number {
  if (device === null || device.host === '') return -1;
  const normalize = (host: string): string => plainAddress(host).toLowerCase();
  const wanted = normalize(device.host);
  const owner = machines.find(({ addresses }) => addresses.some(({ address }) => normalize(address) === wanted));
  if (owner !== undefined) return nodelist.findIndex(({ nodeId }) => nodeId === owner.nodeId);
  return nodelist.findIndex(
    ({ addresses, name }) =>
      name?.toLowerCase() === wanted || addresses.some(({ address }) => normalize(address) === wanted),
  );
}

/** The failure of the node that hosts the QDevice takes the QDevice's votes with it. */
function countTolerated(
  nodes: readonly Voter[],
  quorum: Votes,
  { deciding }: Voting,
  deviceHost: Voter | null,
): number {
  const tolerated = survivableAtOnce(nodes, quorum, deciding);
  if (deviceHost === null || !nodes.includes(deviceHost)) return tolerated;
  const rest = nodes.filter((node) => node !== deviceHost);
  const { expectedVotes, flags, quorum: needed } = quorum;
  const left = { quorate: sumVotes(rest) >= needed, expectedVotes, totalVotes: sumVotes(rest), quorum: needed, flags };
  return Math.min(tolerated, left.quorate ? 1 + survivableAtOnce(rest, left, deciding) : 0);
}

/** `machines`: they reveal a QDevice on an address of a node that the file does not list. */
export function computeTolerance(
  document: ConfDocument,
  facts: ConfFacts,
  machines: readonly Machine[] = [],
): Tolerance {
  const conf = model(document);
  const voting = votingOf(conf, facts);
  const { deciding } = voting;
  const all = voting.ring.map((voter, index): NamedVoter => {
    const { name = null, addresses = [] } = conf.nodelist[index] ?? {};
    return { ...voter, index, name: name ?? addresses[0]?.address ?? `node ${Math.abs(voter.nodeId)}` };
  });
  const unjoinedIds = new Set(unjoinedNodes(document, facts).map(({ nodeId }) => nodeId));
  const unjoined = all.filter(({ nodeId }) => unjoinedIds.has(nodeId));
  const nodes = all.filter(({ nodeId }) => !unjoinedIds.has(nodeId));
  const quorum = { ...voting.quorum, totalVotes: voting.quorum.totalVotes - sumVotes(unjoined) };
  const deviceHost = voting.qdevice > 0 ? (all[findDeviceHost(conf, machines)] ?? null) : null;
  const critical = nodes.filter((node) =>
    node === deviceHost
      ? sumVotes(nodes) - node.votes < quorum.quorum
      : !afterFailures([node.nodeId], nodes, quorum, deciding).quorate,
  );
  const atOnce = countTolerated(nodes, quorum, voting, deviceHost);
  const inTurn = quorum.flags.includes('LastManStanding') ? survivableFailures(nodes, quorum, deciding) : atOnce;
  const now = applyNodeFaults({ conf, nodes, quorum, voting, deviceHost }, facts);
  return {
    voting,
    atOnce,
    inTurn,
    critical,
    spare: nodes.filter((node) => !critical.includes(node)),
    unjoined,
    deviceHost,
    degraded: now !== null && now.atOnce < atOnce ? now : null,
  };
}

interface Design {
  readonly conf: CorosyncConf;
  readonly nodes: readonly NamedVoter[];
  readonly quorum: Votes;
  readonly voting: Voting;
  readonly deviceHost: Voter | null;
}

/** Null when nothing is known to be down. */
function applyNodeFaults(design: Design, facts: ConfFacts): Tolerance['degraded'] {
  const { conf, nodes, voting, deviceHost } = design;
  const { joining = [], ring, running } = facts;
  if (ring === undefined || running === null || !voting.isCounted) return null;
  const members = ring.members.filter(({ state }) => state === 'member');
  const isOffline = ({ nodeId }: Voter): boolean =>
    !joining.includes(nodeId) && ring.members.some((node) => node.nodeId === nodeId && node.state === 'absent');
  const offline = nodes.filter(isOffline);
  const online = nodes.filter((node) => !offline.includes(node));
  const before = model(parse(running));
  const old = votingOf(before, facts);
  // Nothing is known about a QDevice that the draft adds, repairs or replaces.
  const isSameDevice = voting.qdevice > 0 && old.qdevice > 0 && before.quorum.device?.host === conf.quorum.device?.host;
  const device = isSameDevice ? ring.quorum.witness : undefined;
  const isDeviceDown = device !== undefined && qdeviceVotesOf(members, members, ring.quorum, voting.deciding) === 0;
  if (offline.length === 0 && !isDeviceDown) return null;
  const isCutOff = offline.every(({ nodeId }) => ring.members.some((node) => node.nodeId === nodeId && node.isCutOff));
  const state = isCutOff ? 'cut off' : 'offline';
  const cause = [
    ...(offline.length === 0 ? [] : [`${nameNodes(offline)} ${offline.length === 1 ? 'is' : 'are'} ${state}`]),
    ...(isDeviceDown ? ['the QDevice is not voting'] : []),
  ].join(', and ');
  // The cluster's own count also covers "pvecm expected" and last_man_standing.
  if (JSON.stringify(old) === JSON.stringify(voting) && (isSameDevice || voting.qdevice === 0)) {
    const { expectedVotes, quorate, quorum, totalVotes } = ring.quorum;
    const counted = {
      ...design.quorum,
      expectedVotes,
      quorate,
      quorum,
      totalVotes,
      ...(device && { witness: device }),
    };
    return { atOnce: quorate ? countTolerated(online, counted, voting, deviceHost) : -1, cause };
  }
  // The effect of a changed file on lowered expected votes is not modelled.
  if (ring.quorum.expectedVotes < old.quorum.expectedVotes) return null;
  const planned = { ...design.quorum, totalVotes: design.quorum.totalVotes - (isDeviceDown ? voting.qdevice : 0) };
  const { quorate, votes } = afterFailures(
    offline.map(({ nodeId }) => nodeId),
    nodes,
    planned,
    voting.deciding,
  );
  return {
    atOnce: quorate ? countTolerated(online, { ...planned, totalVotes: votes }, voting, deviceHost) : -1,
    cause,
  };
}

/** The votes of the cluster that a corosync.conf makes, when all its nodes have met. */
import { quorumInEffect } from './quorum-options.ts';
import type { Builds } from './builds.ts';
import { BUNDLED } from './engines.ts';
import { model, type CorosyncConf } from './model.ts';
import { findQDeviceFaults } from './qdevice-faults.ts';
import { MAX_NODES } from './rules/limits.ts';
import type { Dialect } from './rules/report.ts';
import { parse } from './syntax.ts';
import type { NodeId } from '../totem/ids.ts';
import {
  afterFailures,
  decidingOn,
  survivableFailures,
  type Deciding,
  type Voter,
  type Votes,
} from '../quorum/failures.ts';
import { majorityOf } from '../quorum/majority.ts';
import { quorumSettingsOf, rulesOf, type TieBreaker } from '../quorum/settings.ts';

export interface Reader {
  readonly dialect: Dialect;
  readonly builds?: Builds | undefined;
  /** The nodes have our agent, whose /etc/pve needs more than Corosync's quorum (quorum/tree-votes.ts). */
  readonly hasTree: boolean;
}

export interface Voting {
  /** In the order of the nodelist. A node without an id has a negative one. */
  readonly ring: readonly Voter[];
  readonly quorum: Votes;
  readonly deciding: Deciding;
  /** The votes that the QDevice casts, which `quorum.totalVotes` includes. 0 if corosync-qdevice rejects the file. */
  readonly qdevice: number;
  /** False when Corosync has no quorum provider: then every part goes on. */
  readonly isCounted: boolean;
}

export function votingOf(conf: CorosyncConf, { dialect, hasTree }: Reader): Voting {
  const { nodelist } = conf;
  const keys = dialect === 'bundled' ? conf.quorum : quorumInEffect(conf);
  // Corosync 2 needs no nodelist: each node then has one vote.
  const unlisted = nodelist.length > 0 ? 0 : (keys.expectedVotes ?? 0) - (keys.device?.votes ?? 0);
  const nodes = [
    ...nodelist,
    ...Array.from({ length: Math.min(unlisted, MAX_NODES) }, () => ({ nodeId: null, votes: 1 })),
  ];
  // A draft may lack or repeat an ID. That is reported as an error, and each node still counts with its votes.
  const placeOf = new Map(nodes.map(({ nodeId }, index) => [nodeId, index]));
  const ring = nodes.map(({ nodeId, votes }, index) => ({
    nodeId: nodeId !== null && placeOf.get(nodeId) === index ? nodeId : -1 - index,
    votes,
  }));
  const rules = rulesOf(quorumSettingsOf(new Map(ring.map(({ nodeId, votes }) => [nodeId as NodeId, votes])), keys));
  const deciding = dialect === 'bundled' ? BUNDLED : decidingOn('corosync', hasTree);
  const configured = deciding === BUNDLED ? rules.qdevice : (keys.device?.votes ?? 0);
  const qdevice = deciding === BUNDLED || findQDeviceFaults(conf).length === 0 ? configured : 0;
  const totalVotes = rules.allVotes + qdevice;
  // Corosync raises a lower expected_votes to the votes that it has seen, and counts a QDevice that does not vote
  // (recalculate_quorum in exec/votequorum.c).
  const expectedVotes = Math.max(keys.expectedVotes ?? 0, rules.allVotes + configured);
  const twoNode = deciding === 'corosync' ? keys.twoNode : rules.twoNode;
  const tieBreaker = twoNode ? null : rules.tieBreaker;
  const needed = twoNode && ring.length <= 2 ? 1 : majorityOf(expectedVotes);
  const flags = [
    ...(twoNode ? ['2Node'] : []),
    ...(tieBreaker === null ? [] : ['AutoTieBreaker']),
    ...(rules.lastManStanding ? ['LastManStanding'] : []),
  ];
  const isCounted = deciding === BUNDLED || keys.provider !== null;
  const quorum = { quorate: totalVotes >= needed, expectedVotes, totalVotes, quorum: needed, flags };
  return {
    ring,
    quorum: isCounted
      ? { ...quorum, ...(tieBreaker !== null && { tieOrder: tieOrderOf(tieBreaker, ring) }) }
      : { ...quorum, quorate: true, quorum: 0, flags: [] },
    deciding,
    qdevice,
    isCounted,
  };
}

function tieOrderOf(breaker: TieBreaker, ring: readonly Voter[]): readonly number[] {
  if (typeof breaker !== 'string') return breaker;
  const ascending = ring.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  return breaker === 'lowest' ? ascending : ascending.reverse();
}

/** The quorum after these nodes have failed at the same moment. The QDevice, if the file has one, is still reachable. */
export function quorumWithout(
  text: string,
  failed: readonly number[],
  reader: Reader,
): { readonly votes: number; readonly expected: number; readonly needed: number; readonly quorate: boolean } {
  const { ring, quorum, deciding } = votingOf(model(parse(text)), reader);
  const { votes, quorate } = afterFailures(failed, ring, quorum, deciding);
  return { votes, expected: quorum.expectedVotes, needed: quorum.quorum, quorate };
}

/** The votes of the cluster that this file makes while these nodes are offline, and the number of further failures that it tolerates. */
export function forecastVotes(text: string, offline: readonly number[], reader: Reader, hasQDeviceVote = true) {
  const { deciding, quorum, ring, qdevice } = votingOf(model(parse(text)), reader);
  const online = ring.filter(({ nodeId }) => !offline.includes(nodeId));
  const present = online.reduce((sum, { votes }) => sum + votes, hasQDeviceVote ? qdevice : 0);
  const votes = { ...quorum, totalVotes: present, quorate: present >= quorum.quorum };
  const tolerated = survivableFailures(online, votes, deciding);
  return { expected: quorum.expectedVotes, needed: quorum.quorum, present, given: qdevice, tolerated };
}

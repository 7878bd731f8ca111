/** Refuses a file that would cut a running node off, or cost the quorum. */
import { quorumInEffect } from '../quorum-options.ts';
import { loweredVotes, mayGoOnElsewhere } from '../../quorum/absent-votes.ts';
import { isMajority, majorityOf } from '../../quorum/majority.ts';
import { twoQuorumsOf } from '../two-quorums.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import { changesVotes } from '../difference.ts';
import type { KnownRing } from '../facts.ts';
import { model } from '../model.ts';
import { listed, nameOrId } from '../named-node.ts';
import { describeQuorumRecovery } from '../repair-advice.ts';
import { isOfRunningFile, type RefusalRule } from './refusal.ts';

export const cutsMemberOff: RefusalRule = ({ changes, facts }) => {
  const { hasTree, pacemaker, proxmox, ring } = facts;
  // Both know a node by its ID, also across a restart of the whole cluster.
  const keepsIds = isOfRunningFile(facts) && (proxmox === true || pacemaker === true);
  for (const change of changes) {
    if (change.kind !== 'node-removed' && change.kind !== 'node-renumbered') continue;
    const { nodeId } = 'before' in change ? change.before : change.node;
    const member =
      keepsIds && change.kind === 'node-renumbered' && nodeId !== null
        ? { name: change.before.name, nodeId }
        : ring?.members.find((one) => one.nodeId === nodeId && one.state === 'member');
    if (member === undefined) continue;
    const name = member.name ?? `node ${member.nodeId}`;
    const alternative = hasTree || proxmox === true ? `, or run "pvecm delnode ${quote(nameOrId(member))}"` : '';
    return change.kind === 'node-removed'
      ? {
          rule: 'member-removed',
          problem: `${name} is online: it would be cut off from the cluster.`,
          advice: `Use the node's Remove action in the app${alternative}.`,
          causes: [change],
        }
      : {
          rule: 'member-renumbered',
          problem: `the nodeid of ${name} would change from ${member.nodeId} to ${change.node.nodeId ?? 'none'}: a running node cannot change its ID`,
          causes: [change],
        };
  }
  return null;
};

export const costsQuorum: RefusalRule = ({ after, changes, facts: { ring, hasTree, proxmox }, joining, restarts }) => {
  if (ring === undefined) return null;
  const { nodelist } = model(after);
  const keys = quorumInEffect(model(after));
  const { device } = keys;
  const expected = keys.expectedVotes ?? nodelist.reduce((sum, { votes }) => sum + votes, device?.votes ?? 0);
  const needed = keys.twoNode ? 1 : majorityOf(expected);
  const { localNode, members, quorum } = ring;
  const inRing = new Set<number | null>([
    ...members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId),
    ...joining,
  ]);
  const hasQDevice =
    quorum.witness !== undefined &&
    quorum.witness.host === device?.host &&
    quorum.witness.members.some(({ nodeId, votes }) => nodeId === localNode && votes);
  const present = nodelist
    .filter(({ nodeId }) => inRing.has(nodeId))
    .reduce((sum, { votes }) => sum + votes, hasQDevice ? device.votes : 0);
  // A half with the node that breaks ties has quorum now, and keeps it.
  const isHalf = keys.autoTieBreaker && quorum.quorate && present * 2 === expected && !restarts;
  if (present >= needed || isHalf) return null;
  // With our agent, expected votes hold over a reload (rollout/expected-votes.ts).
  const lowered = hasTree && !restarts ? loweredVotes(ring) : null;
  if (lowered !== null && isMajority(present, lowered)) return null;
  const missing = quorum.quorate ? 'would lose quorum' : 'has no quorum, and this change would not restore it';
  const advice = hasTree ? wayOut(ring) : quorum.quorate ? '' : describeQuorumRecovery(proxmox === true);
  return {
    rule: 'quorum-lost',
    problem: `the cluster ${missing}: ${needed} votes would be needed, and the online nodes have ${present}`,
    ...(advice !== '' && { advice }),
    causes: changes.filter(changesVotes),
  };
};

/** Names the command that removes all absent nodes: the present ones always have quorum after it. */
function wayOut(ring: KnownRing): string {
  const away = ring.members.filter(({ state }) => state === 'absent').map(nameOrId);
  if (away.length === 0) return '';
  const them = away.length === 1 ? 'it' : 'them together';
  const command = `pvecm delnode ${quoteAll(away)}${ring.quorum.quorate && !mayGoOnElsewhere(ring) ? '' : ' --off'}`;
  return `If ${listed(away)} ${away.length === 1 ? 'is' : 'are'} powered off permanently, remove ${them}: ${command}`;
}

/** A cluster that has this fault already can still be changed. Its check-up reports the fault. */
export const allowsTwoQuorums: RefusalRule = ({ before, after, changes, facts: { dialect } }) => {
  const fault = twoQuorumsOf(model(after), dialect);
  return fault === null || twoQuorumsOf(model(before), dialect) !== null
    ? null
    : { rule: 'two-quorums', problem: fault.clause, advice: fault.remedy, causes: changes.filter(changesVotes) };
};

/** Plans the removal of nodes, and describes it before anything is changed. Pure. */
import { modelOf } from '../../core/conf/read-model.ts';
import { counted } from '../../core/counted.ts';
import { fitVotes, removeKey, removeNode } from '../../core/conf/index.ts';
import { type EngineStatus, type MemberStatus, nameOfMember } from '../../core/engine/engine.ts';
import { err, ok, type Result } from '../../core/result.ts';
import { countAfterRemoval } from '../../core/health/forecast/membership.ts';
import { mayGoOnElsewhere } from '../../core/quorum/absent-votes.ts';
import { waitingEdits, waitingWarning } from '../../core/changes/edit-conf/waiting-edits.ts';
import { planApply, type ApplyPlan, type Known } from '../../core/changes/edit-conf/plan.ts';
import type { DependentAnswer, WithDependents } from '../../core/changes/dependents/change.ts';
import { listed, nameOrId, nodeNamed } from '../../core/conf/named-node.ts';

interface Votes {
  readonly present: number;
  readonly expected: number;
  readonly quorum: number;
}

interface LeavingNode {
  readonly nodeId: number;
  readonly name: string;
  /** `member`: the node is in the ring and leaves it in an orderly way. `absent`: it is off, or cut off. */
  readonly state: MemberStatus['state'];
}

/** `nodeId`, `name` and `state` are those of the first node. */
export interface RemovalPlan extends LeavingNode, WithDependents {
  /** All nodes that leave together. */
  readonly nodes?: readonly LeavingNode[];
  /** The node that was asked for the removal leaves itself. */
  readonly isLocal: boolean;
  readonly before: Votes;
  readonly after: Votes;
  /** Guests whose definitions lie in the nodes' folders of the tree, by number. */
  readonly guests: readonly number[];
  /** There is no quorum now: the removal first expects fewer votes. That is safe only when the nodes are switched off. */
  readonly regainsQuorum?: boolean;
  /**
   * The absent nodes have most of the votes. If they run, the cluster goes on there, and this removal would make a second one.
   */
  readonly mayGoOnElsewhere?: boolean;
  /** The effects, for a person. */
  readonly sentences: readonly string[];
  readonly warnings: readonly string[];
  /** Warnings about guests, which `warnings` contains too. */
  readonly guestWarnings?: readonly string[];
  /** A sentence on the future of the nodes' firewall, which `warnings` contains too. Missing when they have none. */
  readonly firewallWarnings?: readonly string[];
}

/** The change of corosync.conf that removes the nodes. */
export interface PlannedRemoval {
  readonly plan: RemovalPlan & { readonly nodes: readonly LeavingNode[] };
  readonly apply: ApplyPlan;
}

export interface RemovalKnown extends Known {
  /** Guests by the name of their node. */
  readonly guestsOf: (node: string) => readonly number[];
  /** sbd is armed, so the cluster gets no new key. */
  readonly keepsKey?: boolean;
}

/** `wanted`: names or ids of nodes. They leave with one change of corosync.conf. */
export function planRemoval(known: RemovalKnown, wanted: readonly string[]): Result<PlannedRemoval, string> {
  const { present, status } = known;
  const chosen = membersNamed(status, wanted);
  if (!chosen.ok) return chosen;
  const leaving = chosen.value;
  const [first] = leaving;
  if (first === undefined) return err('specify the node to remove');
  const nodes = leaving.map((one) => ({ nodeId: one.nodeId, name: nameOfMember(one), state: one.state }));
  if (status.members.length === 1)
    return err(`${nameOfMember(first)} is the last node. "pvecm leave" makes it standalone and dissolves the cluster.`);
  const local = leaving.find((one) => one.local);
  if (local !== undefined && leaving.length > 1)
    return err(`${nameOfMember(local)} is the local node and cannot be removed together with other nodes`);
  const text = withoutNodes(present, leaving);
  if (!text.ok) return err(`corosync.conf: ${text.error}`);
  const applied = planApply(
    { ...known, status: asIfGone(status, leaving) },
    { text: text.value, baseDigest: known.digest(present), editedMs: null },
  );
  if (!applied.ok) return applied;
  const before = votesOf(status);
  const after = countAfterRemoval(status, leaving);
  const guests = new Map(nodes.map(({ name }) => [name, known.guestsOf(name)]));
  const waiting = waitingEdits(present, asIfGone(status, leaving).members, known.facts);
  const isContested = mayGoOnElsewhere(status);
  return ok({
    apply: applied.value,
    plan: {
      nodeId: first.nodeId,
      name: nameOfMember(first),
      state: first.state,
      nodes,
      isLocal: first.local,
      before,
      after,
      guests: [...guests.values()].flat(),
      regainsQuorum: !status.quorum.quorate,
      mayGoOnElsewhere: isContested,
      sentences: sentencesOf(nodes, before, after, known.keepsKey === true),
      // The warning comes last, because the app asks its question right below it.
      warnings: [
        ...waitingWarning([...waiting.sentences], waiting.nodes),
        ...warningsOf(after),
        ...(isContested ? [contestedWords(status)] : []),
      ],
    },
  });
}

/** The warnings of the dependents also stand in the fields that `pvecm delnode --json` promises. */
export function withAnswers<Plan extends RemovalPlan>(plan: Plan, dependents: readonly DependentAnswer[]): Plan {
  const warned = (wanted?: string): string[] =>
    dependents.flatMap(({ detail, id, verdict }) => (verdict === 'warns' && (wanted ?? id) === id ? detail : []));
  const firewallWarnings = warned('firewall');
  return {
    ...plan,
    dependents,
    warnings: [...warned(), ...plan.warnings],
    guestWarnings: warned('guests'),
    ...(firewallWarnings.length > 0 && { firewallWarnings }),
  };
}

/** Each node once, in the order of the ring. */
function membersNamed(status: EngineStatus, wanted: readonly string[]): Result<MemberStatus[], string> {
  const found = new Set<MemberStatus>();
  for (const word of wanted) {
    const member = nodeNamed(status.members, word);
    if (!member.ok) return member;
    found.add(member.value);
  }
  return ok(status.members.filter((one) => found.has(one)));
}

function withoutNodes(present: string, leaving: readonly MemberStatus[]): Result<string, string> {
  let text = present;
  for (const { nodeId } of leaving) {
    const edited = removeNode(text, nodeId);
    if (!edited.ok) return edited;
    text = edited.value;
  }
  // votequorum(5): two_node is for two.
  return ok(fitVotes(modelOf(present).quorum.twoNode ? removeKey(text, 'quorum', 'two_node') : text));
}

const sum = (nodes: readonly MemberStatus[]): number => nodes.reduce((total, { votes }) => total + votes, 0);
const inRing = ({ state }: MemberStatus): boolean => state === 'member';

/** The status that the ring will have without these nodes. The removal checks later that they have really left. */
function asIfGone(status: EngineStatus, leaving: readonly MemberStatus[]): EngineStatus {
  const members = status.members.map((one) => (leaving.includes(one) ? { ...one, state: 'absent' as const } : one));
  const totalVotes = status.quorum.totalVotes - sum(leaving.filter(inRing));
  return { ...status, members, quorum: { ...status.quorum, totalVotes } };
}

const votesOf = ({ quorum }: EngineStatus): Votes => ({
  present: quorum.totalVotes,
  expected: quorum.expectedVotes,
  quorum: quorum.quorum,
});

function sentencesOf(nodes: readonly LeavingNode[], before: Votes, after: Votes, keepsKey: boolean): string[] {
  const votes = ({ present, expected, quorum }: Votes): string =>
    `${present} of ${counted(expected, 'vote')} (${quorum} needed)`;
  const names = nodes.map(({ name }) => name);
  return [
    `The cluster has ${votes(before)} now, and will have ${votes(after)} without ${listed(names)}.`,
    ...nodes
      .filter(({ state }) => state === 'member')
      .map(
        ({ name }) =>
          `${name} stops its cluster engine and becomes standalone, keeping its own files and guests. The other nodes can no longer log in there.`,
      ),
    ...absentWords(nodes.filter(({ state }) => state === 'absent').map(({ name }) => name)),
    keepsKey
      ? 'The cluster key is not replaced, because sbd is armed and a new key could cause a loss of quorum.'
      : `The cluster key is replaced, so that ${nodes.length === 1 ? 'it cannot' : 'the removed nodes cannot'} rejoin with the old key.`,
    nodes.length === 1
      ? `Its directory nodes/${names.join()} is moved to an archive that can be restored; its keys and status data are deleted.`
      : `Their directories ${listed(names.map((name) => `nodes/${name}`))} are moved to an archive that can be restored; their keys and status data are deleted.`,
  ];
}

function absentWords(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return names.length === 1
    ? [
        `${names.join()} is offline. If it is powered on again, it detects that it was removed, and neither votes nor writes.`,
        `It accepts the root SSH keys of the cluster until you run "pvecm leave" there, or reinstall it.`,
      ]
    : [
        `${listed(names)} are offline. If they are powered on again, they detect that they were removed, and do not vote or write to /etc/pve.`,
        `They accept the root SSH keys of the cluster until you run "pvecm leave" there, or reinstall them.`,
      ];
}

function contestedWords({ members }: EngineStatus): string {
  const away = members.filter((one) => !inRing(one)).map(nameOrId);
  const [are, them] = away.length === 1 ? ['is', 'it'] : ['are', 'them'];
  return (
    `${listed(away)} ${are} offline and ${away.length === 1 ? 'has' : 'have'} most of the votes. If this node is merely unable to ` +
    `reach ${them}, the cluster is still running there, and this would cause a split brain: both sides change the same files, and two nodes may run ` +
    `the same guest. Make sure that ${listed(away)} ${are} permanently powered off.`
  );
}

function warningsOf({ expected }: Votes): string[] {
  return expected === 2 ? ['Two nodes remain: if one of them fails, the other becomes read-only.'] : [];
}

/** Forecasts the merge of our agent's /etc/pve by the replicas' own rule, and plans the administrator's choice. */
import { listed } from '../conf/named-node.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import { chooseLeader, hasOwnChanges, type LeaderReason } from '../replica/choose-leader.ts';
import type { CopyReport } from '../replica/copy-report.ts';
import { quote } from '../shell-word.ts';
import { visibleText } from '../visible-text.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { holdOf, isRunning, isIn } from './host.ts';
import { nodeNames, type Member } from './roster.ts';
import type { Merge } from './merge-plan.ts';
import type { RepairCause } from './plan-types.ts';

const MAX_NAMED = 12;

export const abbreviate = (names: readonly string[]): string =>
  listed(names.length <= MAX_NAMED ? names : [...names.slice(0, MAX_NAMED), `${names.length - MAX_NAMED} more`]);

export const formatPrefer = ({ root }: RepairHost, { agentProgram }: ClusterEvidence, choice: number): string =>
  `${quote(root + agentProgram)} pmxcfs prefer --choice ${choice}`;

type NodeCopy = CopyReport & { readonly member: Member };

/** The nodes that share one copy. */
interface Side {
  readonly label: string;
  readonly members: readonly Member[];
  /** The most advanced copy among them. */
  readonly copy: NodeCopy;
  readonly partition: RankedPartition | undefined;
}

const NONE = { keeper: null, raiseTo: null, choice: null } as const;

function findSides(copies: readonly NodeCopy[], partitions: readonly RankedPartition[]): Side[] {
  const partitionOf = ({ member: { node } }: NodeCopy): RankedPartition | undefined =>
    partitions.find((partition) => partition.quorate && isIn(partition, node) && isRunning(node, 'pmxcfs'));
  // Without quorum the members of a ring do not synchronize their copies.
  const groups = Map.groupBy(copies, (copy) => partitionOf(copy) ?? copy.provenance.files.digest);
  return [...groups.values()].flatMap((group) => {
    const copy = chooseLeader(group)?.leader;
    const members = group.map(({ member }) => member);
    return copy === undefined ? [] : { label: listed(nodeNames(members)), members, copy, partition: partitionOf(copy) };
  });
}

const isForced = ({ copy, partition }: Side): boolean =>
  partition?.hasMajority === false || copy.provenance.forced !== null;

const mayLoseChanges = (side: Side, kept: Side): boolean => hasOwnChanges(side.copy, kept.copy);

function describeDifferences(side: Side, kept: Side): string {
  if (side.copy.files === null || kept.copy.files === null) return 'The files could not be compared.';
  const own = new Map(side.copy.files);
  const theirs = new Map(kept.copy.files);
  const sentence = (start: string, paths: readonly string[]): string[] =>
    paths.length === 0 ? [] : [`${start}: ${abbreviate(paths.toSorted().map(visibleText))}.`];
  const paths = [...own.keys()];
  return [
    ...sentence(
      `Only on ${side.label}`,
      paths.filter((path) => !theirs.has(path)),
    ),
    ...sentence(
      `Only on ${kept.label}`,
      [...theirs.keys()].filter((path) => !own.has(path)),
    ),
    ...sentence(
      'Different',
      paths.filter((path) => theirs.has(path) && theirs.get(path) !== own.get(path)),
    ),
  ].join(' ');
}

function explain(reason: LeaderReason, winner: Side, sides: readonly Side[]): string {
  if (reason === 'chosen') return `The copy on ${winner.label} was chosen with "pmxcfs prefer".`;
  const rivals = sides.filter((side) => side !== winner);
  if (isForced(winner) && rivals.some((side) => isForced(side) && mayLoseChanges(side, winner)))
    return 'Files were changed under a forced quorum on both sides, and neither side is a majority.';
  if (reason === 'forced-work')
    return `Files were changed under a forced quorum on ${winner.label}. They win as long as no majority changes a file.`;
  return rivals.some(isForced)
    ? 'The changes of a real majority win against those of a forced quorum.'
    : 'The copy with the latest writes of a majority wins.';
}

export function planCopyMerge(
  members: readonly Member[],
  partitions: readonly RankedPartition[],
  wanted: string | undefined,
  evidence: ClusterEvidence,
): Merge {
  const copies = members
    .toSorted((a, b) => a.nodeId - b.nodeId)
    .flatMap((member): NodeCopy[] => (member.node.agent?.copy ? [{ ...member.node.agent.copy, member }] : []));
  const sides = findSides(copies, partitions);
  const isUnread = (partition: RankedPartition): boolean =>
    partition.quorate && !copies.some(({ member }) => isIn(partition, member.node));
  if (partitions.filter(({ quorate }) => quorate).length > 1 && partitions.some(isUnread)) {
    const text =
      "Two partitions have quorum, and /etc/pve of one could not be read. When they merge, one partition's changes may be set aside.";
    return { ...NONE, confirmations: [{ id: 'merge', text }] };
  }
  const forecast = chooseLeader(copies);
  const winner = sides.find((side) => side.members.some((member) => member === forecast?.leader.member));
  if (forecast === undefined || winner === undefined) return NONE;
  const differ = (a: Side, b: Side): boolean =>
    a !== b && a.copy.provenance.files.digest !== b.copy.provenance.files.digest;
  // A node that is only behind is no alternative.
  const rivals = sides.filter(
    (side) => differ(side, winner) && (mayLoseChanges(side, winner) || (isForced(winner) && !isForced(side))),
  );
  if (rivals.length === 0) return NONE;

  const options = sides.filter((side) => side === winner || rivals.includes(side));
  const chosen = options.find((side) => nodeNames(side.members).includes(wanted ?? ''));
  // A partition that has deleted the others from its nodelist is a majority in its own eyes only.
  const majority = rivals.find((side) => side.partition?.hasMajority === true && mayLoseChanges(side, winner));
  const isUsurped = winner.partition?.isFork === true && forecast.reason === 'most-advanced';
  const kept = chosen ?? (isUsurped ? majority : undefined) ?? winner;
  const reason = explain(forecast.reason, winner, sides);
  const replaced = (side: Side): Side[] => sides.filter((other) => differ(other, side));
  const labels = (some: readonly Side[]): string => listed(some.flatMap((side) => nodeNames(side.members)));
  const choice = Math.max(...copies.map(({ provenance }) => provenance.choice)) + 1;
  const keeper = kept.copy.member;
  const outcome = `/etc/pve of ${kept.label} is kept and replaces the copy on ${labels(replaced(kept))}.`;
  const losers = replaced(kept).filter((side) => mayLoseChanges(side, kept));
  // A recorded choice would also beat what a majority writes during the repair, so the default has none. But the order of two forced
  // sides can change while their nodes restart.
  const needsChoice = kept !== winner || (isForced(kept) && losers.some(isForced));
  const harmless = replaced(kept).filter((side) => !losers.includes(side) && options.includes(side));
  const pending: RepairCause = {
    kind: 'network',
    isMergeForecast: true,
    isOfChoice: true,
    nodes: options.flatMap((side) => nodeNames(side.members)),
    title: `/etc/pve of ${winner.label} replaces that of ${labels(replaced(winner))} when the network works again`,
    details: [reason, ...rivals.map((side) => describeDifferences(side, winner))],
    advice:
      kept !== winner
        ? `To keep the files of ${kept.label} instead, run this before you fix the network. Replaced changes are set aside, and can be restored under Files.`
        : 'Replaced changes are set aside, and can be restored under Files. To keep the other side instead, choose it under "Data to keep", and run its command before you fix the network.',
    ...(kept !== winner && {
      commands: [{ where: keeper.name, command: formatPrefer(keeper.node, evidence, choice) }],
    }),
  };
  const describeSide = (side: Side): string =>
    isForced(side) ? ' (forced quorum)' : side.partition === undefined ? '' : ' (majority)';
  return {
    keeper,
    raiseTo: needsChoice ? choice : null,
    pending,
    choice: {
      selected: kept.members[0]?.name ?? keeper.name,
      options: options.map((side) => ({
        node: side.members[0]?.name ?? '',
        label: side.label + describeSide(side),
      })),
    },
    blockers:
      wanted === undefined || chosen === kept
        ? []
        : [chosen === undefined ? `${wanted} has no changes in /etc/pve to keep.` : reason],
    warnings: [
      kept === winner ? `${outcome} ${reason}` : outcome,
      ...harmless.map((side) => `Nothing of ${side.label} is lost. ${describeDifferences(side, kept)}`),
    ],
    // The hold has had its confirmation. This text would also change with each file that the kept side writes.
    confirmations: losers
      .filter(({ members: some }) => some.some(({ node }) => holdOf(node) === null))
      .map((side) => ({
        id: `discard:${side.members[0]?.name}`,
        text: `Set aside the changes in /etc/pve of ${side.label}. ${describeDifferences(side, kept)} You can restore them under Files.`,
      })),
  };
}

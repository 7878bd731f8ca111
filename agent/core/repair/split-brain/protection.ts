/**
 * The first stage of the repair of a split brain. It needs no working network. It saves the data of every side, stops and holds the sides
 * that are not kept, and makes the kept data win. After its first step, no reset, reboot or merge changes the result.
 */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { RankedPartition } from '../../health/cluster/partitions.ts';
import { KEPT_FILE } from '../../health/observation/hold.ts';
import { hasSystemd, runsDaemon } from '../../health/observation/host-state.ts';
import { valueOf } from '../../health/observation/observation.ts';
import { quote } from '../../shell-word.ts';
import { formatRingId } from '../../totem/ids.ts';
import type { CommandContext } from '../command-context.ts';
import { formatCommand } from '../commands.ts';
import type { ClusterEvidence } from '../evidence.ts';
import { engineOf, holdOf, isQuorate, isRunning, isWatchdogArmed } from '../host.ts';
import type { Merge } from '../merge.ts';
import type { DataChoice, Findings, Protection, RepairCause, RepairRequest } from '../plan-types.ts';
import { causeOn, nodeNames, type ListedNode, type Member } from '../roster.ts';
import { commandOn, stepOn, type Step } from '../step.ts';
import { formatLift, needsDropIn } from './hold-commands.ts';
import { describeManualHold, describeManualPreference } from './manual-commands.ts';
import { describeSecondQuorum } from './second-quorum.ts';
import {
  formatCibRaise,
  formatCorosyncStop,
  formatCounterRaise,
  formatDiscard,
  READ_COUNTER,
  stopsInTwoSteps,
  type KeptSide,
} from './side-commands.ts';
import { describeSides, findBestSide, findHolder, findSides, hasQuorum, namesOfSide, type Side } from './sides.ts';

export interface Situation extends CommandContext {
  readonly members: readonly Member[];
  /** The listed nodes that the app cannot log in to. */
  readonly unseen: readonly ListedNode[];
  readonly partitions: readonly RankedPartition[];
  readonly merge: Merge;
  readonly request: RepairRequest;
  /** Some nodes cannot reach each other, and no step of the repair changes that. */
  readonly isDisconnected: boolean;
}

export interface ProtectionPlan extends Required<Omit<Findings, 'blockers' | 'needsEdit' | 'unread'>> {
  readonly protection: Protection;
  readonly keepData: DataChoice;
  readonly steps: readonly Step[];
  readonly discarded: readonly Member[];
  readonly kept: KeptSide;
  /** The app does all of it, so the steps that let the held nodes rejoin can follow. */
  readonly isComplete: boolean;
}

const isUp = ({ node }: Member): boolean => engineOf(node) !== null || isRunning(node, 'corosync');
const isHeld = ({ node }: Member): boolean => holdOf(node) !== null;
const runsDlm = ({ node }: Member): boolean => runsDaemon(node.observation, 'dlm_controld') === true;

/** An earlier choice stands, also after a reboot has taken the quorum of the kept side. */
function chooseSide(sides: readonly Side[], { evidence, members, merge, request }: Situation): Side | undefined {
  const having = (name: string | undefined): Side | undefined =>
    sides.find((side) => namesOfSide(side).includes(name ?? ''));
  const earlier = members.flatMap(({ node }) => holdOf(node)?.keptNodes ?? []);
  return (
    having(request.keepDataOf) ??
    earlier.map(having).find((side) => side?.members.some(isHeld) === false) ??
    (evidence.kind === 'agent' ? having(merge.keeper?.name) : undefined) ??
    findBestSide(sides) ??
    sides[0]
  );
}

/** Returns the causes that only the planner knows, or null if the ordinary steps of the repair are safe. */
function findDanger(kept: Side, others: readonly Side[], situation: Situation): RepairCause[] | null {
  const { evidence, isDisconnected, members, merge, request, text } = situation;
  const running = others.flatMap((side) => side.members).filter(isUp);
  const secondQuorum = isDisconnected ? describeSecondQuorum(members, text, evidence) : [];
  if (request.isSplit === true || secondQuorum.length > 0 || running.some(isHeld)) return secondQuorum;
  // Our agent sets replaced files aside by itself. Only its HA can do harm while the ordinary steps run.
  const isAgent = evidence.kind === 'agent';
  if (isAgent && !isDisconnected && !members.some(({ node }) => isRunning(node, 'pacemaker'))) return null;
  const isChosen = hasQuorum(kept) || members.some(isHeld) || (!isAgent && request.keepDataOf !== undefined);
  if (isChosen && others.some(hasQuorum)) return [];
  // Without quorum anywhere, the most recent copy wins by itself unless another one has changes of its own.
  const mayLose = !isAgent && merge.raiseTo !== null && (hasQuorum(kept) || (merge.confirmations ?? []).length > 0);
  const rivals = others.flatMap((side) => side.members).filter((member) => !isHeld(member));
  if (!isDisconnected || !mayLose || rivals.length === 0) return null;
  const subject = evidence.kind === 'proxmox' ? 'config.db' : 'CIB';
  return causeOn('split-brain', rivals, `When the network works again, the kept ${subject} can be replaced by that of`);
}

/** The data of a node that the app cannot read may be far ahead. */
const UNSEEN_LEAD = { proxmox: 10_000_000, other: 100 } as const;

function findRaise({ evidence: { kind }, members }: Situation, hasUnseen: boolean): number {
  const highest = (read: (node: Member['node']) => number | undefined): number =>
    Math.max(0, ...members.map(({ node }) => read(node) ?? 0));
  // Rounding keeps the command the same while the sides go on writing.
  if (kind === 'proxmox')
    return (Math.floor(highest(({ store }) => store?.counter) / UNSEEN_LEAD.proxmox) + 2) * UNSEEN_LEAD.proxmox;
  const latest = highest(({ agent, store }) => agent?.copy?.provenance?.choice ?? store?.generation);
  return latest + (hasUnseen ? UNSEEN_LEAD.other : 1);
}

/** Nodes that are off cannot report a hold, so the kept node records that its data wins. Our agent reports that by itself. */
function formatKeptMark({ node }: Member, kept: Side, { evidence, unseen }: Situation): string[] {
  const ring = engineOf(node)?.ringId;
  if (!ring || kept.state !== 'forced' || evidence.kind === 'agent' || unseen.length === 0) return [];
  return [`echo ${quote(formatRingId(ring))} > ${quote(node.root + KEPT_FILE)}`];
}

function listSteps(kept: Side, discarded: readonly Member[], raiseTo: number | null, situation: Situation): Step[] {
  const { backupDirectory, evidence } = situation;
  const holder = findHolder(kept);
  const keptSide = { nodes: [...kept.members, ...kept.unseen], holder: holder?.node };
  const keptNodes = namesOfSide(kept);
  const title =
    discarded.length === 0
      ? `Back up to ${backupDirectory}, and let the data of ${listed(keptNodes)} take precedence`
      : `Back up every node to ${backupDirectory}, and hold ${listed(nodeNames(discarded))} out of the cluster`;
  const keep = (member: Member): Step => {
    const { node } = member;
    const count = member === holder ? raiseTo : null;
    const raisesCib = count !== null && evidence.kind === 'agent' && isRunning(node, 'pacemaker');
    const commands = [
      formatCommand({ kind: 'back-up' }, node, situation),
      ...(count === null ? [] : [formatCommand({ kind: 'prefer-data', count }, node, situation)]),
      ...(raisesCib ? [formatCibRaise(count)] : []),
      ...(count === null ? [] : formatKeptMark(member, kept, situation)),
      ...(isHeld(member) ? [formatLift(node, situation)] : []),
    ];
    const command = `trap '' HUP PIPE\n${commands.map((part) => `(${part})`).join(' &&\n')}`;
    return stepOn(member, { kind: 'keep-side', raiseTo: count }, title, command);
  };
  const discard = (member: Member): Step =>
    stepOn(member, { kind: 'hold', keptNodes }, title, formatDiscard(member, keptSide, runsDlm(member), situation));
  const stop = (member: Member): Step =>
    stepOn(member, { kind: 'stop', service: 'corosync' }, 'Stop Corosync', formatCorosyncStop(member.node, situation));
  const outrank = (member: Member): Step | [] =>
    holder === undefined || member.node.store === null
      ? []
      : stepOn(
          holder,
          { kind: 'raise-counter' },
          'Increase the version counter of config.db, so that this copy takes precedence',
          formatCounterRaise(holder.node),
          commandOn(member, READ_COUNTER),
        );
  return [
    // The copied script runs one node after the other, and these are the urgent ones.
    ...discarded.map(discard),
    ...kept.members.map(keep),
    ...discarded.filter((member) => stopsInTwoSteps(member.node, situation) && !runsDlm(member)).map(stop),
    ...(evidence.kind === 'proxmox' && raiseTo === null ? discarded.flatMap(outrank) : []),
  ];
}

const STOPS: Readonly<Record<ClusterEvidence['kind'], string>> = {
  agent: 'The cluster engine and the HA resources stop there. Replaced files are set aside.',
  proxmox:
    'The HA guests there, and guests that the kept data has elsewhere or not at all, are stopped without a shutdown.',
  pacemaker: 'All resources stop there.',
  plain: 'Corosync stops there.',
};

function listWarnings(kept: Side, discarded: readonly Member[], restartsPmxcfs: boolean, situation: Situation) {
  const { agentProgram, kind } = situation.evidence;
  const about = (isAffected: (member: Member) => boolean, describe: (names: string) => string): string[] => {
    const names = nodeNames(discarded.filter(isAffected));
    return names.length === 0 ? [] : [describe(listed(names))];
  };
  const isUnfenced = ({ name }: Member): boolean =>
    kept.members.some(({ node }) => valueOf(node.observation.pacemaker)?.unfenced?.includes(name));
  return [
    ...about(
      isUnfenced,
      (names) =>
        `Fencing of ${names} has failed. The resources that stop there stay down until you have powered ${names} off and confirmed that, or the fencing succeeds.`,
    ),
    ...about(
      ({ node }) => isWatchdogArmed(node) && !isQuorate(node),
      (names) => `Without quorum, the HA watchdog resets ${names} within a minute. The hold lasts across that reset.`,
    ),
    ...about(
      ({ node }) => !needsDropIn(node, situation) && node.agent === null,
      (names) =>
        `The hold does not last across a reboot of ${names}, which needs systemd for that. The kept data wins in any case.`,
    ),
    ...about(
      ({ node }) => kind === 'agent' && isRunning(node, 'pacemaker') && !hasSystemd(node.observation),
      (names) => `When ${names} is back in the cluster, run "${quote(agentProgram)} service start pacemaker" there.`,
    ),
    ...(restartsPmxcfs && hasQuorum(kept) && namesOfSide(kept).length > 1
      ? ['pve-cluster restarts on one kept node. Change nothing in /etc/pve until the repair has finished.']
      : []),
  ];
}

/** DLM waits for the fencing of the other side, so its file systems cannot be unmounted. */
const describeDlm = (nodes: readonly Member[]): RepairCause[] =>
  causeOn(
    'split-brain',
    nodes,
    'DLM cannot stop on',
    [],
    'Run this command after the repair, which only saves and holds these nodes. It resets them, which stops their resources.',
  ).map((cause) => ({
    ...cause,
    commands: nodes.map(({ name }) => ({ where: name, command: 'systemctl reboot --force' })),
  }));

/** Null if the cluster needs no protection. */
export function planProtection(situation: Situation): ProtectionPlan | null {
  const { evidence, members, merge, partitions, unseen } = situation;
  const { kind } = evidence;
  const sides = findSides(members, unseen, partitions, merge.keeper ?? members[0] ?? null);
  const kept = chooseSide(sides, situation);
  const others = sides.filter((side) => side !== kept);
  const dangers = kept === undefined || others.length === 0 ? null : findDanger(kept, others, situation);
  if (kept === undefined || dangers === null) return null;

  const discarded = others.flatMap((side) => side.members);
  const unheld = others.flatMap((side) => side.unseen);
  const keptNodes = [...kept.members, ...kept.unseen];
  const holder = findHolder(kept)?.node;
  const hasUnseen = unheld.length > 0 || holder === undefined;
  const target = findRaise(situation, hasUnseen);
  // The counter of a stopped node is known exactly, so a later step can outrank it without a restart.
  const raisesLater = kind === 'proxmox' && !hasUnseen && !discarded.some(runsDlm);
  const canPrefer = kind !== 'plain';
  const raiseTo = raisesLater || !canPrefer ? null : target;
  const held = nodeNames(discarded);
  const keptNames = listed(namesOfSide(kept));
  const lostNames = listed(others.flatMap(namesOfSide));
  const discards = kind === 'plain' ? '' : `, and discard the changes of ${lostNames}. They remain in the backup`;
  const isAlone = kept.state === 'forced' && discarded.length === 0;
  const manual = [
    ...describeManualHold(unheld, keptNodes, situation),
    ...(holder === undefined ? describeManualPreference(keptNodes, target, situation) : []),
    ...describeDlm(discarded.filter(runsDlm)),
  ];
  return {
    protection: {
      kept: namesOfSide(kept),
      held,
      manualNodes: manual.flatMap(({ nodes }) => nodes),
      ...(isAlone && { isAlone }),
      rejoins: false,
    },
    keepData: describeSides(sides, kept),
    steps: listSteps(kept, discarded, raiseTo, situation),
    discarded,
    kept: { nodes: keptNodes, holder },
    isComplete: manual.length === 0,
    causes: [...dangers, ...manual],
    // The text names no file or guest, so that the approval holds while both sides go on working.
    confirmations: [
      {
        id: `discard:${others.flatMap(namesOfSide)[0]}`,
        text: `Keep ${keptNames}${discards}.${held.length === 0 ? '' : ` ${listed(held)} ${isOrAre(held)} taken out of the cluster. ${STOPS[kind]}`}`,
      },
    ],
    warnings: listWarnings(kept, discarded, kind === 'proxmox' && raiseTo !== null, situation),
    notes: [],
  };
}

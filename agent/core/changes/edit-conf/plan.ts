/** Plans an apply and describes it before anything is changed. Pure. */
import { dialectOfEngine } from '../../conf/engines.ts';
import {
  diagnose,
  diagnoseMachines,
  findLoadFaults,
  isSilent,
  mergeConf,
  raiseConfigVersion,
  refusalOf,
  reviewChange,
  withoutVersion,
  type ConfFacts,
  type Consequence,
  type Diagnostic,
} from '../../conf/index.ts';
import { modelOf, versionOf } from '../../conf/read-model.ts';
import type { EngineStatus, MemberStatus } from '../../engine/engine.ts';
import { NO_SAFE_ROLLBACK } from '../../health/baseline/preflight.ts';
import { err, ok, type Result } from '../../result.ts';
import type { NodeFacts } from '../../rollout/record.ts';
import type { ApplyMethod } from '../../rollout/kinds/conf-change.ts';
import { toReportedFinding, type ReportedFinding } from '../../conf/change-report/change-report.ts';
import { methodOf, methodOn } from '../../conf/effects.ts';
import { pmxcfsVersionOf } from '../../conf/pmxcfs-version.ts';
import { formatGroup, groupProblems } from '../../conf/problem-groups.ts';
import { proposalOf, whyRefused } from '../../conf/refusals/refusals.ts';
import { isAboutReload } from '../../conf/review.ts';
import { listUpgradeWarnings } from '../../conf/upgrade.ts';
import type { FailureTimeline } from '../../conf/watchdogs/failure-timeline.ts';
import type { WithDependents } from '../dependents/change.ts';
import { waitingEdits, waitingWarning } from './waiting-edits.ts';

interface PlannedNode {
  readonly nodeId: number;
  readonly name: string;
  readonly state: 'member' | 'absent';
  /** How the apply affects the node. Completes a sentence that begins with the node's name. */
  readonly effect: string;
  readonly diskVersion: number | null;
  readonly runningVersion: number | null;
  /** How the node's own file differs from the cluster's. Completes a sentence; null when the files are equal. */
  readonly drift: string | null;
}

export interface PlanRequest {
  readonly text: string;
  /** Digest of the tree's file that the text was made from; null when it is not known. */
  readonly baseDigest: string | null;
  /** When the text was last edited, milliseconds since 1970; null when that is not known. */
  readonly editedMs: number | null;
}

/** The effects of an apply, described before anything is changed. */
export interface ApplyPlan extends WithDependents {
  readonly fromVersion: number;
  /** 0 where the file has no config_version and gets none. */
  readonly version: number;
  /** Only then: the config_version that the administrator can add to `text`. */
  readonly offeredVersion?: number;
  /** Digest of the tree's file it was planned against: the apply refuses when that has changed since. */
  readonly baseDigest: string;
  /** The file as it would be written: merged, and with its config_version raised. */
  readonly text: string;
  readonly method: ApplyMethod;
  readonly changes: readonly {
    readonly sentence: string;
    readonly effect: 'none' | 'live' | 'rolling-restart' | 'whole-restart';
    /** A reload reports success, but the change takes effect only when the engine restarts. */
    readonly silent: boolean;
    /** How to avoid the restart, or what else a person has to do; null when neither applies. */
    readonly advice: string | null;
    /** The changes of a series differ only in their node. */
    readonly series?: string;
  }[];
  readonly nodes: readonly PlannedNode[];
  /** `warnings` repeats those that get worse. */
  readonly consequences: readonly Consequence[];
  /** The review of the change, as the editor shows it. */
  readonly findings: readonly ReportedFinding[];
  readonly timeline: FailureTimeline | null;
  readonly warnings: readonly string[];
  /** The warnings that repeat `findings`, with their rules, and the one that repeats `method`, with none. */
  readonly repeats: readonly { readonly warning: string; readonly rules: readonly string[] }[];
  /** The present file would not work after a restart. A warning gives the reasons. */
  readonly isRollbackUnsafe?: true;
  /** The harm that the network test predicts. The apply is refused unless the user wants to test the rollback. */
  readonly quorumLoss?: string;
  /** The apply installs a new authkey on all nodes. One of `changes` says why. */
  readonly createsAuthkey?: true;
  /** The cluster's file has changed since the person opened it, and `text` contains both changes. */
  readonly merged: boolean;
}

/** An apply that is over. */
export interface PastApply {
  readonly fromVersion: number;
  readonly version: number;
  readonly before: string;
  readonly after: string;
  readonly startedMs: number;
  readonly outcome: 'confirmed' | 'reverted' | 'refused';
}

export interface Known {
  readonly status: EngineStatus;
  /** The tree's corosync.conf. */
  readonly present: string;
  /** The file that the nodes run when the tree's cannot work. */
  readonly running?: string;
  readonly facts: ReadonlyMap<number, NodeFacts>;
  /** The newest first. */
  readonly history: readonly PastApply[];
  readonly digest: (text: string) => string;
  /** The cluster belongs to Proxmox VE, whose tools must be able to read the file too. */
  readonly proxmox?: boolean;
  readonly pacemaker?: boolean;
  /** False where there is no replicated tree: then only quorum is lost for a moment. */
  readonly hasTree?: boolean;
  readonly watchdog?: ConfFacts['watchdog'];
  readonly fencing?: ConfFacts['fencing'];
  readonly builds?: ConfFacts['builds'];
  /** The IDs of the nodes that are off on purpose. The caller checks that they can return. */
  readonly off?: readonly number[];
}

export interface Wanted extends PlanRequest {
  /** Nodes that the file adds and that start as soon as it runs: their votes count for the quorum afterwards. */
  readonly joining?: readonly number[];
}

/** The plan, or why it cannot be done: one sentence or several, ready for a person. */
export function planApply(known: Known, wanted: Wanted): Result<ApplyPlan, string> {
  const { status, present, running = present, facts: nodeFacts, digest } = known;
  const dialect = dialectOfEngine(status.engine);
  const merged = mergeWith(known, wanted);
  if (!merged.ok) return merged;
  const version = Math.max(highestVersion(known), versionOf(merged.value.text) ?? 0);
  const addsNone = isUnversioned(known) && versionOf(merged.value.text) === null;
  const raised = addsNone
    ? { text: merged.value.text, version: 0 }
    : raiseConfigVersion(merged.value.text, highestVersion(known));
  const cluster = confFactsOf(known);
  const errors = diagnose(raised.text, cluster).filter(({ severity }) => severity === 'error');
  if (errors.length > 0) return err(errorWords(errors));
  const edits = waitingEdits(running, dialect === 'corosync3' ? status.members : [], nodeFacts);
  const facts = { ...cluster, running: edits.asRun, joining: wanted.joining, raisesVersion: true };
  const review = reviewChange(raised.text, facts);
  const changes = review.changes ?? [];
  const waiting = changes.map(({ sentence }) => sentence).filter((sentence) => edits.sentences.has(sentence));
  // Comments count as a change: somebody wrote them to be kept.
  if (changes.length === 0 && withoutVersion(present) === withoutVersion(raised.text)) {
    return err('nothing to apply: the cluster already has this file');
  }
  const after = modelOf(raised.text);
  const members = status.members.filter(({ state }) => state === 'member');
  const wantedMethod = methodOf(changes);
  const earlier = [present, ...known.history.flatMap(({ before, after }) => [before, after])];
  const circumstances = { facts: cluster, earlier, joining: wanted.joining ?? [], restarts: wantedMethod !== 'reload' };
  const refusal = whyRefused(proposalOf(running, raised.text, circumstances));
  if (refusal !== null) return err(refusal);
  const method = methodOn(wantedMethod, status);
  // The review's refusals rest on the last reports. The plan has just judged those itself, or asks the nodes next.
  // The health check already advises on Corosync 3.2, so a plan repeats only what its change adds.
  const advised = new Set(listUpgradeWarnings(running).map(({ message }) => message));
  const findings = review.problems.filter(({ message, severity }) => severity !== 'error' && !advised.has(message));
  // The list of changes tells which of them need a restart.
  const ofFindings = groupProblems(
    findings.filter((found) => found.severity === 'warning' && !isAboutReload(found)),
  ).map((group) => ({ warning: formatGroup(group), rules: [group.lead, ...group.others].map(({ rule }) => rule) }));
  const ofMethod = methodWarnings(wantedMethod, method, known.hasTree ?? true);
  // A method other than the wanted one has a reason, which only its warning gives.
  const repeats = [
    ...ofFindings,
    ...(method === wantedMethod ? ofMethod.map((warning) => ({ warning, rules: [] })) : []),
  ];
  const warnings = [
    ...waitingWarning(waiting, edits.nodes),
    ...ofFindings.map(({ warning }) => warning),
    ...ofMethod,
    ...(version > highestVersion(known) + 1 ? [`config_version skips ahead to ${raised.version}.`] : []),
  ];
  return ok({
    fromVersion: versionOf(present) ?? 0,
    version: raised.version,
    ...(addsNone && { offeredVersion: highestVersion(known) + 1 }),
    baseDigest: digest(present),
    text: raised.text,
    method,
    changes: changes.map((change) => {
      const { sentence, effect, advice, series } = change;
      return { sentence, effect, silent: isSilent(change), advice, ...(series !== undefined && { series }) };
    }),
    nodes: status.members.map((member) =>
      after.nodelist.some(({ nodeId }) => nodeId === member.nodeId)
        ? plannedNode(member, members, method, digest(present), nodeFacts.get(member.nodeId))
        : removedNode(member, nodeFacts.get(member.nodeId)),
    ),
    consequences: review.consequences,
    findings: findings.map(toReportedFinding),
    timeline: review.timeline,
    warnings,
    repeats,
    merged: merged.value.merged,
  });
}

function confFactsOf({
  builds,
  fencing,
  hasTree,
  off = [],
  pacemaker = false,
  proxmox = false,
  status,
  watchdog,
}: Known) {
  const dialect = dialectOfEngine(status.engine);
  return {
    dialect,
    builds,
    hasTree: !proxmox && hasTree !== false,
    pacemaker,
    proxmox,
    ring: { ...status, members: status.members.map((member) => ({ ...member, isOff: off.includes(member.nodeId) })) },
    watchdog,
    fencing,
  } as const;
}

const onLine = ({ line, message }: Diagnostic): string => `Line ${line}: ${message}`;

/** Refuses a plan that the machines rule out, and adds what else they show to its warnings. */
export function heldAgainstMachines<Plan extends Pick<ApplyPlan, 'isRollbackUnsafe' | 'method' | 'text' | 'warnings'>>(
  plan: Plan,
  cluster: Parameters<typeof diagnoseMachines>[1],
): Result<Plan, string> {
  const found = diagnoseMachines(plan.text, cluster);
  const restarts = plan.method !== 'reload';
  const errors = found.filter(({ severity }) => severity === 'error');
  const refusals = errors.length > 0 ? errors : findLoadFaults(plan.text, cluster, restarts);
  if (refusals.length > 0) return err(refusals.slice(0, 5).map(refusalOf).join('. '));
  const rollbackFaults = findLoadFaults(cluster.running, cluster, restarts).map(({ message }) => message);
  const rollback = rollbackFaults.length === 0 ? [] : [`${NO_SAFE_ROLLBACK} ${rollbackFaults.slice(0, 5).join(' ')}`];
  return ok({
    ...plan,
    ...(rollback.length > 0 && { isRollbackUnsafe: true }),
    warnings: [...new Set([...rollback, ...plan.warnings, ...found.map(onLine)])],
  });
}

/** Higher than every number that any node has had: a returning node must not mistake one file for another. */
export function highestVersion({
  present,
  facts,
  history,
  status,
  proxmox = false,
}: Pick<Known, 'present' | 'facts' | 'history' | 'status' | 'proxmox'>): number {
  const seen = [...facts.values()].flatMap(({ disk, running }) => [disk?.version ?? 0, running ?? 0]);
  // A comment may make the present file look newer to pmxcfs, which would then not replace it.
  if (proxmox) seen.push(pmxcfsVersionOf(present) ?? 0);
  return Math.max(versionOf(present) ?? 0, status.configVersion, ...seen, ...history.map((past) => past.version));
}

/**
 * No node has a config_version, as pcs and crmsh leave a cluster, and no /etc/pve needs one. An apply then adds none unasked: with
 * one, Corosync exits on each node that has missed a change.
 */
export const isUnversioned = ({
  facts,
  hasTree,
  present,
  status,
}: Pick<Known, 'facts' | 'hasTree' | 'present' | 'status'>): boolean =>
  hasTree === false && versionOf(present) === null && highestVersion({ facts, present, status, history: [] }) === 0;

/** Another apply may have begun and ended between a plan and its start. */
export const whyNotAnnounced = ({ version }: ApplyPlan, announced: number | undefined): string | null =>
  announced === undefined || announced === version
    ? null
    : `another change has used version ${announced === 0 ? version - 1 : announced} since this plan was made. Review the plan again.`;

/** Merges a change of an older file with the changes since, or refuses it. */
function mergeWith(known: Known, wanted: Wanted): Result<{ text: string; merged: boolean }, string> {
  const { present } = known;
  const { text } = wanted;
  const madeTo = baseOf(known, wanted);
  if (madeTo === present) return ok({ text, merged: false });
  if (madeTo === null) {
    return err(
      `the file has config_version ${versionOf(text) ?? 'none'}, but the cluster has ${versionOf(present) ?? 'none'}. The file was ` +
        "based on a version that is not in this node's configuration history. Make your change in the current file.",
    );
  }
  const merged = mergeConf(madeTo, text, present);
  if (merged.ok) return ok({ text: merged.value, merged: true });
  const lines = merged.error.map(({ line, ours, theirs }) => {
    const shown = (part: readonly string[]): string => part.map((one) => one.trim()).join(' / ') || 'nothing';
    return `line ${line}: you have "${shown(ours)}", the cluster has "${shown(theirs)}"`;
  });
  return err(`corosync.conf has changed since you opened it, and the changes conflict with yours. ${lines.join('; ')}`);
}

/** Finds the file that a text was made from; null when it is not known. */
function baseOf({ present, history, digest }: Known, { text, baseDigest, editedMs }: Wanted): string | null {
  if (baseDigest !== null) {
    const known = [present, ...history.flatMap(({ before, after }) => [before, after])];
    return known.find((one) => digest(one) === baseDigest) ?? null;
  }
  const own = versionOf(text) ?? 0;
  const now = versionOf(present) ?? 0;
  if (own >= now) {
    // Two editors may pick the same config_version: a file that was edited before the present version existed was not
    // made from it.
    const last = history.find((past) => past.version === now && past.outcome === 'confirmed');
    return last !== undefined && editedMs !== null && editedMs < last.startedMs ? last.before : present;
  }
  for (const { after, before, fromVersion, outcome, version } of history) {
    if (fromVersion === own) return before;
    if (version === own && outcome === 'confirmed') return after;
  }
  return null;
}

function methodWarnings(wanted: ApplyMethod, method: ApplyMethod, hasTree: boolean): string[] {
  if (method === 'reload') return [];
  if (method !== 'whole-restart')
    return ['The cluster engine restarts on one node at a time. The cluster stays quorate.'];
  const meanwhile = hasTree ? '/etc/pve is read-only' : 'there is no quorum';
  const why =
    wanted === 'rolling-restart'
      ? 'No node can restart its cluster engine without causing a loss of quorum, so all nodes restart it at once'
      : 'The cluster engine restarts on all nodes at once';
  return [`${why}: ${meanwhile} until the nodes have rejoined.`];
}

/** Describes a node that the file no longer lists. That node is off: the plan refuses to drop one that runs. */
const removedNode = ({ name, nodeId, state }: MemberStatus, facts: NodeFacts | undefined): PlannedNode => ({
  nodeId,
  name: name ?? `node ${nodeId}`,
  state,
  drift: null,
  effect: 'is removed. If it is started again, it detects the removal, does not vote and cannot write to /etc/pve.',
  diskVersion: facts?.disk?.version ?? null,
  runningVersion: facts?.running ?? null,
});

function plannedNode(
  member: MemberStatus,
  members: readonly MemberStatus[],
  method: ApplyMethod,
  digest: string,
  facts: NodeFacts | undefined,
): PlannedNode {
  const { nodeId, state } = member;
  const place = members.findIndex((one) => one.nodeId === nodeId) + 1;
  const effect =
    state === 'absent'
      ? method === 'whole-restart'
        ? 'is offline. It cannot rejoin with its old file: update the file when the node is back.'
        : 'is offline. It receives the file when it rejoins.'
      : {
          reload: 'loads the file. Nothing restarts.',
          'rolling-restart': `restarts its cluster engine (${place} of ${members.length}).`,
          'whole-restart': 'restarts its cluster engine at the same time as all other nodes.',
        }[method];
  const disk = facts?.disk ?? null;
  const drift =
    facts === undefined
      ? null
      : disk === null
        ? 'has no corosync.conf on its disk'
        : disk.digest === digest
          ? null
          : `has a different file on disk (version ${disk.version ?? 'none'}); it will be replaced`;
  return {
    nodeId,
    name: member.name ?? `node ${nodeId}`,
    state,
    effect,
    diskVersion: disk?.version ?? null,
    runningVersion: facts?.running ?? null,
    drift,
  };
}

function errorWords(errors: readonly Diagnostic[]): string {
  const lines = errors.slice(0, 5).map(({ line, message }) => `line ${line}: ${message}`);
  const more = errors.length > 5 ? ` and ${errors.length - 5} more` : '';
  return `corosync.conf has ${errors.length === 1 ? 'an error' : 'errors'}: ${lines.join('; ')}${more}`;
}

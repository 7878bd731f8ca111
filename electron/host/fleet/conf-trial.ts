/**
 * Follows a trial of corosync.conf from one view of its cluster to the next. No single report tells its course: nodes report
 * no apply while their engine restarts, and without quorum they cannot write their rollback into /etc/pve. Pure.
 */
import { listPassed } from '../../../agent/core/health/baseline/new-failures.ts';
import { evidenceTimeouts } from '../../../agent/core/health/baseline/timeouts.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { hasStoppedTimer } from '../../../agent/core/health/observation/stopped-timer.ts';
import type { ClusterMember, ClusterState, ConfTrial } from '../api.ts';
import { openApplyOf } from './host-facts.ts';
import type { ReportedHost } from './host-report.ts';

/** A host that answers now. */
type TrialReport = Pick<ReportedHost, 'id' | 'observation' | 'report' | 'reportedMs'>;

/** The times below were measured with default timeouts on up to nine nodes, whose `membershipMs` is at most this. */
const MEASURED_MEMBERSHIP_MS = 22_000;
/** A cluster of nine is whole within 35 s of a rollback (drivers/adopted/trial/trial-host.ts). */
const RECOVERY_MS = 45_000;
/**
 * Nodes that run the new file have formed their ring after this time. Corosync needs 2.7 s with three nodes and 7.5 s with
 * nine, the bundled engine a second (measured).
 */
const formingMs = ({ engine, members }: ClusterState): number =>
  engine === 'corosync' ? 3_000 + 800 * members.length : 4_000;
/** Links come up, and lost messages are sent again, this long after a ring has formed. */
const SETTLING_MS = 8_000;
/** An engine that is down may still be starting. */
const STARTING_MS = 8_000;

/** Null when no file is on trial. `former`: the trial of the view before. */
export function confTrial(
  cluster: ClusterState,
  all: readonly TrialReport[],
  former: ConfTrial | null,
  nowMs: number,
): ConfTrial | null {
  const { apply } = cluster;
  const known = apply === null || apply.id === former?.id ? former : null;
  const told = apply ?? known;
  if (told === null) return null;
  if (cluster.reportedBy === null) return nowMs < (known?.explainsUntilMs ?? 0) ? known : null;
  const reports = all.filter(({ observation }) => !hasStoppedTimer(observation));
  const isTimed = (host: TrialReport): boolean =>
    (openApplyOf(host)?.remainingMs ?? null) !== null || isTimerAtWork(host);
  // Nothing happens any more by itself. The finding of the stopped timer takes over.
  if (cluster.facts.stoppedTrial !== undefined && !reports.some(isTimed)) return null;

  const { id, author, leader, fromVersion, version, method, changes } = told;
  const clocks = reports.flatMap((host) => {
    const own = openApplyOf(host);
    return own?.id === id && own.remainingMs !== null
      ? [{ hostId: host.id, endsMs: host.reportedMs + own.remainingMs }]
      : [];
  });
  const takesPart = (one: ClusterMember): boolean =>
    known?.before.nodeIds.includes(one.nodeId) === true ||
    (known === null && one.state === 'member') ||
    clocks.some(({ hostId }) => hostId === one.hostId);
  const nodes = cluster.members.filter(takesPart);
  const lost = nodes.filter(({ state }) => state !== 'member');
  const linksDown = known?.before.linksDown ?? linksDownIn(cluster);

  const extraMs = Math.max(known?.extraMs ?? 0, ...reports.map(extraMsOf));
  // The membership changes when the nodes leave the new configuration, and again when they meet in the old one.
  const recoveryMs = RECOVERY_MS + 2 * extraMs;

  const phase = phaseOf(cluster, reports, known, { lost, hasClock: clocks.length > 0 }, nowMs);
  if (phase === null) return null;
  const ends = clocks.map(({ endsMs }) => endsMs);
  const isBack = phase === 'revert' || phase === 'stalled';
  const isWhole =
    apply === null && isBack && lost.length === 0 && cluster.quorum.quorate && !reports.some(isTimerAtWork);
  const explainsUntilMs =
    ends.length > 0
      ? Math.max(...ends) + recoveryMs
      : Math.min(known?.explainsUntilMs ?? Infinity, nowMs + (isWhole ? SETTLING_MS + extraMs : recoveryMs));
  const isStalled = nowMs >= explainsUntilMs && !cluster.quorum.quorate;
  if (apply === null && nowMs >= explainsUntilMs) return null;

  const wasBroken = known?.brokenFromMs ?? null;
  const waitMs = phase === 'effect' || phase === 'confirm' ? untilBlamedMs(cluster, version, nodes, lost) : null;
  // Nodes that restart in turn each get the whole time.
  const isNextTurn = lost.length > 0 && !lost.some(({ nodeId }) => known?.lost.includes(nodeId));
  const earlierMs = wasBroken === null || (isNextTurn && nowMs < wasBroken) ? Infinity : wasBroken;
  const blamedMs = waitMs === null ? null : Math.min(earlierMs, nowMs + waitMs + extraMs);
  return {
    id,
    author,
    leader,
    fromVersion,
    version,
    method,
    changes,
    explainsUntilMs,
    extraMs,
    phase: isStalled ? 'stalled' : phase,
    rollsBackAtMs: isBack ? null : steadyEnd(ends, known?.rollsBackAtMs ?? null),
    before: {
      nodeIds: nodes.map(({ nodeId }) => nodeId),
      linksDown,
      isSound: known?.before.isSound ?? cluster.health.isSound,
      passed: known?.before.passed ?? listPassed(cluster.health.checks),
    },
    lost: lost.map(({ nodeId }) => nodeId),
    linksLost: linksDownIn(cluster).filter((link) => !linksDown.includes(link)),
    brokenFromMs: !isBack ? blamedMs : wasBroken !== null && wasBroken <= nowMs ? wasBroken : null,
  };
}

function extraMsOf({ observation, report }: TrialReport): number {
  // Our agent knows the timeouts of its own engine.
  const conf = report === null ? valueOf(observation.diskConf) : null;
  const membershipMs = conf === null ? report?.apply?.membershipMs : evidenceTimeouts(conf).membershipMs;
  return (membershipMs ?? 0) - MEASURED_MEMBERSHIP_MS;
}

/** A rollback timer counts whole seconds, and a report takes time. The countdown must not step back for that. */
const JITTER_MS = 2_000;

function steadyEnd(ends: readonly number[], knownMs: number | null): number | null {
  if (ends.length === 0) return knownMs;
  const firstMs = Math.min(...ends);
  return knownMs !== null && firstMs - knownMs < JITTER_MS ? Math.min(firstMs, knownMs) : firstMs;
}

/** Null when the trial is over. */
function phaseOf(
  { apply, configVersion, health, quorum }: ClusterState,
  reports: readonly TrialReport[],
  known: ConfTrial | null,
  { hasClock, lost }: { readonly hasClock: boolean; readonly lost: readonly ClusterMember[] },
  nowMs: number,
): ConfTrial['phase'] | null {
  const wasBack = known?.phase === 'revert' || known?.phase === 'stalled';
  // Waiting brings no node back whose machine does not answer.
  const isWaitingInVain = !quorum.quorate && lost.length > 0 && !lost.some(answers);
  if (apply !== null) {
    const isLoaded = apply.phase !== 'prepare' && apply.phase !== 'install';
    if (!hasClock && isWaitingInVain) return 'stalled';
    if (!isLoaded) return apply.phase;
    // A node starts its clock before it loads the file, and stops it when it has rolled back.
    return wasBack || !hasClock || reports.map(openApplyOf).some((own) => own?.id === apply.id && own.remainingMs === 0)
      ? 'revert'
      : apply.phase;
  }
  if (known === null) return null;
  const isReverted = reports.some(({ observation }) => valueOf(observation.trial)?.decided === 'reverted');
  // While pmxcfs restarts, an agent cannot read the record of the apply.
  const isSilent = reports.every(({ report }) => report?.fileSystem === null);
  if (isSilent) return wasBack || (known.rollsBackAtMs ?? Infinity) <= nowMs ? 'revert' : known.phase;
  const isKept = !wasBack && !isReverted && quorum.quorate && configVersion === known.version;
  if (isKept || isWaitingInVain) return null;
  const isRecovering =
    reports.some(isTimerAtWork) ||
    lost.some(answers) ||
    !quorum.quorate ||
    reports.some(isCatchingUp) ||
    (known.before.isSound && lost.length === 0 && !health.isSound);
  return isRecovering ? 'revert' : null;
}

const isTimerAtWork = ({ observation: { trial } }: TrialReport): boolean =>
  trial.state === 'known' && trial.value.decided === 'reverted' && trial.value.outcome === '';

/** True while a node's /etc/pve is not in sync. Its next report may still list the finished apply, which would show the trial bar again. */
const isCatchingUp = ({ report }: TrialReport): boolean =>
  report !== null && report.fileSystem?.writability.kind !== 'writable';

const answers = ({ status }: ClusterMember): boolean => status.responds === true;

/** The time after which the file is to blame if the ring stays as it is; null where something else may explain its state. */
function untilBlamedMs(
  cluster: ClusterState,
  version: number,
  nodes: readonly ClusterMember[],
  lost: readonly ClusterMember[],
): number | null {
  // A node that the file adds may still bring the missing votes.
  const lacksVotes = !cluster.quorum.quorate && lost.length === 0 && nodes.length === cluster.members.length;
  if (lacksVotes) return formingMs(cluster);
  if (!lost.some(answers) || !nodes.some(({ runningVersion }) => runningVersion === version)) return null;
  const isStarting = lost.some((one) => answers(one) && one.runningVersion === null);
  return formingMs(cluster) + (isStarting ? STARTING_MS : 0);
}

const linksDownIn = ({ facts }: ClusterState): number[] =>
  [...new Set(facts.linksDown.map(({ link }) => link))].sort((a, b) => a - b);

/** Tells the course of a trial of corosync.conf in words. Pure. */
import { nameFormerVersion, nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { describeLosses, type Loss } from '../../../agent/core/health/baseline/compare.ts';
import { counted } from '../../../agent/core/counted.ts';
import { lowerFirst, toSentence } from '../../../agent/core/typography.ts';
import type { ApplyCheck, ClusterView, ConfTrial } from '../../../electron/host/api.ts';
import { nameList } from './health-words.ts';
import { linkNames } from './member-links.ts';

/** A corosync.conf is on trial or is being rolled back. The nodes end that by themselves, so the page offers no repair. */
export const isOnTrial = ({ reportedBy, trial }: Pick<ClusterView, 'reportedBy' | 'trial'>): boolean =>
  trial !== undefined && trial.phase !== 'stalled' && reportedBy !== null;

export interface TrialStory {
  readonly tone: 'quiet' | 'warn' | 'bad';
  /** What was seen so far: `Version 5 is not confirmed yet.` */
  readonly headline: string;
  /** The next step of the nodes: `Rolling back in 18 s.` It changes every second. */
  readonly next: string;
  /** Sentences about nodes and links that were lost during the trial; '' when there are none. */
  readonly harm: string;
  /** The buttons that can work now. */
  readonly offers: 'keep-or-roll-back' | 'roll-back' | 'nothing';
}

type Told = Pick<ClusterView, 'capabilities' | 'members' | 'quorum' | 'reportedBy'>;

const LOADING: Readonly<Record<ConfTrial['method'], string>> = {
  reload: 'the nodes are reloading it',
  'rolling-restart': 'the nodes are restarting the cluster engine one at a time',
  'whole-restart': 'all nodes are restarting the cluster engine',
};

/** `name`: of the cluster, where the page shows several. */
export function trialStory(cluster: Told, trial: ConfTrial, nowMs: number, name: string | null = null): TrialStory {
  const { brokenFromMs, fromVersion, method, phase, rollsBackAtMs } = trial;
  const version = `${nameVersionFirst(trial.version)}${name === null ? '' : ` of ${name}`}`;
  const leftS = rollsBackAtMs === null ? null : Math.max(0, Math.ceil((rollsBackAtMs - nowMs) / 1000));
  const isBack = phase === 'revert' || leftS === 0;
  const rollback = isBack
    ? `Rolling back to ${nameFormerVersion(fromVersion)} now`
    : leftS === null
      ? null
      : `Rolling back in ${leftS} s`;
  const story = (tone: TrialStory['tone'], headline: string, next: string | null, harm = ''): TrialStory => ({
    tone,
    headline,
    next: next === null ? '' : `${next}.`,
    harm,
    offers: 'nothing',
  });

  if (cluster.reportedBy === null) {
    const next = `Each node rolls back on its own timer${isBack || leftS === null ? '' : `, in ${leftS} s`}`;
    return story('warn', `${version} had not been confirmed when the nodes last responded.`, next);
  }
  if (phase === 'stalled') return story('warn', `${version} was not kept.`, stalledWords(cluster));
  if (phase === 'prepare') return story('quiet', `${version} is being checked on every node.`, null);

  const harm = harmWords(cluster, trial);
  const canEnd =
    phase === 'confirm' && !isBack && (cluster.quorum.quorate || cluster.capabilities.rollBackWithoutQuorum);
  if (brokenFromMs !== null && brokenFromMs <= nowMs) {
    // The cause is unknown: a node may have been rebooted.
    const seen = trial.lost.length > 0 || isBack ? 'Cluster communication was interrupted' : 'Quorum was lost';
    const headline = `${seen} after ${lowerFirst(version)} was applied.`;
    return { ...story('bad', headline, rollback, harm), offers: canEnd ? 'roll-back' : 'nothing' };
  }
  if (isBack) return story('warn', `${version} will not be kept.`, rollback, harm);
  if (phase === 'confirm') {
    const told = story('warn', `${version} is not confirmed yet.`, rollback, harm);
    return { ...told, offers: !canEnd ? 'nothing' : cluster.quorum.quorate ? 'keep-or-roll-back' : 'roll-back' };
  }
  const doing = phase === 'install' ? 'all nodes are installing it' : LOADING[method];
  // Engines that restart leave the ring on purpose.
  const silent = harmWords(cluster, { lost: trial.lost.filter((id) => !answers(cluster, id)), linksLost: [] });
  const next = rollback === null ? null : `${rollback} if this step fails`;
  return story(silent === '' ? 'quiet' : 'warn', `${version} is being applied: ${doing}.`, next, silent);
}

export interface TrialDecision {
  /** The primary button; none while the health is unknown. */
  readonly advice: 'keep' | 'roll-back' | 'none';
  readonly keeping: 'plain' | 'override' | 'never';
  readonly losses: readonly Loss[];
  /** Sentences about what is worse; '' when nothing is. */
  readonly harm: string;
}

/** The bar names this many losses. The override lists them all. */
const MAX_LOSSES = 3;

function summarizeLosses(losses: readonly Loss[]): string {
  const more = losses.length - MAX_LOSSES;
  return describeLosses(losses.slice(0, MAX_LOSSES)) + (more > 0 ? ` And ${counted(more, 'more problem')}.` : '');
}

/** `harm`: what the reports show. It is all that is known of a trial without a baseline, which an older release has begun. */
export function trialDecision(check: ApplyCheck | undefined, harm: string): TrialDecision {
  const losses = check?.comparison?.losses ?? [];
  if (losses.length > 0) {
    const keeping = losses.every(({ canOverride }) => canOverride) ? 'override' : 'never';
    return { advice: 'roll-back', keeping, losses, harm: summarizeLosses(losses) };
  }
  // The comparison knows which nodes and links the plan removes.
  if (check?.comparison) return { advice: 'keep', keeping: 'plain', losses, harm: '' };
  return { advice: harm !== '' ? 'roll-back' : check === undefined ? 'keep' : 'none', keeping: 'plain', losses, harm };
}

/** The end of a trial that no person has decided, for a message on every page; null where the operation says enough. */
export function trialEndWords(
  {
    applyCheck,
    configVersion,
    quorum,
    reportedBy,
  }: Pick<ClusterView, 'applyCheck' | 'configVersion' | 'quorum' | 'reportedBy'>,
  { brokenFromMs, phase, version }: ConfTrial,
): string | null {
  const isKept = version === 0 ? phase !== 'revert' && phase !== 'stalled' : configVersion === version;
  if (reportedBy === null || isKept || phase === 'prepare') return null;
  if (!quorum.quorate)
    return `${nameVersionFirst(version)} was not confirmed.${configVersion === 0 ? '' : ` The reachable nodes are running version ${configVersion}.`}`;
  if (applyCheck !== undefined) {
    const { comparison } = applyCheck;
    const state =
      comparison === null ? 'has not been verified yet.' : `is incomplete: ${summarizeLosses(comparison.losses)}`;
    return `${nameVersionFirst(version)} was not confirmed, and its rollback ${state}`;
  }
  return phase === 'revert' && brokenFromMs !== null
    ? `${nameVersionFirst(version)} was rolled back after cluster communication was interrupted.`
    : null;
}

const answers = ({ members }: Told, id: number): boolean =>
  members.some(({ nodeId, status }) => nodeId === id && status.responds);

function harmWords(cluster: Told, { linksLost, lost }: Pick<ConfTrial, 'linksLost' | 'lost'>): string {
  const gone = cluster.members.filter(({ nodeId }) => lost.includes(nodeId));
  const apart = gone.filter(({ nodeId }) => answers(cluster, nodeId));
  const silent = gone.filter((one) => !apart.includes(one));
  return [
    ...(apart.length === 0
      ? []
      : [`${nameList(apart)} ${apart.length === 1 ? 'is' : 'are'} running, but no longer in the cluster.`]),
    ...(silent.length === 0 ? [] : [`${nameList(silent)} left the cluster and cannot be reached.`]),
    ...(linksLost.length === 0
      ? []
      : [toSentence(`${linkNames(linksLost)} went down while the change was unconfirmed`)]),
    ...(gone.length > 0 && !cluster.quorum.quorate ? ['The cluster has no quorum.'] : []),
  ].join(' ');
}

function stalledWords({ members }: Told): string {
  const running = [...new Set(members.flatMap(({ runningVersion }) => runningVersion ?? []))];
  const runs =
    running.length === 1 && running[0] !== 0 ? `The reachable nodes are running version ${running.join()}. ` : '';
  return `${runs}The rollback will be completed when the cluster regains quorum`;
}

/** The result of `check` and `watch` for one cluster. All of its words and states come from the presenter. Pure. */
import { findingKey, remedyText, withEffects } from '../../agent/core/health/finding.ts';
import { describeAlarm } from '../../agent/core/health/presenter/alarm.ts';
import { listCheckRows } from '../../agent/core/health/presenter/check-rows.ts';
import { PARTLY_VERIFIED, verdictTone } from '../../agent/core/health/presenter/label.ts';
import { listProblems, type Problem } from '../../agent/core/health/presenter/problems.ts';
import type { ClusterView } from '../host/api.ts';
import type { State } from './output.ts';
import type { Subject } from './session.ts';

const STATES = { good: 'ok', warn: 'warning', bad: 'critical', quiet: 'unknown' } as const;
const SEVERITIES = { bad: 'error', warn: 'warning', quiet: 'info' } as const;

/** As Icinga ranks them. */
const WORST_FIRST: readonly State[] = ['critical', 'unknown', 'warning', 'ok'];

export const worstState = (states: readonly State[]): State =>
  WORST_FIRST.find((state) => states.includes(state)) ?? 'unknown';

/** A cluster that is shut down on purpose has a calm status, but monitoring must not read it as running. */
const isResponding = ({ facts, health, isShutDown }: ClusterView): boolean =>
  isShutDown ? facts.reporter.isLive : health.level !== 'unreachable';

function rate(cluster: ClusterView, isComplete: boolean): State {
  const { causes } = cluster.health;
  if (!isResponding(cluster) || (cluster.isShutDown && !cluster.quorum.quorate)) return 'unknown';
  const state = STATES[verdictTone(cluster.health)];
  const faults = causes.flatMap(withEffects).filter(({ severity }) => severity !== 'info');
  if (faults.length > 0 && faults.every(({ impact }) => impact === 'unknown')) return 'unknown';
  // A node that was not read may have any fault, so a warning would promise too much.
  return isComplete ? state : worstState([state, 'unknown']);
}

const toFinding = ({ cause, checks, effects, finding, nodes, quotes, tone }: Problem) => ({
  id: finding.id,
  key: findingKey(finding),
  severity: SEVERITIES[tone],
  checks,
  nodes,
  cause,
  quotes,
  effects,
  action: finding.remedy && remedyText(finding.remedy),
  steps: finding.remedy?.steps ?? [],
});

/** The files may show no quorum at all, or only a part of the nodes without it. */
const lacksQuorumState = ({ facts, health }: ClusterView): boolean =>
  facts.isPartial === true &&
  (facts.lacksQuorumState === true || health.causes.flatMap(withEffects).some(({ id }) => id === 'state-unknown'));

/** Programs read these fields from `--json`, and from the notifications of `watch`. */
export function buildReport({ cluster, gaps, isComplete, targets }: Subject) {
  if (cluster === null) {
    const lost = { cluster: null, targets, state: 'unknown' as State, isReachable: false, label: 'Unknown' };
    return {
      ...lost,
      summary: gaps.join(' '),
      quorate: null,
      nodes: [],
      checks: [],
      findings: [],
      operation: null,
      gaps,
    };
  }
  const { health, members, name, quorum } = cluster;
  const problems = listProblems(cluster);
  const state = rate(cluster, isComplete);
  const { operation } = cluster.facts;
  const isReachable = isResponding(cluster);
  const rows = listCheckRows(cluster, problems, null);
  // The alarm of a sound cluster says that all is well, which must not be the reason for "unknown".
  const isDoubted = state === 'unknown' && health.isSound && operation?.expects === undefined;
  const doubts = rows.flatMap((row) => (row.state === 'unknown' ? `${row.title}: ${row.summary ?? 'Unknown.'}` : []));
  return {
    cluster: name,
    targets,
    state,
    isReachable,
    label: isDoubted ? PARTLY_VERIFIED : health.label,
    summary: (isDoubted && (isComplete || gaps.length === 0 ? doubts : gaps).join(' ')) || describeAlarm(health.alarm),
    quorate: isReachable && !lacksQuorumState(cluster) ? quorum.quorate : null,
    nodes: isReachable
      ? members.map((node) => ({
          name: node.name,
          isOnline: node.state !== 'absent' && node.status.state !== 'unknown',
          state: node.status.state,
        }))
      : [],
    checks: rows.map(({ id, state: result, summary, title }) => ({
      id,
      title,
      state: result === 'passed' && !isComplete ? ('unknown' as const) : result,
      summary,
    })),
    findings: problems.map(toFinding),
    operation: operation ? { kind: operation.kind, title: operation.title, author: operation.author } : null,
    gaps,
  };
}

export type Report = ReturnType<typeof buildReport>;

export const nameOf = ({ cluster, targets }: Pick<Report, 'cluster' | 'targets'>): string => cluster ?? targets.join();

/** `prod: pve3 is offline.` */
export const summarize = (report: Report): string => `${nameOf(report)}: ${report.summary}`;

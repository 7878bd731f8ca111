/** Writes the result of `check` for a person or a monitoring plugin, and for Prometheus. Pure. */
import type { Finding } from '../../agent/core/health/finding.ts';
import { formatChecks, formatProblems } from '../../agent/core/health/presenter/plain-text.ts';
import { formatRemedy, type Instruction } from '../../agent/core/health/presenter/remedy-lines.ts';
import { gauge, metricsText, type Labels, type Sample } from '../../agent/core/metrics-text.ts';
import { visibleLine } from '../../agent/core/visible-text.ts';
import { EXIT, type State } from './output.ts';
import { buildReport, nameOf, summarize, worstState, type Report } from './report.ts';
import type { Subject } from './session.ts';

/** Nagios takes all text after a bar for performance data. */
const withoutBars = (text: string): string => text.replaceAll('|', '\u00a6');

const formatFirstLine = (state: State, text: string): string =>
  `${state.toUpperCase()} - ${withoutBars(visibleLine(text))}`;

function formatPerformance(reports: readonly Report[], isPartial: boolean): string {
  const nodes = reports.flatMap((report) => report.nodes);
  const findings = reports.flatMap((report) => report.findings);
  const count = (wanted: string): number => findings.filter(({ severity }) => severity === wanted).length;
  if (!reports.every(({ isReachable }) => isReachable)) return '';
  const online = nodes.filter(({ isOnline }) => isOnline).length;
  // A report or a paste may lack any number of nodes.
  const ofNodes = isPartial ? '' : ` nodes_online=${online};;;0;${nodes.length}`;
  return ` |${ofNodes} errors=${count('error')};;;0 warnings=${count('warning')};;;0`;
}

/** The instructions for a problem of the cluster of these targets that only the command line has. */
export type MoreAdvice = (findings: readonly Finding[], targets: readonly string[]) => Instruction[];

/** `isBrief` leaves out the findings. The commands of their fixes may have pipes, which no plugin may print. */
export function formatText(subjects: readonly Subject[], isBrief: boolean, adviseMore: MoreAdvice = () => []): string {
  const all = subjects.map((subject) => ({ ...subject, report: buildReport(subject) }));
  const reports = all.map(({ report }) => report);
  const state = worstState(reports.map((report) => report.state));
  const worstFirst = reports.toSorted((a, b) => Number(b.state === state) - Number(a.state === state));
  const details = all.flatMap(({ cluster, isComplete, report, targets }) => {
    if (cluster === null) return [];
    const title = all.length > 1 ? [`${report.state.toUpperCase()} - ${nameOf(report)}`] : [];
    // Other advice is left out, but an ordinary update of the packages turns this one into an outage.
    const upgrade = isBrief ? [] : cluster.health.causes.filter(({ fault }) => fault === 'corosync-not-ready');
    // The first line may have the gaps already.
    const gaps = report.summary === report.gaps.join(' ') ? [] : report.gaps;
    const notes = [
      ...upgrade.flatMap(({ message, remedy }) => [`Note: ${message}`, ...formatRemedy(remedy, 'Action: ')]),
      ...gaps.map((gap) => `Note: ${gap}`),
    ];
    const problems = isBrief ? [] : formatProblems(cluster, (findings) => adviseMore(findings, targets));
    const blocks = [[...title, ...formatChecks(cluster, isComplete)], ...problems, notes];
    return blocks.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join('\n')}\n`));
  });
  const first =
    formatFirstLine(state, worstFirst.map(summarize).join(' ')) +
    formatPerformance(
      reports,
      subjects.some(({ cluster }) => cluster?.facts.isPartial),
    );
  return `${first}\n${isBrief ? withoutBars(details.join('\n')) : details.join('\n')}`;
}

const CHECK_CODES = {
  passed: EXIT.ok,
  off: EXIT.ok,
  warning: EXIT.warning,
  error: EXIT.critical,
  unknown: EXIT.unknown,
};
const CODES = '0 OK, 1 warning, 2 critical, 3 unknown';

export function formatMetrics(reports: readonly Report[], nowMs: number): string {
  // A cluster that cannot be read has no name, so only the first target identifies it.
  const sample = (values: (report: Report) => readonly Sample[]): Sample[] =>
    reports.flatMap((report) => {
      const own: Labels = { target: report.targets[0] ?? '', cluster: report.cluster ?? '' };
      return values(report).map(([labels, value]): Sample => [{ ...own, ...labels }, value]);
    });
  const countFindings = ({ findings }: Report): Sample[] =>
    [...Map.groupBy(findings, ({ id, severity }) => `${id} ${severity}`).values()].flatMap((same) =>
      same.slice(0, 1).map(({ id, severity }): Sample => [{ id, severity }, same.length]),
    );
  return metricsText([
    gauge(
      'ringmaster_check_status',
      `The status of the cluster: ${CODES}.`,
      sample(({ state }) => [[{}, EXIT[state]]]),
    ),
    gauge(
      'ringmaster_check_result',
      `The result of each of the six checks: ${CODES}.`,
      sample(({ checks }) => checks.map(({ id, state }) => [{ check: id }, CHECK_CODES[state]])),
    ),
    gauge(
      'ringmaster_check_quorate',
      'Whether the cluster has quorum.',
      sample(({ quorate }) => (quorate === null ? [] : [[{}, quorate]])),
    ),
    gauge(
      'ringmaster_check_node_online',
      'Whether the node is a member of the cluster.',
      sample(({ nodes }) => nodes.map(({ isOnline, name }) => [{ node: name }, isOnline])),
    ),
    gauge('ringmaster_check_findings', 'The number of findings.', sample(countFindings)),
    gauge('ringmaster_check_timestamp_seconds', 'The time at which the check ended.', Math.floor(nowMs / 1000)),
  ]);
}

/** Reads the reports of the jobs of a cluster shutdown (node-scripts/shutdown.sh), and finds its end. Pure. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { withValues } from '../../../../agent/core/shell-word.ts';
import { listFailures } from '../adopted/membership/node-job.ts';
import type { ShutdownRecord } from './records.ts';

export interface JobReport {
  /** The first word of the job's state or outcome, or else `not-started` or `halted`. */
  readonly phase: string;
  /** The kind of thing that the job waits for, and their names. */
  readonly waitsFor: string | null;
  readonly names: readonly string[];
  /** The whole log once the job has ended, and before that its last line. */
  readonly lines: readonly string[];
}

/** By the name of the node. One that does not respond has none. */
export type JobReports = ReadonlyMap<string, JobReport>;

export interface Sightings {
  readonly reports: JobReports;
  /** The nodes that were offline at the shutdown and respond now, by whether their cluster engine runs. */
  readonly absent: ReadonlyMap<string, 'idle' | 'running'>;
  /** The nodes without a report that are still on: they refuse connections, or have only just fallen silent. */
  readonly lingering: readonly string[];
}

const REPORT_SCRIPT = readScript('report.sh', import.meta.url);

/** After a boot, the state is that of the shutdown until the job runs again. */
export const formatReportScript = (directory: string): string => withValues(REPORT_SCRIPT, { directory });

export function readReport(printed: string): JobReport {
  const [first = '', ...lines] = printed.trimEnd().split('\n');
  const [phase = '', waitsFor = null, ...names] = first.split(' ');
  return { phase, waitsFor, names, lines };
}

const ENDS = ['done', 'undone', 'not-started'];
/** The app starts all jobs within this time. */
const BEGIN_MS = 60_000;

/** Undefined until every node that responds has ended its job. A node that is late finishes by itself. */
export function findEnd({ nodes, sinceMs }: ShutdownRecord, reports: JobReports, nowMs: number): ShutdownRecord['end'] {
  const phases = [...reports.values()].map(({ phase }) => phase);
  if (phases.some((phase) => !ENDS.includes(phase))) return undefined;
  if (phases.every((phase) => phase === 'not-started'))
    return phases.length === nodes.length && nowMs - sinceMs > BEGIN_MS
      ? { phase: 'undone', failures: ['The job has not started on any node.'] }
      : undefined;
  const phase = phases.includes('done') ? 'started' : 'undone';
  const outcomes = nodes.map(({ name }) => {
    const lines = reports.get(name)?.lines;
    if (lines === undefined)
      return { failures: [`${name} has not reported. If it is off, it starts its remaining guests when it rejoins.`] };
    const describe = (some: readonly string[]): string[] =>
      listFailures(some).map((failure) => `${name}: ${fullSentence(failure)}`);
    // A failure before the power-off does not affect the start, so it is only a note.
    const boot = phase === 'started' ? Math.max(0, lines.indexOf('Booted')) : 0;
    const notes = lines.flatMap((line) => /^Note: (.*)/.exec(line)?.[1] ?? []);
    return { failures: describe(lines.slice(boot)), notes: [...notes, ...describe(lines.slice(0, boot))] };
  });
  return {
    phase,
    failures: outcomes.flatMap(({ failures }) => failures),
    notes: outcomes.flatMap(({ notes = [] }) => notes),
  };
}

export const listAwaited = (reports: Iterable<JobReport>, kind: string): string[] => [
  ...new Set([...reports].flatMap(({ names, waitsFor }) => (waitsFor === kind ? names : []))),
];

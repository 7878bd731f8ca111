/** The last lines of a test run: the slowest files, what did not run, and what failed and why. Pure. */
import { LEFT_OUT } from './environment.ts';
import type { TestResult } from './reporter.ts';
import type { JobResult } from './schedule.ts';

export interface Run {
  readonly results: readonly JobResult[];
  /** The first results of files that passed in their second try. */
  readonly unsteady: readonly JobResult[];
  readonly seconds: number;
  /** How many test files belong to another command, or were not named. */
  readonly otherFiles: number;
}

const DEAREST = 10;

export const isLeftOut = ({ reason }: TestResult): boolean => reason.startsWith(LEFT_OUT);

export function summaryOf({ results, unsteady, seconds, otherFiles }: Run): string {
  const failed = testsOf(results, 'failed');
  const notRun = testsOf(results, 'skipped');
  const skipped = notRun.filter((test) => !isLeftOut(test));
  const leftOut = notRun.filter(isLeftOut);
  const dearest = results.toSorted((a, b) => b.seconds - a.seconds).slice(0, DEAREST);
  const counts = [
    `${testsOf(results, 'passed').length} passed`,
    `${failed.length} failed`,
    `${skipped.length} skipped`,
    `${leftOut.length} left out`,
  ];
  return [
    section(
      'The slowest',
      dearest.map(({ name, seconds: took }) => `${took.toFixed(1).padStart(7)} s  ${name}`),
    ),
    section('Skipped, because this machine cannot run them', skipped.map(withReason)),
    ...[...Map.groupBy(leftOut, ({ reason }) => reason.slice(LEFT_OUT.length))].map(([reason, tests]) =>
      section(
        `Left out, because ${reason}`,
        tests.map(({ name }) => `  ${name}`),
      ),
    ),
    // Failures come last, because a CI page may show only the end of the output.
    section('Failed at first, and passed in the second try', testsOf(unsteady, 'failed').map(withReason)),
    section('Failed', failed.map(withReason)),
    otherFiles === 0 ? '' : `\nThis command does not run ${otherFiles} other test files: see test/README.md.`,
    `\n${counts.join(', ')} in ${(seconds / 60).toFixed(1)} min`,
  ].join('');
}

const testsOf = (results: readonly JobResult[], wanted: TestResult['outcome']): TestResult[] =>
  results.flatMap(({ name, tests }) =>
    tests.filter(({ outcome }) => outcome === wanted).map((test) => ({ ...test, name: `${name}: ${test.name}` })),
  );

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `\n${title}:\n${lines.join('\n')}\n`;

const withReason = ({ name, reason }: TestResult): string => `  ${name}\n${reason.replace(/^(?=.)/gm, '      ')}`;

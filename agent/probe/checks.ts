/** A short network test as a check before a change. Pure; the desktop uses it too. */
import type { Check } from '../procedure.ts';
import type { ProbeResult } from './result.ts';
import type { Problem } from '../health/network/rules.ts';

/** With these a cluster would not form. Everything else is a warning, because a second proves little. */
const STOPS: ReadonlySet<string> = new Set(['no-packets', 'engine-port', 'clock']);

const title = 'The network between the hosts';

/** Most tests before one change. */
const MOST_TESTS = 3;

interface Tested {
  readonly result: ProbeResult;
  readonly problems: readonly Problem[];
}

const wayOf = ({ rule, link, cells, hosts }: Problem): string =>
  [rule, link, ...cells.map(({ from, to }) => `${from}>${to}`), ...hosts].join(' ');

/**
 * Tests again when something was found that would stop the change, or when nothing could be measured. A second test costs less
 * than the search for a fault that is none, so only what is found twice in a row stops a change.
 */
export async function testedBeforeChange(test: () => Promise<Tested>): Promise<Tested> {
  let before: ReadonlySet<string> = new Set();
  for (let count = 1; ; count += 1) {
    const { problems, result } = await test();
    const isConfirmed = (problem: Problem): boolean => !stops(problem) || before.has(wayOf(problem));
    const isClear = problems.every((problem) => isConfirmed(problem) && problem.rule !== 'unmeasured');
    if (isClear || count === MOST_TESTS) return { result, problems: problems.filter(isConfirmed) };
    before = new Set(problems.filter(stops).map(wayOf));
  }
}

const stops = ({ rule, severity }: Problem): boolean => severity === 'bad' && STOPS.has(rule);

/** The test could not begin. */
export const notTested = ({ message }: Error): Check => ({
  id: 'network',
  title,
  state: 'warn',
  detail: `It could not be tested: ${message}`,
});

/** One check for each problem, or one that has passed. */
export function networkChecks({ cells }: ProbeResult, problems: readonly Problem[]): Check[] {
  if (problems.length > 0) {
    return problems.map((problem) => ({
      id: `network-${problem.rule}${problem.link ?? ''}`,
      title,
      state: stops(problem) ? 'fail' : 'warn',
      detail: `${problem.sentence} ${problem.remedy}`,
    }));
  }
  const slowest = Math.max(0, ...cells.map(({ latency }) => latency?.median ?? 0));
  const detail = `every packet arrived, and a round trip takes ${(slowest / 1000).toFixed(1)} ms`;
  return [{ id: 'network', title, state: 'pass', detail }];
}

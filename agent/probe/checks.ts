/** A short network test as a check before a change. Pure; the desktop uses it too. */
import { findingText } from '../health/finding.ts';
import type { ProbeResult } from '../health/network/facts.ts';
import type { NetworkFinding } from '../health/network/rules.ts';
import type { Check } from '../procedure.ts';

/** With these a cluster would not form. Everything else is a warning, because a second proves little. */
const STOPS: ReadonlySet<string> = new Set(['no-packets', 'engine-port', 'clock']);

const title = 'The network between the hosts';

/** Most tests before one change. */
const MAX_TESTS = 3;

interface Tested {
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
}

const wayOf = ({ id, link, cells, hosts }: NetworkFinding): string =>
  [id, link, ...cells.map(({ from, to }) => `${from}>${to}`), ...hosts].join(' ');

/**
 * Tests again when something was found that would stop the change, or when nothing could be measured. A second test costs less
 * than the search for a fault that is none, so only what is found twice in a row stops a change.
 */
export async function testedBeforeChange(test: () => Promise<Tested>): Promise<Tested> {
  let before: ReadonlySet<string> = new Set();
  for (let count = 1; ; count += 1) {
    const { findings, result } = await test();
    const isConfirmed = (found: NetworkFinding): boolean => !stops(found) || before.has(wayOf(found));
    const isClear = findings.every((found) => isConfirmed(found) && found.id !== 'unmeasured');
    if (isClear || count === MAX_TESTS) return { result, findings: findings.filter(isConfirmed) };
    before = new Set(findings.filter(stops).map(wayOf));
  }
}

const stops = ({ id, severity }: NetworkFinding): boolean => severity === 'error' && STOPS.has(id);

/** The test could not begin. */
export const notTested = ({ message }: Error): Check => ({
  id: 'network',
  title,
  state: 'warn',
  detail: `It could not be tested: ${message}`,
});

/** One check for each finding, or one that has passed. */
export function networkChecks({ cells }: ProbeResult, findings: readonly NetworkFinding[]): Check[] {
  if (findings.length > 0) {
    return findings.map((found) => ({
      id: `network-${found.id}${found.link ?? ''}`,
      title,
      state: stops(found) ? 'fail' : 'warn',
      detail: findingText(found),
    }));
  }
  const slowest = Math.max(0, ...cells.map(({ latency }) => latency?.median ?? 0));
  const detail = `every packet arrived, and a round trip takes ${(slowest / 1000).toFixed(1)} ms`;
  return [{ id: 'network', title, state: 'pass', detail }];
}

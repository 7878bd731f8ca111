/** A short network test as a check before a change. Pure; the desktop uses it too. */
import { findingText } from '../health/finding.ts';
import type { ProbeResult } from '../health/network/facts.ts';
import type { NetworkFinding } from '../health/network/rules.ts';
import type { Check } from '../procedure.ts';

/** With these a cluster would not form. Everything else is a warning, because a second proves little. */
const STOPS: ReadonlySet<string> = new Set(['no-packets', 'engine-port', 'clock', 'unresolved']);

const title = 'The network between the hosts';

/** Most tests before one change. */
const MAX_TESTS = 3;

interface Tested {
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
}

/**
 * Runs the network test up to MAX_TESTS times. A fault stops the change only when two tests find it, because a false alarm costs the
 * administrator more time than a second test. A later test clears a fault only if it has measured the faulty path. A fault that no
 * later test could confirm or clear becomes a warning.
 */
export async function testedBeforeChange(test: () => Promise<Tested>, inRing: readonly number[] = []): Promise<Tested> {
  let suspected: readonly NetworkFinding[] = [];
  for (let count = 1; ; count += 1) {
    const { findings, result } = await test();
    const isConfirmed = (found: NetworkFinding): boolean => suspected.some((one) => isSameFault(one, found));
    const certain = findings.filter((found) => !stops(found) || isConfirmed(found));
    suspected = [
      ...suspected.filter((one) => !hasMeasured(result, one) && !findings.some((found) => isSameFault(one, found))),
      ...findings.filter((found) => !certain.includes(found)),
    ];
    // A running member that missed the first test was probably busy, so it gets a second one. It gets no third, because a
    // firewall that blocks the test's ports would delay every join.
    const missesMember = count === 1 && result.absent.some((host) => inRing.includes(host));
    const isClear = suspected.length === 0 && !missesMember && findings.every(({ id }) => id !== 'unmeasured');
    if (isClear || certain.some(stops) || count === MAX_TESTS)
      return { result, findings: [...certain, ...suspected.map(asWarning)] };
  }
}

type Way = NetworkFinding['cells'][number];
const isSameWay = (a: Way, b: Way): boolean => a.from === b.from && a.to === b.to && a.link === b.link;

/**
 * Two findings are the same fault when they have the same rule and share a path or a host. They need not list the same paths,
 * because a finding lists only those to the hosts that took part in its test.
 */
const isSameFault = (a: NetworkFinding, b: NetworkFinding): boolean =>
  a.id === b.id &&
  (a.cells.some((way) => b.cells.some((other) => isSameWay(way, other))) ||
    a.hosts.some((host) => b.hosts.includes(host)));

/** Tells whether this result has a measurement for each path and each clock that the fault names. */
const hasMeasured = ({ cells, clocks }: ProbeResult, fault: NetworkFinding): boolean =>
  fault.hosts.every((host) => clocks.some((clock) => clock.host === host)) &&
  fault.cells.every((way) =>
    cells.some((cell) => isSameWay(cell, way) && cell.loss !== null && cell.worth.kind !== 'unfinished'),
  );

const asWarning = (fault: NetworkFinding): NetworkFinding => ({
  ...fault,
  severity: 'warning',
  message: `${fault.message} This problem was found in one test but could not be confirmed by a second.`,
});

const stops = ({ id, severity }: NetworkFinding): boolean => severity === 'error' && STOPS.has(id);

/** The test could not begin. */
export const notTested = ({ message }: Error): Check => ({
  id: 'network',
  title,
  state: 'warn',
  detail: `This could not be tested: ${message}`,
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
  const time = slowest < 100 ? 'less than 0.1' : (slowest / 1000).toFixed(1);
  const detail = `every packet arrived, and a round trip takes ${time} ms`;
  return [{ id: 'network', title, state: 'pass', detail }];
}

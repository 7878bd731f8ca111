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

/**
 * Tests again when something was found that would stop the change, or when something could not be measured. A second test costs
 * less than the search for a fault that is none, so only a fault that two tests find stops a change. A test that does not measure
 * the faulty way neither confirms nor refutes the fault. A fault that stays undecided becomes a warning.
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
    // A member of the ring was probably busy. If it misses the second test too, its firewall may block the test's ports.
    const missesMember = count === 1 && result.absent.some((host) => inRing.includes(host));
    const isClear = suspected.length === 0 && !missesMember && findings.every(({ id }) => id !== 'unmeasured');
    if (isClear || certain.some(stops) || count === MAX_TESTS)
      return { result, findings: [...certain, ...suspected.map(asWarning)] };
  }
}

type Way = NetworkFinding['cells'][number];
const isSameWay = (a: Way, b: Way): boolean => a.from === b.from && a.to === b.to && a.link === b.link;

/** One shared way or host is enough, because a host that misses a test changes how the ways are grouped into findings. */
const isSameFault = (a: NetworkFinding, b: NetworkFinding): boolean =>
  a.id === b.id &&
  (a.cells.some((way) => b.cells.some((other) => isSameWay(way, other))) ||
    a.hosts.some((host) => b.hosts.includes(host)));

/** Tells whether a test has measured every way and every clock that a fault concerns. */
const hasMeasured = ({ cells, clocks }: ProbeResult, fault: NetworkFinding): boolean =>
  fault.hosts.every((host) => clocks.some((clock) => clock.host === host)) &&
  fault.cells.every((way) =>
    cells.some((cell) => isSameWay(cell, way) && cell.loss !== null && cell.worth.kind !== 'unfinished'),
  );

const asWarning = (fault: NetworkFinding): NetworkFinding => ({
  ...fault,
  severity: 'warning',
  message: `${fault.message} One test found this, and no second test could check it.`,
});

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

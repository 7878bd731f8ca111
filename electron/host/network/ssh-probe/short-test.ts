/** The short network test before a change of a cluster without the agent. */
import type { NetworkFinding } from '../../../../agent/core/health/network/rules.ts';
import { findBlockedPaths, type PathKey } from '../../../../agent/core/probe/changed-paths.ts';
import { networkChecks, notTested, testedBeforeChange } from '../../../../agent/core/probe/checks.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { Check } from '../../api.ts';
import { measureOverSsh, type SshTest } from './measure-over-ssh.ts';

/** One second of packets. */
const COURSE = { packets: 200, intervalMs: 5, soakS: 0 };

/** Corosync does not depend on the clocks, and neither pvecm nor pcs refuses a host for them. */
const allowClockOffset = (found: NetworkFinding): NetworkFinding =>
  found.id === 'clock' ? { ...found, severity: 'warning' } : found;

interface TestedLinks {
  readonly checks: Check[];
  readonly isBlocked: (path: PathKey) => boolean;
}

/** Never rejects: a test that cannot run is a warning. A fault fails its check only when a second test confirms it. */
export async function testLinksOverSsh(test: SshTest): Promise<TestedLinks> {
  let checks: Check[];
  let isBlocked: TestedLinks['isBlocked'] = () => false;
  try {
    const { result, findings } = await testedBeforeChange(async () => {
      test.signal?.throwIfAborted();
      const measured = await measureOverSsh(test, COURSE);
      if (measured.result.cells.length === 0) throw new Error('the hosts have no link in common.');
      return { ...measured, findings: measured.findings.map(allowClockOffset) };
    });
    checks = networkChecks(result, findings);
    isBlocked = findBlockedPaths(result, findings);
  } catch (error) {
    checks = [notTested(new Error(messageOf(error)))];
  }
  return { checks: checks.map((check, index) => ({ ...check, id: `links-${index + 1}` })), isBlocked };
}

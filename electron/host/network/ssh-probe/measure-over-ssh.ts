/** Runs a network test on hosts without the agent. Nothing is written on them, and the probes end with their SSH channel. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { familyOf } from '../../../../agent/core/conf/address.ts';
import { worstFirst } from '../../../../agent/core/health/finding.ts';
import type { ProbeResult } from '../../../../agent/core/health/network/facts.ts';
import type { NetworkFinding } from '../../../../agent/core/health/network/rules.ts';
import { within } from '../../../../agent/os/wait.ts';
import { lastsMs, msOf } from '../../../../agent/core/probe/plan.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import { checkNames, evaluateTest } from './evaluate.ts';
import { formatFactsScript, parseHostFacts, type HostFacts } from './host-facts.ts';
import { getIpVersion, listFlows, planPaths, type PathPlan, type TestHost, type TestScope } from './paths.ts';
import { ProbeSession } from './probe-session.ts';
import { formatCommand, formatJob, getTimeLimitS, type Course } from './protocol.ts';

export interface SshHost extends TestHost {
  /** Null when it cannot take part. */
  readonly ssh: SshConnection | null;
  /** The reason for that; by default, it is not connected. */
  readonly whyNot?: string | null;
}

export interface SshTest extends TestScope {
  readonly hosts: readonly SshHost[];
  readonly signal?: AbortSignal | undefined;
}

export interface SshMeasured {
  readonly plan: PathPlan;
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
}

const STEP_TIMEOUT_MS = 20_000;
/** The time for the last packets to arrive. */
const IN_FLIGHT_MS = 300;
const PROGRESS_MS = 1_000;

async function collectFacts(
  hosts: readonly SshHost[],
): Promise<{ facts: Map<number, HostFacts>; absent: Map<number, string> }> {
  const words = hosts.flatMap(({ addresses }) => addresses.map(({ address }) => address));
  const script = formatFactsScript([...new Set(words.filter((word) => familyOf(word) === null))]);
  const facts = new Map<number, HostFacts>();
  const absent = new Map<number, string>();
  await Promise.all(
    hosts.map(async ({ id, ssh, whyNot, addresses }) => {
      try {
        if (ssh === null) absent.set(id, `${whyNot ?? 'it is not connected'}.`);
        else if (addresses.length === 0) absent.set(id, 'it has no address on the networks of the other hosts.');
        else
          facts.set(
            id,
            parseHostFacts((await within(ssh.exec(script), STEP_TIMEOUT_MS, 'it is not responding.')).stdout),
          );
      } catch (error) {
        absent.set(id, messageOf(error));
      }
    }),
  );
  return { facts, absent };
}

function startProbes(
  hosts: readonly SshHost[],
  facts: ReadonlyMap<number, HostFacts>,
  { paths, course }: PathPlan,
): Map<number, ProbeSession> {
  const token = randomBytes(8).toString('hex');
  const sessions = new Map<number, ProbeSession>();
  for (const { id, ssh } of hosts) {
    const interpreter = facts.get(id)?.interpreter ?? null;
    const outbound = paths.filter(({ from }) => from === id).flatMap(listFlows);
    const inbound = paths.filter(({ to }) => to === id).flatMap(listFlows);
    if (ssh === null || interpreter === null || outbound.length + inbound.length === 0) continue;
    const job = formatJob(
      inbound.map(({ target }) => target),
      outbound,
    );
    const testPort = inbound.find(({ bytes }) => bytes > 0)?.port ?? 0;
    const packets = inbound.reduce((sum, { count }) => sum + count, 0);
    sessions.set(id, new ProbeSession(ssh, formatCommand(interpreter, token, testPort, course), job, packets));
  }
  return sessions;
}

/** Every probe listens before the first one sends, and until the last one has finished. So a busy host causes no loss. */
async function runProbes(sessions: readonly ProbeSession[], course: Course, signal?: AbortSignal): Promise<void> {
  const stop = (): void => sessions.forEach((session) => session.stopSending());
  try {
    await Promise.all(sessions.map((session) => session.waitFor('ready', STEP_TIMEOUT_MS)));
    for (const session of sessions) session.startSending();
    if (signal?.aborted === true) stop();
    signal?.addEventListener('abort', stop);
    // The other probes must not reach their own time limit while they wait for one that hangs.
    const timeoutMs = getTimeLimitS(course) * 1000 - STEP_TIMEOUT_MS - 5_000;
    await Promise.all(sessions.map((session) => session.waitFor('done', timeoutMs)));
    await sleep(IN_FLIGHT_MS);
  } finally {
    signal?.removeEventListener('abort', stop);
    for (const session of sessions) session.close();
  }
  await Promise.all(sessions.map((session) => session.waitFor('end', STEP_TIMEOUT_MS)));
}

/** Rejects when fewer than two hosts can take part. A cancelled test resolves to what it has measured. */
export async function measureOverSsh(
  test: SshTest,
  course: Course,
  onProgress?: (measured: SshMeasured, progress: number) => void,
): Promise<SshMeasured> {
  const { hosts, conf, signal } = test;
  const { facts, absent } = await collectFacts(hosts);
  if (facts.size < 2) throw new Error('A network test needs at least two connected hosts that share a network.');
  const plan = planPaths(hosts, facts, test, course);
  const sessions = startProbes(hosts, facts, plan);
  const outputs = new Map([...sessions].map(([id, { output }]) => [id, output]));
  const unresolved = checkNames(hosts, facts, getIpVersion(conf));
  const evaluate = (): SshMeasured => {
    const errors = new Map([...sessions].flatMap(([id, { error }]) => (error === null ? [] : [[id, error] as const])));
    const { result, findings } = evaluateTest(plan, { facts, outputs, absent, errors });
    return { plan, result, findings: worstFirst([...unresolved, ...findings]) };
  };
  const report = (): void => {
    const round = Math.max(0, ...[...outputs.values()].map((output) => output.round));
    onProgress?.(evaluate(), Math.min(1, msOf(plan.course, round) / lastsMs(plan.course)));
  };
  const timer = onProgress === undefined ? undefined : setInterval(report, PROGRESS_MS);
  try {
    await runProbes([...sessions.values()], plan.course, signal);
  } finally {
    clearInterval(timer);
  }
  return evaluate();
}

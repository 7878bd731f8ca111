/** Runs a network test: every agent gets the plan at the same time, and their reports become one result. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ProbeResult } from '../../../agent/core/health/network/facts.ts';
import { resultOf } from '../../../agent/core/probe/result.ts';
import { leastInterval, type ProbePlan } from '../../../agent/core/probe/plan.ts';
import type { HostReport } from '../../../agent/core/probe/report.ts';
import { networkFindings, type NetworkFinding } from '../../../agent/core/health/network/rules.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { AgentClient } from '../agent/client.ts';
import type { Participant } from './participants.ts';

export interface Measured {
  readonly plan: ProbePlan;
  readonly result: ProbeResult;
  readonly findings: readonly NetworkFinding[];
}

interface Measuring {
  readonly participants: readonly Participant[];
  /** Null when the host cannot be asked. */
  readonly clientOf: (participant: Participant) => AgentClient | null;
  readonly course: Pick<ProbePlan, 'packets' | 'intervalMs' | 'soakS' | 'multicast'> & Partial<ProbePlan>;
  /** Identifies the test on the agents. */
  readonly operation: string;
  readonly signal: AbortSignal;
  /** Called twice a second with what is known so far. */
  readonly onReports?: (plan: ProbePlan, reports: readonly HostReport[]) => void;
}

const POLL_MS = 500;
/** All agents are asked at once, so the hosts hear of each other soon, or never. */
const GATHER_MS = 2_000;

/** Rejects with a sentence when fewer than two hosts can take part. A cancelled test resolves to what it has measured. */
export async function measure(measuring: Measuring): Promise<Measured> {
  const { participants, clientOf, course, operation, signal, onReports } = measuring;
  const hosts = participants.map(({ id, name, addresses }) => ({ id, name, addresses }));
  const asked = participants.flatMap((one) => {
    const client = one.whyNot === null && one.addresses.length > 0 ? clientOf(one) : null;
    return client === null ? [] : [{ id: one.id, client }];
  });
  if (asked.length < 2) throw new Error('A network test needs at least two connected hosts with the agent.');
  const plan: ProbePlan = {
    id: randomBytes(8).toString('hex'),
    hosts,
    centre: null,
    gatherMs: GATHER_MS,
    leader: null,
    ...course,
    intervalMs: Math.max(course.intervalMs, leastInterval({ hosts })),
  };
  const key = randomBytes(32).toString('base64');
  const reasons = new Map(
    participants.flatMap(({ id, whyNot, addresses }): [number, string][] => {
      if (whyNot !== null) return [[id, `${whyNot}.`]];
      return addresses.length > 0 ? [] : [[id, 'it has no address on the networks of the other hosts.']];
    }),
  );
  const reports = new Map<number, HostReport>();
  /** A host's own report counts before those that others have heard of it. */
  const take = (from: number, told: readonly HostReport[]): void => {
    for (const report of told) {
      const known = reports.get(report.host);
      if (report.host === from || known === undefined || (report.isFinal && !known.isFinal))
        reports.set(report.host, report);
    }
  };
  const cancel = (): void => {
    for (const { client } of asked) void client.cancel(operation).catch(() => undefined);
  };
  signal.addEventListener('abort', cancel);
  let isRunning = true;
  const watch = async (): Promise<void> => {
    while (isRunning) {
      await sleep(POLL_MS);
      const told = await Promise.all(
        asked.map(async ({ id, client }) => ({ id, told: await client.probeReports(operation).catch(() => []) })),
      );
      if (!isRunning) return;
      for (const one of told) take(one.id, one.told);
      onReports?.(plan, [...reports.values()]);
    }
  };
  if (onReports !== undefined) void watch();
  try {
    await Promise.all(
      asked.map(async ({ id, client }) => {
        try {
          take(id, await client.probeNetwork(operation, { plan, self: id, key }));
        } catch (error) {
          reasons.set(id, messageOf(error));
        }
      }),
    );
  } finally {
    isRunning = false;
    signal.removeEventListener('abort', cancel);
  }
  const result = resultOf(plan, [...reports.values()]);
  return { plan, result, findings: networkFindings(plan, result, reasons) };
}

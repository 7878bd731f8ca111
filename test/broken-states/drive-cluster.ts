/** Breaks a cluster, reads it with its own tools, and restores it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until, withinOr } from '../../agent/os/wait.ts';
import { NODES } from './cluster.ts';
import type { Step } from './fault.ts';
import { findDeviations, hasHeldStill } from './oracle.ts';
import { HAS_INTACT_FILES, restoreNode } from './restore.ts';
import type { BrokenState } from './states.ts';
import type { Target } from './target.ts';
import { parseReadings, READ_TOOLS, type NodeReading } from './tool-output.ts';

/** The token and consensus timeouts of cluster.ts, and a margin. */
const MEMBERSHIP_MS = 3500;
const STEP_MS = 90_000;
const TIMED_OUT = { code: 124, stderr: 'timed out' };
const SETTLE_MS = 20_000;
const RESUME_MS = 30_000;
const REUSE_MS = 15_000;
const RESET_MS = 75_000;

export type Log = (line: string) => void;

export interface Reading {
  readonly outputs: Readonly<Record<string, string>>;
  readonly nodes: readonly NodeReading[];
}

export async function readTools({ nodes, type }: Pick<Target, 'nodes' | 'type'>): Promise<Reading> {
  const read = nodes.map(async (node) => [node.name, (await node.attemptOnConsole(READ_TOOLS[type])).stdout] as const);
  const outputs = Object.fromEntries(await Promise.all(read));
  return { outputs, nodes: parseReadings(outputs) };
}

/** Resolves to the second of two equal readings, or to the last one of a cluster that keeps changing. */
export async function waitUntilStill(target: Pick<Target, 'nodes' | 'type'>): Promise<Reading> {
  let last = await readTools(target);
  const isStill = async (): Promise<boolean> => {
    const previous = last;
    await sleep(1000);
    last = await readTools(target);
    return hasHeldStill(target.type, previous.nodes, last.nodes);
  };
  await until(isStill, SETTLE_MS);
  return last;
}

export async function runStep({ lab }: Pick<Target, 'lab'>, { nodes, script }: Step, log: Log): Promise<void> {
  const hosts = lab.hosts.filter((host) => nodes.some((name) => name === host.name));
  await Promise.all(
    hosts.map(async (host) => {
      // A command that hangs in /etc/pve cannot be killed. It ends with the next reset.
      const { code, stderr } = await withinOr(host.attemptOnConsole(script), STEP_MS, TIMED_OUT);
      if (code !== 0) log(`${host.name}: a step ended with ${code}: ${stderr.trim().slice(0, 200)}`);
    }),
  );
}

export async function runFaults(target: Pick<Target, 'lab'>, { faults }: BrokenState, log: Log): Promise<void> {
  for (const { steps } of faults) for (const step of steps) await runStep(target, step, log);
  if (faults.some(({ changesMembership }) => changesMembership === true)) await sleep(MEMBERSHIP_MS);
}

export async function breakCluster(target: Target, state: BrokenState, log: Log): Promise<void> {
  await target.prepare(state);
  await runFaults(target, state, log);
}

async function waitUntilIntact(target: Target, timeoutMs: number, log: Log): Promise<Reading | null> {
  let reading: Reading | null = null;
  let deviations: string[] = [];
  const isIntact = async (): Promise<boolean> => {
    reading = await readTools(target);
    deviations = findDeviations(target.type, reading.nodes);
    return deviations.length === 0;
  };
  if (await until(isIntact, timeoutMs, 1200)) return reading;
  log(`not intact: ${deviations.join(', ')}`);
  return null;
}

async function restoreNodes({ nodes }: Target): Promise<void> {
  await Promise.all(NODES.flatMap((name, index) => nodes[index]?.attemptOnConsole(restoreNode(name)) ?? []));
}

/** Resolves when the tools find the cluster intact. A busy machine can break the first start with a lost token. */
export async function resetCluster(target: Target, log: Log): Promise<Reading> {
  for (let attempt = 1; attempt <= 2; attempt += 1) {
    await restoreNodes(target);
    await target.reset();
    log('reset');
    const reading = await waitUntilIntact(target, RESET_MS, log);
    if (reading !== null) return reading;
  }
  throw new Error('The test cluster did not start.');
}

/** A repair that has brought back the first files leaves nothing to reset. `cleanUp` runs on the first node. */
export async function reuseCluster(target: Target, cleanUp: string, log: Log): Promise<Reading> {
  const checks = await Promise.all(target.nodes.map((host) => host.attemptOnConsole(HAS_INTACT_FILES)));
  if (checks.some(({ code }) => code !== 0)) return resetCluster(target, log);
  await restoreNodes(target);
  await target.nodes[0]?.attemptOnConsole(cleanUp);
  return (await waitUntilIntact(target, REUSE_MS, log)) ?? resetCluster(target, log);
}

/** Resolves to null if only a reset can make the cluster intact. */
export async function undoInPlace(target: Target, state: BrokenState, log: Log): Promise<Reading | null> {
  if (state.faults.some(({ recovery }) => recovery === 'reset')) return null;
  await restoreNodes(target);
  if (!(await target.resume(state))) return null;
  for (const { undo } of state.faults) if (undo !== undefined) await runStep(target, undo, log);
  log('undone in place');
  return waitUntilIntact(target, RESUME_MS, log);
}

/** Undoes the faults in place where that works. Resolves when the tools find the cluster intact. */
export const restoreCluster = async (target: Target, state: BrokenState, log: Log): Promise<Reading> =>
  (await undoInPlace(target, state, log)) ?? resetCluster(target, log);

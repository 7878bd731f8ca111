/** Plans a repair with the app, and runs its steps or its printed commands. */
import { findingKey, withEffects } from '../../agent/core/health/finding.ts';
import type { RepairRequest } from '../../agent/core/repair/plan-types.ts';
import { until } from '../../agent/os/wait.ts';
import type { ReviewedRepair } from '../../electron/host/api.ts';
import { NODES } from './cluster.ts';
import { runStep, type Log } from './drive-cluster.ts';
import type { FreshApp } from './fresh-app.ts';
import type { BrokenState } from './states.ts';
import type { Target } from './target.ts';

/** `repaired`: by the plans alone. `manual`: with printed commands. `unknown`: it is not healthy. */
export const REPAIR_RESULTS = ['repaired', 'manual', 'unknown', 'harmed'] as const;

export interface RepairReport {
  readonly result: (typeof REPAIR_RESULTS)[number];
  readonly details: readonly string[];
  /** How the cluster status and the first repair plan contradict each other; null if they agree. */
  readonly contradiction: string | null;
}

interface PlannedRepair {
  readonly clusterId: string;
  readonly plan: ReviewedRepair;
  readonly request: RepairRequest;
}

export const MAX_ACTIONS = 8;
/** A plan is refused when the cluster has changed since, so a failed repair is planned again. */
export const MAX_FAILURES = 2;
const OPERATION_MS = 300_000;

export const describePlan = ({ blockers, causes, steps }: ReviewedRepair): string =>
  [...causes.map(({ title }) => title), ...blockers.map((text) => `blocker: ${text}`), `${steps.length} steps`].join(
    ' | ',
  );

export async function planRepair({ app }: FreshApp): Promise<PlannedRepair> {
  const [cluster] = app.snapshot().clusters.toSorted((a, b) => b.members.length - a.members.length);
  if (cluster === undefined) throw new Error('The app shows no cluster.');
  // The app leaves an unmanaged resource alone until the administrator selects that fix, and a reboot would not start it.
  const unmanaged = cluster.findings.flatMap(withEffects).filter(({ fault }) => fault === 'resource-unmanaged');
  const fixes = Object.fromEntries(unmanaged.map((found) => [findingKey(found), true]));
  const request = unmanaged.length > 0 ? { fixes } : {};
  return { clusterId: cluster.id, plan: await app.api.planRepair(cluster.id, request), request };
}

export async function runPlan({ app }: FreshApp, { clusterId, plan, request }: PlannedRepair): Promise<string> {
  const approval = { planId: plan.id, confirmed: plan.confirmations.map(({ id }) => id) };
  const { operation } = await app.api.repair(clusterId, request, approval);
  const find = () => app.snapshot().operations.find(({ id }) => id === operation);
  await until(() => (find()?.state ?? 'running') !== 'running', OPERATION_MS, 250);
  const step = find()?.steps.find(({ state }) => state === 'running');
  return find()?.error ?? (step === undefined ? 'done' : `still at ${step.where}: ${step.title}`);
}

/** No command of the cluster cures a resource's own fault, so the test ends it once the app names that resource. */
export async function fixApplications(target: Pick<Target, 'lab'>, state: BrokenState, plan: ReviewedRepair, log: Log) {
  for (const { application } of state.faults)
    if (application && plan.causes.some(({ title }) => title.includes(application.id)))
      await runStep(target, application.fix, log);
}

/** Returns false when the plan has no command that is new. */
export async function followCommands(
  target: Pick<Target, 'lab'>,
  state: BrokenState,
  plan: ReviewedRepair,
  done: Set<string>,
  log: Log,
) {
  const commands = plan.causes.flatMap((cause) => cause.commands ?? []);
  const signature = JSON.stringify(commands);
  if (commands.length === 0 || done.has(signature)) return false;
  done.add(signature);
  await fixApplications(target, state, plan, log);
  for (const { command, where } of commands) {
    log(`${where}# ${command}`);
    await runStep(target, { nodes: NODES.filter((name) => name === where), script: command }, log);
  }
  return true;
}

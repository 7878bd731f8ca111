/** `ringmaster apply`: puts a corosync.conf on trial, and keeps it only if the checks pass. */
import { messageOf } from '../../agent/core/result.ts';
import { quote } from '../../agent/core/shell-word.ts';
import { withFullStop } from '../../agent/core/typography.ts';
import { until } from '../../agent/os/wait.ts';
import type { ApplyConfRequest, ClusterView, ConfPlan } from '../host/api.ts';
import type { Client } from './back-end.ts';
import { awaitOutcome, catchInterrupts, followOperation } from './follow-operation.ts';
import { refuse } from './outcome.ts';
import { progress } from './output.ts';
import { listChoices, runWithPlan, type Outcome, type PlanOptions } from './plan.ts';

interface Choices {
  readonly yes?: boolean;
  readonly disarmHa?: boolean;
  readonly keepHaArmed?: boolean;
  readonly keepTimers?: boolean;
  readonly allowUnsafeRollback?: boolean;
  readonly allowQuorumLoss?: boolean;
  readonly acceptLoss?: readonly string[];
  /** Seconds. */
  readonly confirmWithin: number;
}

const BY_THEMSELVES =
  'The nodes roll back by themselves unless the change was kept. Verify that with "ringmaster plan".';
/** After its countdown a node needs this long to roll back, also with a restart of the cluster engine. */
const ROLLBACK_MS = 180_000;
/** The reports of the nodes lag behind an operation. */
const REPORT_MS = 10_000;

export const apply = (file: string, options: Choices & PlanOptions): Promise<void> =>
  runWithPlan(file, options, async (session, cluster, plan) => {
    const refusal = await session.whyRefused('apply-conf', cluster);
    const reasons = refusal === null ? listUnconfirmed(plan, options) : [refusal];
    if (reasons.length > 0) return refuse(...reasons);
    const signal = catchInterrupts('Interrupted. Rolling back; press Ctrl+C again to stop waiting.', BY_THEMSELVES);
    return applyPlan({ client: session, clusterId: cluster.id, signal, report: progress }, plan, options);
  });

/** `--yes` makes none of the risky choices. */
export function listUnconfirmed(plan: ConfPlan, choices: Choices): string[] {
  const { ha, quorum, rollback } = listChoices(plan);
  return [
    choices.allowQuorumLoss !== true && quorum,
    !(choices.disarmHa === true && plan.ha?.canDisarm === true) && plan.ha?.refusalWhileArmed,
    choices.disarmHa !== true && choices.keepHaArmed !== true && ha,
    choices.allowUnsafeRollback !== true && rollback,
    choices.yes !== true && 'Add --yes to apply this plan.',
  ].flatMap((sentence) => sentence || []);
}

interface Run {
  readonly client: Client;
  readonly clusterId: string;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

const viewOf = ({ client, clusterId }: Run): ClusterView | undefined =>
  client.snapshot().clusters.find(({ id }) => id === clusterId);

export async function applyPlan(run: Run, plan: ConfPlan, choices: Choices): Promise<Outcome> {
  const { client, clusterId, report, signal } = run;
  const { baseDigest, ha, method, text, timers, version } = plan;
  const request: ApplyConfRequest = {
    text,
    baseDigest,
    method,
    version,
    confirmWithinMs: choices.confirmWithin * 1000,
    disarmHa: choices.disarmHa === true && ha?.canDisarm === true,
    allowQuorumLoss: choices.allowQuorumLoss,
    ...(timers !== undefined && { raiseTimers: choices.keepTimers !== true }),
  };
  let operation: string;
  try {
    if (signal.aborted) throw new Error('The apply was interrupted.');
    ({ operation } = await client.api.applyConf(clusterId, request));
  } catch (error) {
    return refuse(messageOf(error));
  }
  const { error, state } = await followOperation(client, operation, signal, report);
  const said = state === 'done' ? await decideTrial(run, choices) : { isKept: false, words: [error ?? ''] };
  const words = said.words.filter(Boolean).map(withFullStop).join(' ');
  // The nodes have answered a Keep already, so only the record lags behind.
  let ended = await awaitOutcome(client, operation, REPORT_MS);
  if (said.isKept) return { outcome: 'kept', message: said.words.join(' ') };
  if (ended.isOpen) {
    report('Waiting for the nodes to roll back');
    ended = await awaitOutcome(client, operation, request.confirmWithinMs + ROLLBACK_MS);
  }
  // A Keep may have come before the interrupt, and a rollback may be incomplete.
  if (ended.outcome === 'kept') return { outcome: 'kept', message: 'The change had already been kept.' };
  if (ended.outcome === 'rolled-back')
    return { outcome: 'rolled-back', message: `The change was rolled back. ${words}` };
  if (ended.isOpen || ended.outcome === 'unknown')
    return { outcome: 'unknown', message: `${words} ${ended.doubt ?? BY_THEMSELVES}` };
  return refuse(words);
}

/** Clicks *Keep changes*, which verifies the cluster first, and *Roll back now* if that fails or the user interrupts. */
async function decideTrial(run: Run, { acceptLoss = [] }: Choices): Promise<{ isKept: boolean; words: string[] }> {
  const { client, clusterId, report, signal } = run;
  // Keep compares the six checks with those from before the trial, which the view must have by then.
  await until(() => signal.aborted || viewOf(run)?.trial?.phase === 'confirm', REPORT_MS, 50);
  const words: string[] = [];
  if (!signal.aborted) {
    report('Verifying the cluster');
    const keeping = client.api.confirmConf(clusterId, acceptLoss).then(
      (sentence) => ({ isKept: true, words: [sentence] }),
      (error: unknown) => ({ isKept: false, words: [messageOf(error), ...suggestOverride(viewOf(run))] }),
    );
    const interrupted = new Promise<null>((resolve) => signal.addEventListener('abort', () => resolve(null)));
    const kept = await Promise.race([keeping, interrupted]);
    if (kept?.isKept === true) return kept;
    words.push(...(kept?.words ?? []));
  }
  if (signal.aborted) words.push('The apply was interrupted.');
  report('Rolling back');
  return { isKept: false, words: [...words, await client.api.revertConf(clusterId).catch(messageOf)] };
}

function suggestOverride(cluster: ClusterView | undefined): string[] {
  const losses = cluster?.applyCheck?.comparison?.losses ?? [];
  if (losses.length === 0 || !losses.every(({ canOverride }) => canOverride)) return [];
  return [`To accept them, apply with ${losses.map(({ key }) => `--accept-loss ${quote(key)}`).join(' ')}.`];
}

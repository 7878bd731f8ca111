/** The end of a trial on an adopted cluster: the file stays, or every node rolls back. */
import { describeLosses } from '../../../../../agent/core/health/baseline/compare.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import type { Procedure } from '../../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import type { TrialBaseline, TrialMeta } from '../../../../../agent/core/health/observation/trial-state.ts';
import { onAll } from '../on-nodes.ts';
import type { Survey, SurveyedNode } from '../survey.ts';
import { fileState, isRolledBack, type TrialTexts } from './file-state.ts';
import type { TimerSettings } from './timer-settings.ts';
import { TrialOver } from './trial-host.ts';
import { waitForBaseline } from './verify.ts';

export interface RunningTrial {
  readonly meta: TrialMeta;
  readonly nodes: readonly SurveyedNode[];
  readonly settings: ReadonlyMap<number, TimerSettings>;
  readonly baseline: TrialBaseline;
  readonly survey: Survey;
  readonly quorumComesLater: boolean;
}

/** A node may restart its services, besides waiting for two memberships. In milliseconds. */
const RESTART_WAIT_MS = 90_000;

/**
 * The file stays, on every node. Each is asked first whether it can be reached: one that is not told would roll back
 * alone. Rejects with who was not told.
 */
export async function confirmTrial(id: string, nodes: readonly Pick<SurveyedNode, 'host' | 'name'>[]): Promise<void> {
  await onAll(nodes, ({ host }) => host.extend(id, 60, 'confirm'));
  await onAll(nodes, ({ host }) => host.seeRingWhole(id));
  await sendConfirmation(id, nodes);
}

/** Ends the timers, without a further check. Rejects with who was not told. */
export async function sendConfirmation(id: string, nodes: readonly Pick<SurveyedNode, 'host'>[]): Promise<void> {
  const results = await Promise.allSettled(nodes.map(({ host }) => retried(3, () => host.confirm(id))));
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
  if (failed.length > 0) {
    throw new Error(
      `Not every node received the confirmation: ${failed.join('; ')}. Nodes that missed it roll back automatically. Apply the file again once every node is reachable.`,
    );
  }
}

export interface EndingTrial {
  readonly meta: TrialMeta;
  /** The nodes that can be told. */
  readonly nodes: readonly SurveyedNode[];
  readonly survey: Survey;
  readonly texts: TrialTexts;
  /** Null for a trial that an earlier release has begun. */
  readonly baseline: TrialBaseline | null;
}

export interface Rollback {
  /** The report of each node's timer. */
  readonly reports: readonly string[];
  /** Sentences on what the nodes have now, and on all that differs from the baseline. */
  readonly state: string;
  readonly isComplete: boolean;
}

interface RollbackNode {
  readonly name: string;
  readonly host: Pick<SurveyedNode['host'], 'rollBack' | 'sbdStartDelayMs'>;
}

/** Tells all nodes to roll back, and waits for them. Resolves to the report or the error of each node. */
export function rollBackNodes(
  nodes: readonly RollbackNode[],
  meta: Pick<TrialMeta, 'id' | 'method'>,
  texts: Pick<TrialTexts, 'after' | 'before'>,
  reason: string,
): Promise<string[]> {
  const turns = meta.method === 'rolling-restart' ? nodes.length : 1;
  const turnMs = RESTART_WAIT_MS + 2 * evidenceTimeouts(texts.before, texts.after).membershipMs;
  return Promise.all(
    nodes.map(async ({ host, name }) => {
      const delayMs = meta.method === 'reload' ? 0 : await host.sbdStartDelayMs().catch(() => 0);
      return host.rollBack(meta.id, reason, (turnMs + delayMs) * turns).then((words) => `${name}: ${words}`, messageOf);
    }),
  );
}

/** Rolls back the change on all nodes, and then compares the cluster's health with its health before the change. */
export async function rollBackTrial(trial: EndingTrial, reason: string): Promise<Rollback> {
  const { baseline, meta, nodes, survey, texts } = trial;
  const reports = await rollBackNodes(nodes, meta, texts, reason);
  const isHaAffected = meta.disarmed || meta.method !== 'reload';
  const links = survey.nodes.map(({ link }) => link);
  const { losses = [] } =
    baseline === null ? {} : await waitForBaseline(links, baseline, { stage: 'rollback', isHaAffected });
  const seen = await Promise.all(
    nodes.map(async ({ name, link }) => ({ name, facts: await link.inspect().catch(() => null) })),
  );
  await Promise.allSettled(nodes.filter((_, at) => seen[at]?.facts !== null).map(({ host }) => host.release(meta.id)));
  const differences =
    losses.length === 0 ? '' : ` The cluster has not returned to its previous state: ${describeLosses(losses)}`;
  return {
    reports,
    state: `${fileState(seen, texts)}${differences}`,
    isComplete: baseline === null ? isRolledBack(seen, texts) : losses.length === 0,
  };
}

/** Has every node roll back, as a step of the procedure. Resolves to what they have afterwards. */
export async function takeBack(trial: RunningTrial, reason: string, procedure: Procedure): Promise<string> {
  procedure.end();
  const planned = { id: 'back', title: 'Roll back every node', command: null };
  return procedure.rollBack(planned, async (say) => {
    const { reports, state } = await rollBackTrial({ ...trial, texts: trial.baseline }, reason);
    for (const line of reports) say(line);
    return state;
  });
}

async function retried<T>(times: number, work: () => Promise<T>): Promise<T> {
  for (let left = times; ; left -= 1) {
    try {
      return await work();
    } catch (error) {
      if (left <= 1 || error instanceof TrialOver) throw error;
    }
  }
}

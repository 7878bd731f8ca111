/** The end of a trial on an adopted cluster: the file stays, or every node rolls back. */
import type { Procedure } from '../../../../../agent/procedure.ts';
import { messageOf } from '../../../../../agent/result.ts';
import type { Survey, SurveyedNode } from '../survey.ts';
import { type TrialTexts, fileState, isRolledBack } from './file-state.ts';
import type { RollbackTimerSettings } from './rollback-timer.ts';
import { TrialOver } from './trial-host.ts';
import type { TrialMeta } from '../../../inspect/trial-state.ts';

export interface RunningTrial {
  readonly meta: TrialMeta;
  readonly nodes: readonly SurveyedNode[];
  readonly settings: ReadonlyMap<number, RollbackTimerSettings>;
  /** The file on each node before the trial, by node id. */
  readonly before: ReadonlyMap<number, string>;
  readonly after: string;
  readonly survey: Survey;
  readonly quorumComesLater: boolean;
}

/** A node may wait for a ring, restart Corosync, and wait for another one, in milliseconds. */
const ROLLBACK_WAIT_MS = 90_000;

/**
 * The file stays, on every node. Each is asked first whether it can be reached: one that is not told would roll back
 * alone. Rejects with who was not told.
 */
export async function confirmTrial(id: string, nodes: readonly Pick<SurveyedNode, 'host' | 'name'>[]): Promise<void> {
  await onAll(nodes, ({ host }) => host.extend(id, 60, 'confirm'));
  await onAll(nodes, ({ host }) => host.seeRingWhole(id));
  const results = await Promise.allSettled(nodes.map(({ host }) => retried(3, () => host.confirm(id))));
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
  if (failed.length > 0) {
    throw new Error(
      `Not every node received the confirmation: ${failed.join('; ')}. Such a node rolls back by itself. Apply the file again once every node is reachable.`,
    );
  }
}

type Told = Pick<SurveyedNode, 'host' | 'name' | 'link'>;

/** Every node rolls back now. Resolves to what each of them did, and to what they have afterwards. */
export async function rollBackTrial(
  id: string,
  reason: string,
  nodes: readonly Told[],
  texts: TrialTexts,
): Promise<{ readonly did: readonly string[]; readonly now: string; readonly isBack: boolean }> {
  const did = await Promise.all(
    nodes.map(({ host, name }) =>
      host.rollBack(id, reason, ROLLBACK_WAIT_MS).then((words) => `${name}: ${words}`, messageOf),
    ),
  );
  const seen = await Promise.all(
    nodes.map(async ({ name, link }) => ({ name, facts: await link.inspect().catch(() => null) })),
  );
  const known = nodes.filter(({ name }) => seen.some((one) => one.name === name && one.facts !== null));
  await Promise.allSettled(known.map(({ host }) => host.release(id)));
  return { did, now: fileState(seen, texts), isBack: isRolledBack(seen, texts) };
}

/** Has every node roll back, as a step of the rollback. Resolves to what they have afterwards. */
export async function takeBack(
  { meta, nodes, survey, after }: RunningTrial,
  reason: string,
  procedure: Procedure,
): Promise<string> {
  procedure.end();
  const planned = { id: 'back', title: 'Roll back every node', command: null };
  return procedure.rollBack(planned, async (say) => {
    const { did, now } = await rollBackTrial(meta.id, reason, nodes, { before: survey.present, after });
    for (const line of did) say(line);
    return now;
  });
}

/** Does it on all nodes at once. Rejects with every failure, when all have ended. */
export async function onAll<T>(nodes: readonly T[], work: (node: T) => Promise<unknown>): Promise<void> {
  const results = await Promise.allSettled(nodes.map(work));
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
  if (failed.length > 0) throw new Error(failed.join('; ').replaceAll('.; ', '. '));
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

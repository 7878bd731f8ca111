/** Tells whether an apply is under way, and shows in its operation how its trial has ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isOrAre } from '../../../agent/core/counted.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import { describeLosses } from '../../../agent/core/health/baseline/compare.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import type { ApplyCheck, ClusterMember, EndedApply } from '../api.ts';
import type { ApplyChecks } from '../fleet/apply-checks.ts';
import type { Operations } from '../operations.ts';
import type { DriverContext } from './driver.ts';

/** An apply runs here before any node reports it, and stays on trial after its operation is done. */
export const isApplyingConf = ({ fleet, operations }: DriverContext, id: string): boolean =>
  fleet.cluster(id).apply !== null ||
  operations
    .views()
    .some(({ clusterId, kind, state }) => clusterId === id && kind === 'apply-conf' && state === 'running');

const TRIAL_POLL_MS = 1000;

/** Longer than any trial. */
const TRIAL_MS = 15 * 60_000;

interface Members {
  cluster(clusterId: string): { readonly members: readonly Pick<ClusterMember, 'name' | 'state'>[] };
}

/** Names the nodes that have a change. One that is offline has missed it. */
export function describeReach(fleet: Members, clusterId: string): string {
  const offline = fleet.cluster(clusterId).members.flatMap(({ name, state }) => (state === 'member' ? [] : name));
  return offline.length === 0 ? 'every node' : `all nodes except ${listed(offline)}, which ${isOrAre(offline)} offline`;
}

/** Waits for the end of a trial, and then says in the operation whether the nodes kept the file or rolled it back. */
export async function followTrial(
  {
    applyChecks,
    fleet,
    operations,
  }: {
    readonly applyChecks: Pick<ApplyChecks, 'verifyRollback'>;
    readonly fleet: Members;
    readonly operations: Pick<Operations, 'endTrial'>;
  },
  clusterId: string,
  operation: string,
  /** The newest first. */
  history: () => Promise<readonly Pick<EndedApply, 'id' | 'version' | 'outcome' | 'reason' | 'by' | 'incomplete'>[]>,
  /** The newest entry before this apply: a version that was rolled back can be applied again. */
  earlier: string | null,
  everyMs = TRIAL_POLL_MS,
): Promise<void> {
  for (const end = Date.now() + TRIAL_MS; Date.now() < end;) {
    await sleep(everyMs, undefined, { ref: false });
    try {
      const [last] = await history();
      if (last === undefined || last.id === earlier) continue;
      const kept = last.outcome === 'confirmed';
      operations.endTrial(
        operation,
        kept
          ? {
              state: 'done',
              result: `${nameVersionFirst(last.version)} is kept on ${describeReach(fleet, clusterId)}. Confirmed by ${last.by}.`,
            }
          : { state: 'cancelled', error: describeRollback(last, await applyChecks.verifyRollback(clusterId, last)) },
      );
      return;
    } catch {
      // No node can be asked now.
    }
  }
}

function describeRollback(
  { incomplete, reason, version }: Pick<EndedApply, 'incomplete' | 'reason' | 'version'>,
  check: ApplyCheck | null,
): string {
  const why = withFullStop(reason);
  if (check === null && incomplete !== undefined)
    return `${nameVersionFirst(version)} was not confirmed, and was not fully rolled back on ${incomplete}`;
  if (check === null) return `${nameVersionFirst(version)} was rolled back: ${why}`;
  const losses = check.comparison?.losses ?? [];
  return losses.length === 0
    ? `${nameVersionFirst(version)} was not confirmed, and its rollback could not be verified.`
    : `${nameVersionFirst(version)} was not confirmed, and its rollback is incomplete: ${describeLosses(losses)}`;
}

export const FIREWALL_ON_TRIAL = 'The new rules are installed on all nodes. They are rolled back unless you keep them.';
export const CONF_ON_TRIAL =
  'All online nodes have loaded the new file. The change is rolled back unless you confirm it in time.';

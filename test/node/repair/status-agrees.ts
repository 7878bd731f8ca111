/** Checks that the status of a cluster and the plan of its repair do not contradict each other. */
import { isRepairable } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ReviewedRepair } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { isCalledHealthy } from '../../called-healthy.ts';

/** The status may lag behind a plan: the app notices a failed redundant link only at its next poll. */
const CATCH_UP_MS = 30_000;

function compare(app: HostApp, clusterId: string, { blockers, causes }: ReviewedRepair): string | null {
  const cluster = app.snapshot().clusters.find(({ id }) => id === clusterId);
  const [cause] = causes;
  if (cause !== undefined)
    return cluster && isCalledHealthy(cluster) ? `Healthy, but the repair says: ${cause.title}` : null;
  const error = cluster?.findings.find((found) => found.severity === 'error' && isRepairable(found));
  return error === undefined || blockers.length > 0 ? null : `Nothing to repair, but: ${error.message}`;
}

/** Returns a contradiction that lasts through a health check and further plans, or null. */
export async function findContradiction(app: HostApp, clusterId: string, plan: ReviewedRepair): Promise<string | null> {
  let found = compare(app, clusterId, plan);
  const hasEnded = async (): Promise<boolean> => {
    await app.api.checkUp(clusterId);
    found = compare(app, clusterId, await app.api.planRepair(clusterId, {}));
    return found === null;
  };
  if (found !== null) await until(hasEnded, CATCH_UP_MS, 2000);
  return found;
}

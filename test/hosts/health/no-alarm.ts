/** Watches the status of a healthy cluster while the app changes it. unit/health/during-operations has the single states. */
import assert from 'node:assert/strict';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';

/** Fails if one of the clusters has an alarm during `work`, or within `afterwardsMs` of its end. */
export async function assertNoAlarm(
  listClusters: () => readonly ClusterView[],
  work: () => Promise<unknown>,
  afterwardsMs: number,
): Promise<void> {
  const alarms = new Set<string>();
  const timer = setInterval(() => {
    for (const { findings, health } of listClusters()) {
      if (isWorse(health.level, 'notice')) alarms.add(health.headline);
      for (const { message, severity } of findings) if (severity === 'error') alarms.add(message);
    }
  }, 100);
  try {
    await work();
    await until(() => alarms.size > 0, afterwardsMs, 200);
  } finally {
    clearInterval(timer);
  }
  assert.deepEqual([...alarms], []);
}

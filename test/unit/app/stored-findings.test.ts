/** Tests which findings of the last health check the status still shows after the cluster has changed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entryOf } from '../../../agent/core/health/faults/catalogue.ts';
import { reportFault } from '../../../agent/core/health/faults/fault.ts';
import { withCheckup } from '../../../electron/host/fleet/cluster-view.ts';
import { snapshotOfType } from '../../e2e/invented-types.ts';

test('an old health check does not report what the live assessment would see too', () => {
  const cluster = snapshotOfType('pcs', {}).clusters[0] ?? assert.fail();
  const message = 'Pacemaker is not running on pve1.';
  const news = [reportFault(entryOf({ id: 'pacemaker-stopped' }), { message })];
  const last = { verdict: 'error', findings: news, news, examined: [], unchecked: [], silent: [], atMs: 0 } as const;
  const isShown = (isOld: boolean): boolean =>
    withCheckup(cluster, { ...cluster.checkup, last, isOld }).health.causes.some((found) => found.message === message);
  assert.deepEqual([isShown(false), isShown(true)], [true, false]);
});

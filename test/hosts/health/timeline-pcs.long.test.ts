/** Timeline reads the journals of a real Pacemaker cluster whose fencing an administrator has confirmed by hand. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

const WAIT_MS = 90_000;

test('a confirmed fencing is not told as the work of the cluster', { skip: whyNoHosts() }, async (context) => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  const cluster = await PcsCluster.up();
  const app = await appOn(cluster.lab, settings);
  context.after(async () => {
    app.close();
    await cluster.down();
    rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
  });
  const [hp1, , hp3] = cluster.nodes;
  const succeeds = (script: string) => async () => (await hp1.attempt(script)).code === 0;
  await hp1.run('crm_resource --resource power --meta --set-parameter target-role --parameter-value Stopped');
  assert.ok(await until(() => app.snapshot().clusters.length > 0, WAIT_MS, 200));
  await hp1.run('crm_resource --wait');
  const sinceMs = Date.now();
  await hp3.cutPower();
  assert.ok(await until(succeeds('stonith_admin --history hp3 --verbose | grep -q failed'), WAIT_MS, 1000));
  await hp1.run('stonith_admin --confirm hp3');
  assert.ok(await until(succeeds('crm_mon -1 | grep -q "OFFLINE:.*hp3"'), WAIT_MS, 1000));

  const { incidents } = await app.api.incidents(app.snapshot().clusters[0]?.id ?? '', sinceMs);
  const text = incidents.map(({ summary }) => summary).join('\n');
  context.diagnostic(text);
  assert.match(text, /tried to fence it and failed .*an administrator confirmed by hand that it was off/);
  assert.doesNotMatch(text, /the cluster fenced it/);
  const unusual = incidents.flatMap((incident) => incident.unusual.map((line) => line.text));
  assert.deepEqual(
    unusual.filter((line) => /^Accepted |^New session /.test(line)),
    [],
  );
});

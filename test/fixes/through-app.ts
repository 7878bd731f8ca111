/** Follows advice that leads to a dialog of the app. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import type { HostApp } from '../../electron/host/app.ts';

export const clusterIdOf = (app: HostApp): string =>
  app.snapshot().clusters[0]?.id ?? assert.fail('the app shows no cluster');

export async function finish(app: HostApp, started: Promise<{ operation: string }>): Promise<void> {
  const { operation } = await started;
  const view = () => app.snapshot().operations.find(({ id }) => id === operation);
  await until(() => view()?.state !== 'running', 420_000, 250);
  assert.equal(view()?.state, 'done', view()?.error ?? '');
}

/** Applies an edit of corosync.conf with the defaults of its plan, and keeps it. */
export async function editConf(app: HostApp, change: (text: string) => string): Promise<void> {
  const id = clusterIdOf(app);
  const { file } = await app.api.openConf(id);
  const { baseDigest, method, text } = await app.api.planConf(id, change(file.text), file.digest);
  const request = {
    text,
    baseDigest,
    method,
    confirmWithinMs: 300_000,
    disarmHa: method !== 'reload',
    raiseTimers: true,
  };
  await finish(app, app.api.applyConf(id, request));
  await app.api.confirmConf(id);
  assert.ok(await until(() => app.snapshot().clusters[0]?.apply === null, 120_000, 250), 'the trial does not end');
}

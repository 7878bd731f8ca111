/** Makes the move to encrypted knet through the app, and checks its result on hosts with systemd. */
import assert from 'node:assert/strict';
import { until } from '../../agent/os/wait.ts';
import type { ConfPlan } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import { disarmsByDefault } from '../apply-matrix/app-session.ts';
import { ENCRYPTS, KEY, move } from '../node/knet-move.ts';
import type { HostLab } from './lab/host-lab.ts';
import type { Host } from './lab/host.ts';

export async function planMove({ api }: HostApp, clusterId: string): Promise<ConfPlan> {
  const { file } = await api.openConf(clusterId);
  return api.planConf(clusterId, move(file.text), file.digest);
}

/** Applies the quick fix with the defaults of the dialog. Resolves to its plan when the change is on trial. */
export async function startMove(app: HostApp, clusterId: string): Promise<ConfPlan> {
  const plan = await planMove(app, clusterId);
  const { baseDigest, method, text, version } = plan;
  const request = { text, baseDigest, method, version, confirmWithinMs: 300_000, disarmHa: disarmsByDefault(plan) };
  const { operation } = await app.api.applyConf(clusterId, request);
  const find = () => app.snapshot().operations.find(({ id }) => id === operation);
  await until(() => (find()?.state ?? 'running') !== 'running', 240_000, 200);
  assert.equal(find()?.state, 'done', JSON.stringify(find()));
  return plan;
}

export async function assertEncrypted(hosts: readonly Host[]): Promise<void> {
  const printed = await Promise.all(hosts.map((host) => host.run(`${ENCRYPTS}; sha256sum < ${KEY}`)));
  assert.equal(new Set(printed).size, 1, printed.join(''));
  assert.match(printed[0] ?? '', /^yes\n\w{64} /);
}

/** One entry for each run of a resource since this time, sorted. It says "unchanged" for one that has run throughout. */
export async function listRunsSince(lab: HostLab, fromMs: number): Promise<string[]> {
  return (await lab.readRuns())
    .filter(({ endMs }) => endMs === null || endMs > fromMs)
    .map(({ endMs, id, node, startMs }) =>
      endMs === null && startMs < fromMs
        ? `${id} unchanged`
        : `${id} ${endMs === null ? 'started' : 'stopped'} on ${node}`,
    )
    .sort();
}

/** Interrupts a join or a rename on Proxmox VE at a step of its job. `INTERRUPTIONS` chooses the cases (test/hosts/proxmox/README.md). */
import assert from 'node:assert/strict';
import { until } from '../../../node/lab-nodes.ts';
import { isPaused, pauseJobAt, resumeJob, waitForJob } from '../../job-pauses.ts';
import type { Host } from '../../lab/host.ts';
import type { ProceduresOnPve } from './procedures-on-pve.ts';

export interface Interruption {
  readonly fault: 'app-killed' | 'power-cut' | 'both';
  readonly step: string;
  readonly outcome: 'done' | 'undone';
  /** Runs without `INTERRUPTIONS` too. */
  readonly isDefault?: true;
}

export const nameOf = ({ fault, step }: Interruption): string => `${fault} at "${step}"`;

export function chooseCases(cases: readonly Interruption[]): Interruption[] {
  const pattern = process.env['INTERRUPTIONS'];
  return cases.filter((found) => (pattern === undefined ? found.isDefault : new RegExp(pattern).test(nameOf(found))));
}

/** Resolves when the job has ended, and an app is connected to the host again. */
export async function interrupt(
  on: ProceduresOnPve,
  host: Host,
  { fault, outcome, step }: Interruption,
  start: () => Promise<{ readonly operation: string }>,
): Promise<void> {
  await pauseJobAt(host, step);
  const { operation } = await start();
  await until('the step', 300_000, async () => on.endedOperation(operation) !== null || isPaused(host));
  assert.equal(on.endedOperation(operation), null, JSON.stringify(on.endedOperation(operation), null, 1));
  if (fault !== 'power-cut') on.app.close();
  if (fault === 'app-killed') await resumeJob(host);
  else {
    await host.cutPower();
    await host.start();
  }
  const report = await waitForJob(host);
  if (fault === 'power-cut') await on.finish(Promise.resolve({ operation }), outcome === 'done' ? 'done' : 'failed');
  else on.reopen();
  assert.equal(report.split('\n')[0], outcome, report);
  assert.doesNotMatch(report, /^Failed: /m);
  assert.equal(await host.runOnConsole('find /etc/systemd/system -name ringmaster-job.service'), '');
  const isConnected = (): boolean => on.app.snapshot().hosts.every(({ adopted }) => adopted !== null);
  await until('the hosts', 120_000, isConnected);
}

export async function rebootAll(on: ProceduresOnPve): Promise<void> {
  const { hosts } = on.hosts.cluster.lab;
  await Promise.all(hosts.map((host) => host.reboot()));
  await on.hosts.cluster.waitUntilWritable(hosts);
}

/** Storms over clusters whose halves go on with a QDevice. */
import { quorumSettingsOf } from '../../../agent/core/quorum/quorum.ts';
import type { Plan } from '../plan.ts';
import { replicaPlanOf, replicaWeather, type ReplicaRun } from '../replica/replica-storm.ts';
import { QDeviceHost } from './qdevice-host.ts';

export function qdevicePlanOf(seed: number, nodes: number): Plan {
  const plan = replicaPlanOf(seed, nodes);
  // Long enough for a half to notice that the other one is gone, and to write alone.
  const faults = { ...plan.faults, incidents: Math.max(600, plan.faults.incidents) };
  return { ...plan, faults, storm: 3 * plan.storm, quorum: quorumSettingsOf(plan.quorum.votes, { device: {} }) };
}

/** `halves`: how often a half went on with the QDevice's vote. */
export function qdeviceWeather(
  plan: Plan,
  trace: ((line: string) => void) | null = null,
): ReplicaRun & { readonly halves: number } {
  let qdevice: QDeviceHost | null = null;
  const { acknowledged, answers, breach } = replicaWeather(plan, trace, (simulation, replicas) => {
    qdevice = new QDeviceHost(simulation, replicas);
    return qdevice;
  });
  return { acknowledged, answers, breach, halves: (qdevice as QDeviceHost | null)?.halves ?? 0 };
}

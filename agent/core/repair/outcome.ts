/** Checks a cluster after its repair. */
import { hideInlineKey } from '../conf/inline-key.ts';
import type { Workload } from '../health/baseline/snapshot.ts';
import { describeStoppedResource, findStopped, listWorkloads } from '../health/baseline/workloads.ts';
import { haveSameSettings } from './conf-files.ts';
import type { ClusterEvidence } from './evidence.ts';
import { isQuorate, resourcesOf, listUnread, nameOf } from './host.ts';
import type { RepairPlan } from './plan-types.ts';
import { planRepair } from './plan.ts';
import { describeDoubleStarts } from './second-copies.ts';

/** A node without quorum does not know what runs elsewhere. */
function listRunning({ hosts, kind }: ClusterEvidence): Workload[] {
  const known = kind === 'pacemaker' ? hosts.filter(isQuorate).map(resourcesOf) : [];
  const resources = known.find((some) => some.some(({ nodes }) => nodes.length > 0)) ?? [];
  return listWorkloads(
    [],
    resources.map((resource) => ({ ...resource, vmid: null })),
  );
}

/** Returns a sentence for each double start, and for each other fault that the plan did not announce as remaining. */
export function findRemainingFaults(plan: RepairPlan, before: ClusterEvidence, now: ClusterEvidence): string[] {
  const after = planRepair(now, {}, plan.backupDirectory);
  const wasAbsent = (name: string): boolean =>
    plan.causes.some(({ kind, nodes }) => (kind === 'unreachable' || kind === 'no-majority') && nodes.includes(name));
  const causes = after.causes.filter(({ kind, nodes }) =>
    kind === 'unreachable'
      ? !nodes.every(wasAbsent)
      : !plan.causes.some((cause) => cause.kind === kind && cause.advice !== null),
  );
  // Without quorum /etc/pve cannot be written, and the plan has said so.
  const staysInquorate = plan.causes.some(({ advice, kind }) => kind === 'no-majority' && advice !== null);
  const configured = new Set(now.hosts.flatMap(({ ha }) => (ha?.resources ?? []).map(({ id }) => id)));
  const expected = listRunning(before).filter(({ id }) => configured.has(id));
  const away = plan.nodes.flatMap(({ name, state }) => (state === 'unreachable' ? name : []));
  // Our agent's removal of nodes changes the file again.
  const hasFinalText = now.kind !== 'agent' || !plan.steps.some(({ action }) => action.kind === 'remove-nodes');
  const isReverted = hasFinalText && !haveSameSettings(after.conf.text, hideInlineKey(plan.conf.text));
  return [
    ...describeDoubleStarts(now, after),
    ...(isReverted ? ['The cluster is not using the corosync.conf that the repair installed.'] : []),
    ...now.hosts.flatMap((host) => listUnread(host).map((gap) => `${nameOf(host)}: ${gap}`)),
    ...(staysInquorate && after.steps.length === 0 ? [] : causes.map(({ title }) => `${title}.`)),
    ...findStopped(expected, listRunning(now), away).map(({ item, nodes }) => describeStoppedResource(item, nodes)),
  ];
}

/** Lists the HA workloads that are stopped without a fault. No node runs them, so the diagram shows them apart. Pure. */
import { DISABLED } from '../checks/pacemaker-off.ts';
import type { Assessment } from '../cluster/assess.ts';
import type { Placement } from '../cluster/workloads.ts';
import { valueOf, type PacemakerStatus } from '../observation/observation.ts';
import { isService, listWorkloads } from '../pacemaker/workloads.ts';
import { groupByReason, type StoppedGroup } from '../presenter/stopped-groups.ts';

/** Those that nobody has stopped come first, because they may be a surprise. */
export function listOffResources({ verdict }: Assessment, status: PacemakerStatus): StoppedGroup[] {
  const results = verdict.checks.find(({ id }) => id === 'workloads')?.results ?? [];
  const answers = new Map(results.flatMap((result) => result.subjects.map((id) => [id, result] as const)).reverse());
  const stopped = listWorkloads(status).flatMap((workload) => {
    const { failedOn, id, isWanted, lostOn, nodes } = workload;
    if (!isService(workload) || nodes.length > 0 || lostOn || failedOn) return [];
    const result = answers.get(id);
    // Without quorum, the check has no answers.
    if (result === undefined) return isWanted ? [] : { id, reason: DISABLED };
    return result.answer === 'off' ? { id, reason: result.message ?? null } : [];
  });
  return groupByReason(stopped).sort((a, b) => Number(a.reason === DISABLED) - Number(b.reason === DISABLED));
}

/** A guest that HA ignores may be running on a node that has not reported. */
export function listOffGuests({ partitions }: Assessment, placements: readonly Placement[]): StoppedGroup[] {
  const lists = (partitions[0]?.reporters ?? []).map(({ observation }) => valueOf(observation.proxmoxHa)?.requested);
  const running = new Set(placements.map(({ id }) => id));
  return groupByReason(
    Object.entries(lists.find(Boolean) ?? {}).flatMap(([id, state]) =>
      (state === 'stopped' || state === 'disabled') && !running.has(id)
        ? { id, reason: `The requested HA state is "${state}".` }
        : [],
    ),
  );
}

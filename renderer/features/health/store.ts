/** The problems of the shown cluster, and the check that is open. The alarm, the panel and the diagram read the same ones. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import type { CheckId } from '../../../agent/core/health/finding.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { explainDown, findWorkloadFaults } from '../../../agent/core/health/presenter/workload-faults.ts';
import { steady } from '../../shared/ui/steady.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { withGuests } from './with-guests.ts';

export const useHealth = defineStore('health', () => {
  const fleet = useFleet();
  const guests = useGuests();

  const shown = computed(() => fleet.cluster && withGuests(fleet.cluster, guests.guests ?? [], fleet.allHosts));
  const problems = computed(() => (shown.value === null ? [] : listProblems(shown.value)));
  const workloads = steady(() => fleet.cluster && findWorkloadFaults(fleet.cluster));
  const down = steady(() => (fleet.cluster === null ? [] : explainDown(fleet.cluster, workloads.value?.down ?? [])));

  /** The check that opens by itself. */
  const worst = computed(() => problems.value.find(({ tone }) => tone !== 'quiet')?.checks[0] ?? null);
  /** The choice of the user, where `id` is null for none. It ends when another check becomes the worst one. */
  const chosen = shallowRef<{ readonly id: CheckId | null } | null>(null);
  watch([() => fleet.cluster?.id, worst], () => (chosen.value = null));
  /** The panel sets it, so that nothing is marked while the panel is not shown. */
  const shownCheck = shallowRef<CheckId | null>(null);

  /** The parts of the diagram that the open check is about. */
  const marks = steady(() => {
    const open = problems.value.filter(
      ({ checks, tone }) => tone !== 'quiet' && checks.some((id) => id === shownCheck.value),
    );
    return {
      nodes: open.flatMap(({ nodes }) => nodes),
      links: open.flatMap(({ links }) => links),
      workloads: open.flatMap((problem) => problem.workloads),
    };
  });

  return { shown, problems, workloads, down, worst, chosen, shownCheck, marks };
});

/** The problems of the shown cluster, and the check that is open. The alarm, the panel and the diagram read the same ones. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import type { CheckId } from '../../agent/core/health/finding.ts';
import type { Surroundings } from './effects.ts';
import { listProblems } from './problems.ts';
import { findWorkloadFaults } from './workload-faults.ts';
import { steady } from '../ui/steady.ts';
import { useFleet } from '../stores/fleet.ts';
import { useGuests } from '../stores/guests.ts';

export const useHealth = defineStore('health', () => {
  const fleet = useFleet();
  const guests = useGuests();

  const surroundings = computed((): Surroundings => ({ hosts: fleet.allHosts, guests: guests.guests ?? [] }));
  const problems = computed(() => (fleet.cluster === null ? [] : listProblems(fleet.cluster, surroundings.value)));
  const workloads = steady(() => fleet.cluster && findWorkloadFaults(fleet.cluster, guests.guests ?? []));

  /** The check that opens by itself. */
  const worst = computed(() => problems.value.find(({ tone }) => tone !== 'quiet')?.checks[0] ?? null);
  /** The choice of the user, where `id` is null for none. It ends when another check becomes the worst one. */
  const chosen = shallowRef<{ readonly id: CheckId | null } | null>(null);
  watch([() => fleet.cluster?.id, worst], () => (chosen.value = null));
  /** The panel sets it, so that nothing is marked while the panel is not shown. */
  const shownCheck = shallowRef<CheckId | null>(null);

  /** The alarm sets it, so that the panel does not repeat its words. */
  const shownAlarm = shallowRef('');

  /** The parts of the diagram that the open check is about. */
  const marks = steady(() => {
    const shown = problems.value.filter(
      ({ checks, tone }) => tone !== 'quiet' && checks.some((id) => id === shownCheck.value),
    );
    return {
      nodes: shown.flatMap(({ nodes }) => nodes),
      links: shown.flatMap(({ links }) => links),
      workloads: shown.flatMap((problem) => problem.workloads),
    };
  });

  return { surroundings, problems, workloads, worst, chosen, shownCheck, shownAlarm, marks };
});

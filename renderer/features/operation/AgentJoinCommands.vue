<script setup lang="ts">
import { ListOrdered } from '@lucide/vue';
import { computed } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Fold from '../../shared/ui/Fold.vue';
import PlannedSteps from './PlannedSteps.vue';

/** The commands of a join with our agent, which gets them as requests from the app. */
const { hostIds } = defineProps<{ hostIds: readonly string[] }>();
const fleet = useFleet();

const steps = computed(() => {
  const member = fleet.host(fleet.cluster?.reportedBy ?? null)?.host.address ?? 'MEMBER';
  return hostIds.flatMap((id) => {
    const host = fleet.host(id);
    const where = host?.host.name ?? '';
    const install = {
      id: `install ${id}`,
      where,
      title: 'Upload the agent to /var/lib/ringmaster, and install it',
      command: 'ringmaster-agent install',
    };
    const join = { id: `join ${id}`, where, title: 'Join the cluster', command: `pvecm add ${member}` };
    return host?.agent.kind === 'running' ? [join] : [install, join];
  });
});
</script>

<template>
  <Fold text="Show commands" :icon="ListOrdered" data-testid="plan-steps">
    <p class="muted small-text">The agents do the same as these commands, as root.</p>
    <PlannedSteps :steps="steps" aria-label="Steps" />
  </Fold>
</template>

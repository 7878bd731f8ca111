<script setup lang="ts">
import { FlaskConical } from '@lucide/vue';
import { computed, watch } from 'vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import { leaveDemo, startDemo } from './demo-menu.ts';
import ThingsToTry from './ThingsToTry.vue';

/** Says on every screen that the demo runs, and whether the shown cluster is the simulated one. */
const fleet = useFleet();
const real = computed(() => (fleet.cluster?.simulated === true ? null : fleet.cluster));
const simulated = computed(() => fleet.clusters.find((one) => one.simulated === true)?.id ?? null);
const why = computed(() => {
  if (real.value !== null) return `${real.value.name} is a real cluster. Only the demo hosts are simulated.`;
  return fleet.hosts.every((host) => host.simulated === true)
    ? 'The demo nodes run inside the app.'
    : 'The demo nodes run inside the app. Changes to your own hosts still take effect.';
});

/** The things to try take the place of the reason, once the demo's cluster is there. */
const leads = computed(() => (real.value === null && fleet.lab?.starting === false ? simulated.value : null));

const SHOWN = 'ringmaster.demo';

function show(): void {
  if (simulated.value !== null) goTo({ screen: 'topology', rest: '', cluster: simulated.value });
}

// A new demo comes to the front once. After that, also after a reload, the user's choice counts.
watch(
  simulated,
  (id) => {
    const run = fleet.lab?.demo?.run;
    if (id === null || run === undefined || sessionStorage.getItem(SHOWN) === run) return;
    sessionStorage.setItem(SHOWN, run);
    if (real.value !== null) show();
    // The address may still name the cluster of the last start, such as the lab.
    else goTo({ ...route.value, cluster: id }, true);
  },
  { immediate: true },
);
</script>

<template>
  <div v-if="fleet.lab?.demo" class="bar" :class="{ simulated: real === null }" role="status" data-testid="demo-bar">
    <FlaskConical class="icon-14" aria-hidden="true" />
    <strong :title="why">{{ real === null ? 'Simulated' : 'Demo running' }}</strong>
    <ThingsToTry v-if="leads !== null" :cluster-id="leads" :kind="fleet.lab.demo.kind" :tried="fleet.lab.demo.tried" />
    <p v-else class="fills muted truncate">{{ why }}</p>
    <Button v-if="real === null" size="s" data-testid="reset-demo" @click="startDemo()">Reset the demo</Button>
    <Button v-else-if="simulated !== null" size="s" @click="show()">Show the demo</Button>
    <Button size="s" data-testid="leave-demo" @click="leaveDemo()">Leave the demo</Button>
  </div>
</template>

<style scoped>
.bar {
  display: flex;
  flex: none;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2);
  padding: 6px var(--gap-6);
  border-bottom: 1px solid var(--line);
  background: var(--surface);
}

.simulated {
  border-color: var(--accent-line);
  background: var(--accent-soft);
}

strong {
  margin-right: var(--gap-2);
}
</style>

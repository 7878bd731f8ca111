<script setup lang="ts">
import type { RepairCause } from '../../../electron/host/api.ts';
import CommandList from '../health/CommandList.vue';

/** What follows from the choices of a repair, with the commands that the administrator must run. */
defineProps<{ causes: readonly RepairCause[] }>();
</script>

<template>
  <section v-for="cause in causes" :key="cause.title" class="stack-1" :data-testid="`cause-${cause.kind}`">
    <h3 class="heading">{{ cause.title }}</h3>
    <p v-for="(detail, line) in cause.details" :key="line" class="muted breaks">{{ detail }}</p>
    <p v-if="cause.advice !== null" class="breaks">{{ cause.advice }}</p>
    <CommandList v-if="cause.commands?.length" :commands="cause.commands" />
  </section>
</template>

<style scoped>
.heading {
  font: inherit;
  font-weight: 600;
}
</style>

<script setup lang="ts">
import SelectInput from '../../shared/ui/SelectInput.vue';

/** After how many seconds every node rolls back unless the change is kept. */
const within = defineModel<'30' | '60' | '120' | '300'>({ required: true });
const CHOICES = [
  { value: '30', text: '30 seconds' },
  { value: '60', text: '1 minute' },
  { value: '120', text: '2 minutes' },
  { value: '300', text: '5 minutes' },
] as const;
</script>

<template>
  <label class="within">
    <span class="muted">Roll back after</span>
    <SelectInput v-model="within" :options="CHOICES" data-testid="apply-within" />
  </label>
</template>

<style scoped>
.within {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  margin-right: auto;
}
</style>

<script setup lang="ts">
import type { HostView } from '../../../electron/host/api.ts';
import SelectInput from '../../shared/ui/SelectInput.vue';

/** How long a test lasts, and which free hosts take part. */
const { free, disabled } = defineProps<{
  free: readonly HostView[];
  disabled: boolean;
}>();
const length = defineModel<'short' | 'long'>('length', { required: true });
const multicast = defineModel<boolean>('multicast', { required: true });
/** Ids of the chosen free hosts. */
const chosen = defineModel<readonly string[]>('chosen', { required: true });

const lengths = [
  { value: 'short', text: '10 seconds' },
  { value: 'long', text: '10 minutes' },
] as const;

function toggle(id: string): void {
  chosen.value = chosen.value.includes(id) ? chosen.value.filter((one) => one !== id) : [...chosen.value, id];
}
</script>

<template>
  <fieldset class="options" :disabled="disabled">
    <legend class="unseen">Test options</legend>
    <SelectInput v-model="length" :options="lengths" aria-label="Test duration" data-testid="network-length" />
    <label class="option">
      <input v-model="multicast" type="checkbox" data-testid="network-multicast" />
      Multicast
    </label>
    <template v-if="free.length > 0">
      <span class="line" aria-hidden="true"></span>
      <span class="muted">Standalone hosts</span>
      <label v-for="{ id, host } in free" :key="id" class="option">
        <input
          type="checkbox"
          :checked="chosen.includes(id)"
          :data-testid="`network-host-${host.name}`"
          @change="toggle(id)"
        />
        {{ host.name }}
      </label>
    </template>
  </fieldset>
</template>

<style scoped>
.options {
  display: flex;
  flex: none;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2) var(--gap-4);
  margin: 0;
  padding: var(--gap-3) var(--gap-6);
  border: 0;
  border-bottom: 1px solid var(--line);
}

.option {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  cursor: pointer;
}

.option input {
  margin: 0;
  accent-color: var(--accent-fill);
}

.line {
  width: 1px;
  height: 20px;
  background: var(--line-strong);
}

.options:disabled {
  opacity: 0.6;
}
</style>

<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ConfFacts, QuorumDevice } from '../../../../agent/core/conf/index.ts';
import { withQDeviceAlgorithm, withQDeviceTieBreaker } from '../../../../agent/core/conf/qdevice-edits.ts';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import { ALGORITHM_HINTS, ALGORITHMS } from '../qdevice-algorithms.ts';
import type { DraftRing } from './draft-ring.ts';
import PartRow from './PartRow.vue';
import { listTieBreakers } from './tie-breakers.ts';

/** The algorithm and the tie-breaker of the QDevice. */
const { ring, device, facts } = defineProps<{
  ring: DraftRing;
  device: QuorumDevice;
  facts: ConfFacts;
}>();
const emit = defineEmits<{ edit: [text: string] }>();

const algorithms = computed((): readonly { value: string; text: string }[] =>
  ALGORITHMS.some(({ value }) => value === device.algorithm)
    ? ALGORITHMS
    : [{ value: device.algorithm, text: device.algorithm }, ...ALGORITHMS],
);
const tieBreaker = computed(() => ring.conf.deviceKeys.get('quorum.device.net.tie_breaker') ?? 'lowest');
const error = ref<string | null>(null);

function setAlgorithm(algorithm: string): void {
  if (algorithm !== 'ffsplit' && algorithm !== 'lms') return;
  const edited = withQDeviceAlgorithm(ring.text, algorithm, facts);
  error.value = edited.ok ? null : edited.error;
  if (edited.ok) emit('edit', edited.value);
}
</script>

<template>
  <PartRow name="Algorithm">
    <SelectInput
      :key="error ?? ''"
      :model-value="device.algorithm"
      :options="algorithms"
      aria-label="QDevice algorithm"
      @update:model-value="setAlgorithm"
    />
  </PartRow>
  <p v-if="error !== null" class="error small-text" role="alert">{{ error }}</p>
  <p v-else class="faint small-text">{{ ALGORITHM_HINTS[device.algorithm] }}</p>
  <PartRow name="Tie-breaker">
    <SelectInput
      :model-value="tieBreaker"
      :options="listTieBreakers(ring, tieBreaker)"
      aria-label="QDevice tie-breaker"
      @update:model-value="(node) => emit('edit', withQDeviceTieBreaker(ring.text, node))"
    />
  </PartRow>
</template>

<style scoped>
.error {
  color: var(--bad);
}
</style>

<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { ConfFacts, QuorumDevice } from '../../../agent/core/conf/index.ts';
import {
  withoutQDevice,
  withQDeviceAlgorithm,
  withQDeviceHost,
  withQDeviceTieBreaker,
} from '../../../agent/core/conf/qdevice-edits.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import Button from '../../ui/Button.vue';
import SelectInput from '../../ui/SelectInput.vue';
import { whyUnavailable } from '../../words/procedure-words.ts';
import { useProcedures, whyNotStarted } from '../membership/procedures.ts';
import { ALGORITHM_HINTS, ALGORITHMS } from '../qdevice-algorithms.ts';
import type { DraftRing } from './draft-ring.ts';
import EditField from './EditField.vue';
import PartRow from './PartRow.vue';
import { showQuorumChanges } from './quorum-notice.ts';
import { listTieBreakers } from './tie-breakers.ts';

/** The settings of the QDevice, and its removal. */
const { ring, device, facts, cluster } = defineProps<{
  ring: DraftRing;
  device: QuorumDevice;
  facts: ConfFacts;
  cluster: ClusterView | null;
}>();
const emit = defineEmits<{ edit: [text: string]; close: [] }>();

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

/** The cluster whose procedure removes the QDevice. Without one, and for a QDevice that is only typed, the text is edited. */
const remover = computed(() =>
  cluster !== null && ring.witness?.mark !== 'added' && whyUnavailable(cluster, 'qdeviceRemoval') === null
    ? cluster
    : null,
);
const whyNotRemoved = computed(() => remover.value && whyNotStarted(remover.value, 'remove-qdevice'));

function remove(): void {
  emit('close');
  if (remover.value !== null) return useProcedures().start(remover.value, { kind: 'remove-qdevice', device });
  const edited = withoutQDevice(ring.text, facts);
  showQuorumChanges(ring.text, edited);
  emit('edit', edited);
}
</script>

<template>
  <PartRow name="Host">
    <EditField
      :text="ring.text"
      :value="device.host"
      label="QDevice host"
      :edit="withQDeviceHost"
      @edit="(text) => emit('edit', text)"
    />
  </PartRow>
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
  <div class="row-2">
    <Button size="s" :icon="Trash2" :disabled="whyNotRemoved !== null" data-testid="remove-qdevice" @click="remove()">
      Remove QDevice{{ remover === null ? '' : '…' }}
    </Button>
  </div>
  <p v-if="whyNotRemoved !== null" class="faint small-text">{{ whyNotRemoved }}</p>
</template>

<style scoped>
.error {
  color: var(--bad);
}
</style>

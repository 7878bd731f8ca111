<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ConfFacts } from '../../agent/core/conf/index.ts';
import {
  suggestAlgorithm,
  validateAlgorithm,
  validateQDeviceHost,
  withQDevice,
} from '../../agent/core/conf/qdevice-edits.ts';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Field from '../ui/Field.vue';
import SelectInput from '../ui/SelectInput.vue';
import TextField from '../ui/TextField.vue';
import { ALGORITHM_HINTS, ALGORITHMS } from './qdevice-algorithms.ts';

/** Adds a QDevice to a file that belongs to no cluster. */
const { text, facts } = defineProps<{ text: string; facts: ConfFacts }>();
const emit = defineEmits<{ add: [text: string]; close: [] }>();

const host = ref('');
const algorithm = ref(suggestAlgorithm(text, facts));
const isSubmitted = ref(false);
const hostError = computed(() => (isSubmitted.value ? validateQDeviceHost(text, host.value.trim()) : null));

function add(): void {
  isSubmitted.value = true;
  const added = withQDevice(text, { host: host.value.trim(), algorithm: algorithm.value }, facts);
  if (added.ok) emit('add', added.value);
}
</script>

<template>
  <Dialog title="Add QDevice" data-testid="add-qdevice-dialog" @close="emit('close')">
    <div class="stack">
      <TextField
        v-model="host"
        label="Host"
        hint="A host outside the cluster that runs corosync-qnetd."
        :error="hostError"
        mono
        autofocus
      />
      <Field
        v-slot="{ id, describedBy }"
        label="Algorithm"
        :hint="ALGORITHM_HINTS[algorithm] ?? ''"
        :error="validateAlgorithm(text, algorithm, facts)"
      >
        <SelectInput :id="id" v-model="algorithm" :options="ALGORITHMS" :aria-describedby="describedBy" />
      </Field>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" data-testid="add-qdevice-now" @click="add()">Add QDevice</Button>
    </template>
  </Dialog>
</template>

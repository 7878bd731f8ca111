<script setup lang="ts">
import { computed, ref } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import ProcedureDialog from '../operation/ProcedureDialog.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));

const LIMITS = [
  { value: 'ask', text: 'Wait, and ask me' },
  ...[1, 3, 10].map((minutes) => ({ value: `${minutes * 60}`, text: `Power it off after ${minutes} min` })),
];
const limit = ref('ask');
const request = computed(() => ({ killAfterS: limit.value === 'ask' ? null : Number(limit.value) }));
</script>

<template>
  <ProcedureDialog
    :title="`Shut down ${cluster?.name ?? 'the cluster'}?`"
    action="Shut down cluster"
    :choices="limit"
    :load="() => backend.planShutdown(clusterId, request)"
    :start="() => backend.shutDownCluster(clusterId, request)"
    data-testid="shutdown-dialog"
    @close="emit('close')"
  >
    <Field v-if="cluster?.capabilities.listGuests" v-slot="{ id }" label="If a guest does not shut down">
      <SelectInput :id="id" v-model="limit" :options="LIMITS" />
    </Field>
  </ProcedureDialog>
</template>

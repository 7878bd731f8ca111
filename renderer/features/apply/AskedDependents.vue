<script setup lang="ts">
import { shallowRef } from 'vue';
import type { DependentAnswer, PlainChange } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';
import DependentAnswers from './DependentAnswers.vue';

/** Shows what a change would do to guests, HA and the rest. Without answers, it shows the slot. */
const { change, clusterId } = defineProps<{ clusterId: string; change: PlainChange }>();
const emit = defineEmits<{ consent: [] }>();
const answers = shallowRef<readonly DependentAnswer[] | null>(null);
const { error, run } = useCall();
void run(async () => {
  answers.value = await backend.dependents(clusterId, change);
  emit('consent');
});
</script>

<template>
  <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
  <Loading v-else-if="answers === null" text="Checking the cluster" />
  <DependentAnswers v-else-if="answers.length > 0" :answers="answers" />
  <slot v-else />
</template>

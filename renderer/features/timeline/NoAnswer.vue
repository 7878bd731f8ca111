<script setup lang="ts">
import { CircleAlert, RefreshCw } from '@lucide/vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';

/** Stands in the place of an answer that has not come. */
defineProps<{ error: string | null }>();
const emit = defineEmits<{ retry: [] }>();
</script>

<template>
  <Loading v-if="error === null" text="Reading the node logs" />
  <EmptyState v-else :icon="CircleAlert" tone="bad" title="Could not read the logs">
    {{ error }}
    <template #action><Button :icon="RefreshCw" @click="emit('retry')">Try again</Button></template>
  </EmptyState>
</template>

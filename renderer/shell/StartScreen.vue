<script setup lang="ts">
import { RefreshCw, Unplug } from '@lucide/vue';
import { useTimeout } from '@vueuse/core';
import { computed } from 'vue';
import { connectionState, retryNow } from '../shared/connection/backend.ts';
import Button from '../shared/ui/Button.vue';
import EmptyState from '../shared/ui/EmptyState.vue';
import Loading from '../shared/ui/Loading.vue';

/** The back end usually answers sooner. Without a graphics card, drawing the spinner would delay that answer. */
const SPINS_AFTER_MS = 1000;
const isSlow = useTimeout(SPINS_AFTER_MS);

const lost = computed(() => connectionState.value.kind === 'lost' && connectionState.value.failures > 1);
</script>

<template>
  <main class="start">
    <EmptyState v-if="lost" :icon="Unplug" title="Ringmaster is not responding">
      This page cannot reach the Ringmaster back end. If it was stopped, start it again with
      <code>npm start</code> and open the address it prints. This page retries automatically.
      <template #action>
        <Button :icon="RefreshCw" @click="retryNow()">Retry now</Button>
      </template>
    </EmptyState>
    <Loading v-else-if="isSlow" text="Connecting to Ringmaster" />
  </main>
</template>

<style scoped>
.start {
  height: 100%;
}
</style>

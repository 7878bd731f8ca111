<script setup lang="ts">
import { nameVersion } from '../../../agent/core/conf/version-words.ts';
import type { Loss } from '../../../agent/core/health/baseline/compare.ts';
import { backend } from '../../shared/connection/backend.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';

/** Keeps a change that is worse than planned. It accepts the listed losses only, so the back end refuses a newer one. */
const { clusterId, losses } = defineProps<{
  clusterId: string;
  version: number;
  losses: readonly Loss[];
  /** The sentence with the countdown, which this dialog covers. */
  countdown: string;
}>();
const emit = defineEmits<{ close: [] }>();

async function keep(): Promise<void> {
  const keys = losses.map(({ key }) => key);
  await backend.confirmConf(clusterId, keys);
}
</script>

<template>
  <ActionDialog
    :title="`Keep ${nameVersion(version)} anyway?`"
    :action="losses.length === 1 ? 'Accept the problem and keep' : `Accept ${losses.length} problems and keep`"
    action-test-id="trial-accept"
    variant="danger"
    :act="keep"
    @close="emit('close')"
  >
    <p>These problems will remain until you fix them:</p>
    <ul class="losses stack-1 breaks" data-testid="trial-losses">
      <li v-for="{ key, text } in losses" :key="key">{{ text }}</li>
    </ul>
    <p class="muted countdown" role="timer" aria-live="off">{{ countdown }}</p>
  </ActionDialog>
</template>

<style scoped>
.losses {
  padding-left: var(--gap-5);
  font-weight: 600;
  list-style: disc;
}

.countdown {
  font-variant-numeric: tabular-nums;
}
</style>

<script setup lang="ts">
import { CircleQuestionMark } from '@lucide/vue';
import { computed } from 'vue';
import { uncheckedWords, verdictWords } from '../../agent/core/health/checkup/checkup.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Fold from '../ui/Fold.vue';
import { clockTime } from '../words/time.ts';
import FindingList from './FindingList.vue';
import RemedyButtons from './RemedyButtons.vue';

/** All findings of a check-up, as `pvecm doctor` prints them. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const emit = defineEmits<{ close: [] }>();

const checkup = computed(() => cluster.checkup.last);
const gaps = computed(() => (checkup.value === null ? [] : uncheckedWords(checkup.value)));
const description = computed(() => {
  if (checkup.value === null) return 'No health check has run yet.';
  const { atMs, examined, silent } = checkup.value;
  return `${verdictWords(checkup.value)}. Checked ${examined.length} of ${examined.length + silent.length} nodes at ${clockTime(atMs)}.`;
});
/** The next snapshot tells of a failure. */
const again = (): void => void backend.checkUp(cluster.id).catch(() => undefined);
</script>

<template>
  <Dialog
    :title="`Health check of ${cluster.name}`"
    :description="description"
    :width="680"
    data-testid="checkup-dialog"
    @close="emit('close')"
  >
    <div v-if="checkup !== null" class="stack-3">
      <Banner v-if="cluster.checkup.error !== null" tone="warn">
        These results are outdated, because the latest health check failed: {{ cluster.checkup.error }}
      </Banner>
      <Banner v-else-if="cluster.checkup.isOld"
        >These results are outdated: the cluster has changed since the check.</Banner
      >
      <Banner v-else-if="checkup.findings.length === 0 && gaps.length === 0" tone="good">All checks passed.</Banner>
      <FindingList :findings="checkup.findings">
        <template #remedy="{ finding }">
          <RemedyButtons :cluster="cluster" :finding="finding" @chosen="emit('close')" />
        </template>
      </FindingList>
      <Fold v-if="gaps.length > 0" :icon="CircleQuestionMark" :text="`Not checked: ${gaps.length}`">
        <ul class="gaps stack-1 muted small-text">
          <li v-for="gap in gaps" :key="gap" class="breaks">{{ gap }}</li>
        </ul>
      </Fold>
    </div>
    <template #actions>
      <Button :busy="cluster.checkup.isRunning" @click="again()">Check again</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.gaps {
  padding: 0 var(--gap-3) var(--gap-2);
}
</style>

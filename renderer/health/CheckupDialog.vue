<script setup lang="ts">
import { CircleQuestionMark } from '@lucide/vue';
import { computed } from 'vue';
import { uncheckedWords, verdictWords } from '../../agent/health/checkup/checkup.ts';
import type { ClusterCheckup, ClusterView } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Fold from '../ui/Fold.vue';
import { clockTime } from '../words/time.ts';
import FindingList from './FindingList.vue';
import RemedyButtons from './RemedyButtons.vue';

/** All findings of a check-up, as `pvecm doctor` prints them. */
const { cluster, checkup, isRunning } = defineProps<{
  cluster: ClusterView;
  checkup: ClusterCheckup;
  isRunning: boolean;
}>();
const emit = defineEmits<{ again: []; close: [] }>();

const gaps = computed(() => uncheckedWords(checkup));
const description = computed(() => {
  const { atMs, examined, silent } = checkup;
  return `${verdictWords(checkup)}. Examined ${examined.length} of ${examined.length + silent.length} nodes at ${clockTime(atMs)}.`;
});
</script>

<template>
  <Dialog
    :title="`Check-up of ${cluster.name}`"
    :description="description"
    :width="680"
    data-testid="checkup-dialog"
    @close="emit('close')"
  >
    <div class="stack-3">
      <Banner v-if="checkup.findings.length === 0 && gaps.length === 0" tone="good">Every check has passed.</Banner>
      <FindingList :findings="checkup.findings">
        <template #remedy="{ finding: { remedy } }">
          <RemedyButtons :cluster="cluster" :remedy="remedy" @chosen="emit('close')" />
        </template>
      </FindingList>
      <Fold v-if="gaps.length > 0" :icon="CircleQuestionMark" :text="`Not checked: ${gaps.length}`">
        <ul class="gaps stack-1 muted small-text">
          <li v-for="gap in gaps" :key="gap" class="breaks">{{ gap }}</li>
        </ul>
      </Fold>
    </div>
    <template #actions>
      <Button :busy="isRunning" @click="emit('again')">Check again</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.gaps {
  padding: 0 var(--gap-3) var(--gap-2);
}
</style>

<script setup lang="ts">
import { computed, ref } from 'vue';
import type { StopKind } from '../../../agent/core/may-stop/facts.ts';
import MigrateAway from '../guests/MigrateAway.vue';
import FindingList from '../health/FindingList.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Loading from '../../shared/ui/Loading.vue';
import { useStopAnswer } from './stop-answer.ts';

/** Whether a node may stop now, and what stops with it: the same answer before everything that stops one. */
const {
  clusterId,
  nodeId,
  kind = 'off',
  onlyObjections = false,
  isAnswer = false,
  yesText = undefined,
} = defineProps<{
  clusterId: string;
  nodeId: number;
  kind?: StopKind;
  /** Hides a plain yes, which would contradict a plan that has checks of its own. */
  onlyObjections?: boolean;
  /** It stands below the question whether the node may stop. Elsewhere a green "Yes" would recommend the action. */
  isAnswer?: boolean;
  /** Replaces the words for a plain yes, where the dialog is about more than stopping the node. */
  yesText?: string | undefined;
}>();

const { answer, error, facts } = useStopAnswer(clusterId, nodeId, kind);
const isExplained = ref(false);
const headline = computed(
  () =>
    (answer.value?.answer === 'yes' && error.value === null && yesText) ||
    (isAnswer ? answer.value?.headline : answer.value?.statement),
);
/** A plain yes must not hide its limits. Shown alone, they would look like the reasons of another answer. */
const limits = computed(() => {
  const findings = answer.value?.findings ?? [];
  const own = findings.filter(({ id }) => id === 'unchecked' || id === 'reboot');
  return own.length === 0 ? [] : findings.filter((found) => own.includes(found) || found.severity !== 'info');
});
const TONES = { yes: 'good', 'yes-but': 'warn', no: 'bad' } as const;
</script>

<template>
  <Loading v-if="answer === null || facts === null" text="Checking the nodes" />
  <Banner
    v-else-if="!onlyObjections || answer.answer !== 'yes' || error !== null"
    :tone="isAnswer || answer.answer !== 'yes' ? TONES[answer.answer] : 'quiet'"
    data-testid="may-stop"
    :data-answer="answer.answer"
  >
    <div class="answer">
      <p class="headline" data-testid="may-stop-headline">{{ headline }}</p>
      <FindingList v-if="isExplained" :findings="answer.findings" plain />
      <FindingList v-else-if="isAnswer && limits.length > 0" :findings="limits" plain />
      <p v-if="error !== null">Some checks could not be completed: {{ error }}</p>
      <MigrateAway v-if="kind !== 'pause' && answer.answer !== 'no'" :cluster-id="clusterId" :facts="facts" />
    </div>
    <template #action>
      <Button size="s" variant="ghost" :aria-expanded="isExplained" @click="isExplained = !isExplained">Why?</Button>
    </template>
  </Banner>
</template>

<style scoped>
.answer {
  display: flex;
  flex-direction: column;
  align-items: flex-start;
  gap: var(--gap-2);
}

.headline {
  font-weight: 600;
}
</style>

<script setup lang="ts">
import { computed, shallowRef, watch } from 'vue';
import { nameFormerVersion, nameVersion, nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import type { Loss } from '../../../agent/core/health/baseline/compare.ts';
import { withoutFullStop } from '../../../agent/core/typography.ts';
import type { ClusterView, ConfTrial } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useNow } from '../../shared/design/environment.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { count } from '../../shared/words/time.ts';
import { trialDecision, trialStory, type TrialDecision } from '../../shared/words/trial-words.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import TrialHealth from './TrialHealth.vue';
import TrialOverrideDialog from './TrialOverrideDialog.vue';
import TrialQuestion from './TrialQuestion.vue';

/** Shown on every page while a corosync.conf is on trial, whoever applied it: the pages show whether all still works. */
const { cluster, trial } = defineProps<{ cluster: ClusterView; trial: ConfTrial }>();

const fleet = useFleet();
const toasts = useToasts();
const now = useNow();
const story = computed(() => trialStory(cluster, trial, now.value, fleet.clusters.length > 1 ? cluster.name : null));
const changes = computed(() => {
  const [first = '', ...more] = trial.changes;
  return more.length === 0 ? first : `${withoutFullStop(first)}, and ${count(more.length, 'more change')}.`;
});
const appliedBy = computed(() =>
  trial.author.endsWith(`@${trial.leader}`) ? trial.author : `${trial.author} on ${trial.leader}`,
);
/** A join or a removal on an adopted cluster confirms its own file. */
const endsByItself = computed(() =>
  fleet.operations.some(
    ({ clusterId, kind, state }) =>
      clusterId === cluster.id && state === 'running' && (kind === 'join' || kind === 'remove-node'),
  ),
);
const confirms = computed(() => story.value.offers === 'keep-or-roll-back' && !endsByItself.value);
const isSplit = computed(() => cluster.health.level === 'split-brain');
const decision = computed((): TrialDecision => {
  const compared = trialDecision(cluster.applyCheck, story.value.harm);
  return isSplit.value ? { ...compared, advice: 'roll-back', keeping: 'never' } : compared;
});
const isComplete = computed(() => cluster.members.every(({ state }) => state === 'member'));
/** The losses that the open dialog lists. They stay as the user has read them. */
const overridden = shallowRef<readonly Loss[] | null>(null);
watch(
  () => confirms.value && decision.value.keeping !== 'never',
  () => (overridden.value = null),
);
const rollBack = (): Promise<unknown> => backend.revertConf(cluster.id);
</script>

<template>
  <TrialQuestion
    :cluster-id="cluster.id"
    :confirms="confirms"
    label="Trial of corosync.conf"
    :tone="story.tone"
    :rolls-back-at-ms="trial.rollsBackAtMs"
    :keep="() => backend.confirmConf(cluster.id)"
    :roll-back="rollBack"
    :advice="decision.advice"
    :keeping="decision.keeping"
    @override="overridden = decision.losses"
  >
    <template v-if="isSplit" #question
      >{{ nameVersionFirst(trial.version) }} cannot be kept during a split brain.</template
    >
    <template v-else-if="decision.losses.length > 0" #question>
      With {{ nameVersion(trial.version) }}, {{ cluster.name }} has unexpected problems.
      {{ decision.keeping === 'never' ? 'This version cannot be kept.' : 'It will be rolled back unless you keep it.' }}
    </template>
    <template v-else #question>
      <template v-if="trial.lost.length === 0"
        >All {{ isComplete ? '' : 'online ' }}nodes of {{ cluster.name }} are running
        {{ nameVersion(trial.version) }}.</template
      >
      <template v-else>{{ story.headline }}</template>
      Can you still reach everything you need?
    </template>
    <template v-if="decision.losses.length === 0" #otherwise>
      {{ isSplit ? 'The' : 'Otherwise all' }} nodes roll back to the settings of
      {{ nameFormerVersion(trial.fromVersion) }} automatically, even if this computer is offline.
    </template>
    <template #warnings>
      <p v-if="decision.harm !== ''" role="alert" data-testid="trial-harm">{{ decision.harm }}</p>
      <TrialHealth v-if="cluster.applyCheck !== undefined && !isSplit" :check="cluster.applyCheck" />
    </template>
    <template #progress>
      <p class="story" :class="story.tone" data-testid="trial-story">
        <strong>{{ story.headline }}</strong> <span class="next" aria-live="off">{{ story.next }}</span>
      </p>
      <p v-if="story.harm !== ''" data-testid="trial-harm">{{ story.harm }}</p>
      <p class="muted truncate" :title="trial.changes.join('\n')">{{ changes }} Applied by {{ appliedBy }}.</p>
    </template>
    <template v-if="story.offers === 'roll-back'" #action>
      <GuardedButton
        variant="primary"
        data-testid="trial-back"
        :why="whyNotNow('end-change', cluster.id)"
        @click="toasts.attempt('Could not roll back', rollBack)"
      >
        Roll back now
      </GuardedButton>
    </template>
  </TrialQuestion>
  <TrialOverrideDialog
    v-if="overridden !== null"
    :cluster-id="cluster.id"
    :version="trial.version"
    :losses="overridden"
    :countdown="story.next"
    @close="overridden = null"
  />
</template>

<style scoped>
.next {
  font-variant-numeric: tabular-nums;
}

.story.bad {
  font: var(--type-l);
}

.bad .next {
  color: var(--bad);
  font-weight: 600;
}
</style>

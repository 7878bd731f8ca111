<script setup lang="ts">
import { computed, ref, shallowRef } from 'vue';
import type { Loss } from '../../../agent/core/health/baseline/compare.ts';
import type { StoppedTrial } from '../../../agent/core/health/cluster/facts.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { trialDecision } from '../../shared/words/trial-words.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import TrialOverrideDialog from './TrialOverrideDialog.vue';
import TrialQuestion from './TrialQuestion.vue';

/** Shown on every page while a trial has lost its rollback timer, so that somebody ends it. */
const { cluster, stopped } = defineProps<{ cluster: ClusterView; stopped: StoppedTrial }>();

const fleet = useFleet();
const toasts = useToasts();
const message = computed(() => cluster.findings.find(({ id }) => id === 'timer-stopped')?.message ?? '');
const decision = computed(() => trialDecision(stopped.canKeep ? cluster.applyCheck : undefined, ''));
const canKeep = computed(
  () => stopped.canKeep && decision.value.keeping !== 'never' && cluster.health.level !== 'split-brain',
);
const overridden = shallowRef<readonly Loss[] | null>(null);
const ending = ref<'keep' | 'roll-back' | null>(null);

const isFirewall = (): boolean => stopped.version === null && stopped.decided === 'open';
const keep = (): Promise<unknown> => (isFirewall() ? backend.confirmFirewall : backend.confirmConf)(cluster.id);
const rollBack = (): Promise<unknown> => (isFirewall() ? backend.rollBackFirewall : backend.revertConf)(cluster.id);

async function end(how: 'keep' | 'roll-back'): Promise<void> {
  ending.value = how;
  await (how === 'keep'
    ? toasts.attempt('Could not keep the changes', keep)
    : toasts.attempt('Could not roll back', rollBack));
  ending.value = null;
}
</script>

<template>
  <TrialQuestion
    :cluster-id="cluster.id"
    :confirms="false"
    label="Stopped rollback timer"
    tone="bad"
    :rolls-back-at-ms="null"
    :keep="keep"
    :roll-back="rollBack"
  >
    <template #progress>
      <p role="alert" data-testid="timer-stopped">
        <strong>{{ fleet.clusters.length > 1 ? `${cluster.name}: ` : '' }}{{ message }}</strong>
      </p>
      <p v-if="decision.harm !== ''" data-testid="trial-harm">{{ decision.harm }}</p>
    </template>
    <template #action>
      <GuardedButton
        v-if="stopped.decided === 'confirmed'"
        variant="primary"
        :busy="ending !== null"
        :why="whyNotNow('end-change', cluster.id)"
        @click="end('keep')"
      >
        Finish the change
      </GuardedButton>
      <GuardedButton
        v-else
        variant="primary"
        :busy="ending === 'roll-back'"
        :disabled="ending === 'keep'"
        data-testid="trial-back"
        :why="whyNotNow('end-change', cluster.id)"
        @click="end('roll-back')"
      >
        {{ stopped.decided === 'open' ? 'Roll back now' : 'Finish the rollback' }}
      </GuardedButton>
      <GuardedButton
        v-if="canKeep"
        :busy="ending === 'keep'"
        :disabled="ending === 'roll-back'"
        data-testid="trial-keep"
        :why="whyNotNow('end-change', cluster.id)"
        @click="decision.keeping === 'override' ? (overridden = decision.losses) : end('keep')"
      >
        {{ decision.keeping === 'override' ? 'Keep anyway…' : 'Keep changes' }}
      </GuardedButton>
    </template>
  </TrialQuestion>
  <TrialOverrideDialog
    v-if="overridden !== null && stopped.version !== null"
    :cluster-id="cluster.id"
    :version="stopped.version"
    :losses="overridden"
    countdown="Nothing is rolled back automatically."
    @close="overridden = null"
  />
</template>

<script setup lang="ts">
import { Check, ChevronDown, Ellipsis, Minus, X } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import type { OperationView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useNow } from '../../shared/design/environment.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';
import Fold from '../../shared/ui/Fold.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import QDeviceOffer from './QDeviceOffer.vue';
import { clockTime, count, duration } from '../../shared/words/time.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import OperationIcon from './OperationIcon.vue';
import PlanRepairAgain from './PlanRepairAgain.vue';
import { runbook } from './runbook.ts';
import { remediesOf, shownState, shownSteps } from './steps.ts';
import StepLine from './StepLine.vue';

/** One operation: its live steps, its result, and ways to fix a failure. */
const { operation } = defineProps<{ operation: OperationView }>();

const fleet = useFleet();
const toasts = useToasts();
const drawer = useDrawer();
const notices = useNotices();
const now = useNow();

/** The user's choice; null while there is none: then only the one that was asked for is open. */
const chosen = ref<boolean | null>(null);
const isShown = computed(() => drawer.shown === operation.id);
const open = computed(() => chosen.value ?? isShown.value);
watch(isShown, (is) => is && (chosen.value = null));

const times = computed(() => {
  const { endedMs, startedMs } = operation;
  if (endedMs === null)
    return `Started at ${clockTime(startedMs)}, running for ${duration(Math.max(0, now.value - startedMs))}`;
  return `Ended at ${clockTime(endedMs)} after ${duration(endedMs - startedMs)}`;
});
const steps = computed(() => shownSteps(operation.steps));
/** Failures first. Steps that need no attention are one line for each state. */
const parts = computed(() => {
  const { attention, done, running, skipped, waiting } = steps.value;
  const all = [
    { state: 'attention', list: attention, fold: null },
    { state: 'done', list: done, fold: { text: 'done', icon: Check, tone: 'accent' } },
    { state: 'running', list: running, fold: null },
    { state: 'waiting', list: waiting, fold: { text: 'waiting', icon: Ellipsis, tone: 'quiet' } },
    { state: 'skipped', list: skipped, fold: { text: 'skipped', icon: Minus, tone: 'quiet' } },
  ] as const;
  return all.filter(({ list }) => list.length > 0);
});
const remedies = computed(() => remediesOf(operation, fleet.hosts));
/** The failed checks of a step say the same with more detail. */
const isExplained = computed(() =>
  steps.value.attention.some(({ checks = [], state }) => state === 'failed' && checks.length > 0),
);

const acting = ref<'cancel' | 'retry' | null>(null);

async function cancel(): Promise<void> {
  acting.value = 'cancel';
  if (!(await toasts.attempt('Could not cancel', () => backend.cancel(operation.id)))) acting.value = null;
}

async function retry(): Promise<void> {
  acting.value = 'retry';
  await toasts.attempt('Could not retry the operation', async () => drawer.follow(await backend.retry(operation.id)));
  acting.value = null;
}

/** A drill and a rolling run have a report, which the slot shows in place of the result's sentence. */
const hasReport = computed(
  () =>
    operation.kind === 'rolling' ||
    fleet.clusters.some(({ drill }) => drill?.last.id === operation.id && drill.last.outcome !== null),
);

function close(): void {
  notices.close([operation]);
  if (isShown.value) drawer.shown = null;
  if (notices.current.length === 0) drawer.fold();
}
</script>

<template>
  <section
    class="operation"
    :aria-label="operation.title"
    :data-testid="`operation-${operation.kind}`"
    :data-state="operation.state"
  >
    <header class="head">
      <button type="button" class="name" :aria-expanded="open" @click="chosen = !open">
        <OperationIcon class="state" :state="shownState(operation)" />
        <span class="words stack-0 fills breaks">
          <span class="title">{{ operation.title }}<span class="unseen">, {{ shownState(operation) }}</span></span>
          <span class="faint small-text">{{ times }}</span>
        </span>
        <ChevronDown class="chevron" :class="{ open }" aria-hidden="true" />
      </button>
      <IconButton v-if="operation.state !== 'running'" label="Close the result" :icon="X" @click="close()" />
    </header>

    <div v-if="open" class="body">
      <slot v-if="hasReport" />
      <Banner
        v-else-if="operation.state === 'done'"
        :tone="operation.isIncomplete ? 'warn' : 'done'"
        data-testid="operation-done"
        >{{ operation.result }}</Banner
      >
      <Banner v-else-if="operation.state === 'failed' && !isExplained" tone="bad" data-testid="operation-failed">
        {{ operation.error }}
      </Banner>
      <Banner v-else-if="operation.state === 'cancelled'" tone="quiet" data-testid="operation-cancelled">
        {{ operation.error ?? 'Canceled.' }}
      </Banner>
      <QDeviceOffer
        v-if="operation.kind === 'join' && operation.clusterId !== null"
        :cluster-id="operation.clusterId"
        :operation-id="operation.id"
      />
      <PlanRepairAgain :operation="operation" class="again" />
      <div v-if="operation.canRetry || remedies.length > 0" class="remedies">
        <GuardedButton
          v-if="operation.canRetry"
          size="s"
          variant="primary"
          :busy="acting === 'retry'"
          data-testid="operation-retry"
          :why="whyNotNow('retry', operation.id)"
          @click="retry()"
        >
          Try again
        </GuardedButton>
        <Button v-for="one in remedies" :key="one.text" size="s" @click="goTo(one.to)">{{ one.text }}</Button>
      </div>

      <Loading v-if="operation.steps.length === 0 && operation.state === 'running'" text="Starting" />
      <template v-for="{ state, list, fold } in parts" :key="state">
        <ol v-if="fold === null">
          <StepLine v-for="step in list" :key="`${step.where} ${step.id}`" :step="step" :said="operation.error" />
        </ol>
        <Fold
          v-else
          :text="`${count(list.length, 'step')} ${fold.text}`"
          :icon="fold.icon"
          :tone="fold.tone"
          :data-testid="`steps-${state}`"
        >
          <ol class="folded">
            <StepLine v-for="step in list" :key="`${step.where} ${step.id}`" :step="step" />
          </ol>
        </Fold>
      </template>

      <footer v-if="operation.kind !== 'rolling'" class="tools">
        <Button
          v-if="operation.state === 'running' && (operation.cancellable || acting === 'cancel')"
          size="s"
          :busy="acting === 'cancel'"
          data-testid="operation-cancel"
          @click="cancel()"
        >
          {{ acting === 'cancel' ? 'Canceling at the next safe point' : 'Cancel operation' }}
        </Button>
        <span class="space"></span>
        <span class="faint">Runbook</span>
        <CopyButton :text="runbook(operation, fleet.hosts)" label="Copy the steps and commands as a runbook" />
      </footer>
    </div>
  </section>
</template>

<style scoped>
.operation {
  padding: var(--gap-2) 0;
}

.operation + .operation {
  border-top: 1px solid var(--line);
}

.head {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-1);
}

.name {
  display: flex;
  flex: 1;
  align-items: flex-start;
  gap: 10px;
  min-width: 0;
  padding: 4px 0;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  text-align: left;
  cursor: pointer;
}

.state {
  margin-top: 2px;
}

.title {
  font-weight: 600;
}

.chevron {
  width: 14px;
  height: 14px;
  margin-top: 3px;
  flex: none;
  color: var(--text-faint);
  transform: rotate(-90deg);
  transition: transform var(--quick) var(--ease);
}

.chevron.open {
  transform: none;
}

.body {
  display: flex;
  flex-direction: column;
  gap: var(--gap-1);
  padding: var(--gap-2) 0 0;
}

.remedies {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2);
  padding: var(--gap-2) 0;
}

.again {
  align-self: flex-start;
  margin: var(--gap-2) 0;
}

.folded {
  padding-left: 10px;
}

.tools {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
  min-height: 28px;
  margin-top: var(--gap-1);
  font: var(--type-s);
}

.space {
  flex: 1;
}
</style>

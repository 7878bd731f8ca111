<script setup lang="ts">
import { Activity, ChevronDown, X } from '@lucide/vue';
import { computed } from 'vue';
import { goTo } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import type { OperationView } from '../../../electron/host/api.ts';
import QDeviceOffer from './QDeviceOffer.vue';
import { count } from '../../shared/words/time.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import OperationIcon from './OperationIcon.vue';
import OperationsDrawer from './OperationsDrawer.vue';
import PlanRepairAgain from './PlanRepairAgain.vue';
import { shownState, stepLine } from './steps.ts';

/** The bar shows the latest operation on every page. It is always there and never grows, so that no operation moves or covers the page. */
const drawer = useDrawer();
const notices = useNotices();
defineSlots<{ result(props: { operation: OperationView }): unknown }>();
const first = computed(() => (drawer.isOpen ? null : (notices.current[0] ?? null)));
const isRunning = computed(() => first.value?.state === 'running');
const words = computed(() => {
  if (first.value === null) return '';
  const { error, result, state } = first.value;
  if (state !== 'running') return state === 'done' ? result : (error ?? 'Canceled.');
  return stepLine(first.value);
});
const progress = computed(() => {
  const steps = first.value?.steps ?? [];
  return steps.filter(({ state }) => state === 'done' || state === 'skipped').length / Math.max(1, steps.length);
});
</script>

<template>
  <section class="bar" aria-label="Operations" data-testid="operations" @keydown.esc="drawer.fold()">
    <Button size="s" variant="ghost" :icon="Activity" @click="goTo({ screen: 'timeline', rest: 'activity' })">
      Activity
    </Button>
    <Button v-if="drawer.isOpen" size="s" :icon="ChevronDown" data-testid="operations-fold" @click="drawer.fold()">
      Hide details
    </Button>
    <OperationsDrawer v-if="drawer.isOpen" v-slot="{ operation }" class="drawer"
      ><slot name="result" :operation="operation"
    /></OperationsDrawer>
    <div class="fills" role="status">
      <div v-if="first !== null" class="row-2" :data-testid="isRunning ? 'running-line' : 'ended-line'">
        <OperationIcon :state="shownState(first)" />
        <p class="truncate" :title="words" :data-testid="`operation-${first.kind}`" :data-state="first.state">
          <strong v-if="shownState(first) === 'incomplete'" class="title">{{ first.title }}: incomplete</strong>
          <strong v-else-if="first.state !== 'done'" class="title">{{
            first.state === 'failed' ? `${first.title}: failed` : first.title
          }}</strong>
          <span :class="{ muted: first.state !== 'done' }" :data-testid="`operation-${first.state}`">{{ words }}</span>
        </p>
        <QDeviceOffer
          v-if="first.kind === 'join' && first.clusterId !== null"
          :cluster-id="first.clusterId"
          :operation-id="first.id"
          brief
        />
        <PlanRepairAgain :operation="first" class="fixed" />
        <Button size="s" class="fixed" data-testid="operations-open" @click="drawer.show(first.id)">Details</Button>
        <span class="fills"></span>
        <span v-if="notices.current.length > 1" class="muted fixed"
          >and {{ count(notices.current.length - 1, 'other operation') }}</span
        >
        <IconButton v-if="!isRunning" label="Close" :icon="X" data-testid="operations-fold" @click="notices.close()" />
      </div>
    </div>
    <i v-if="isRunning" class="progress" :style="{ transform: `scaleX(${progress})` }"></i>
  </section>
</template>

<style scoped>
.bar {
  position: sticky;
  z-index: 20;
  bottom: 0;
  display: flex;
  flex: none;
  align-items: center;
  gap: var(--gap-3);
  height: var(--operations-bar);
  padding: 0 var(--gap-3);
  border-top: 1px solid var(--line);
  background: var(--ground-sunken);
}

.title {
  margin-right: var(--gap-2);
}

.fixed {
  flex: none;
}

.progress {
  position: absolute;
  inset: -1px 0 auto;
  height: 2px;
  background: var(--accent);
  transform-origin: left;
  transition: transform var(--calm) var(--ease);
}

.drawer {
  position: absolute;
  bottom: calc(100% + var(--gap-2));
  left: var(--gap-2);
  width: min(420px, calc(100% - var(--gap-4)));
  max-height: 60vh;
  overflow-y: auto;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
}
</style>

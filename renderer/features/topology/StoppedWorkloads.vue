<script setup lang="ts">
import { CircleStop, OctagonX } from '@lucide/vue';
import { computed, shallowRef } from 'vue';
import { nameGuests } from '../../../agent/core/health/presenter/names.ts';
import type { StoppedGroup } from '../../../agent/core/health/presenter/stopped-groups.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { findGuest } from '../../shared/words/guest-facts.ts';

/** Workloads that run nowhere, with their reasons. No node has them, so they have a card of their own. `isDown`: they should run. */
const {
  groups,
  isDown = false,
  isFolded = false,
} = defineProps<{
  groups: readonly StoppedGroup[];
  isDown?: boolean;
  /** Another card needs the room above the nodes. */
  isFolded?: boolean;
}>();

const MAX_GROUPS = 2;
const MAX_NAMES = 6;

const guests = useGuests();
const isOpen = shallowRef(false);
const nameOf = (id: string): string | null => findGuest(guests.guests ?? [], id)?.name ?? null;
const shown = computed(() =>
  groups.slice(0, isOpen.value ? undefined : isFolded ? 0 : MAX_GROUPS).map(({ ids, reason }) => ({
    chips: ids.slice(0, isOpen.value ? undefined : MAX_NAMES).map((id) => ({ id, name: nameOf(id) ?? id })),
    reason:
      reason &&
      nameGuests(
        reason,
        ids.map((id) => ({ id, name: nameOf(id) })),
      ),
  })),
);
const hidden = computed(
  () => groups.flatMap(({ ids }) => ids).length - shown.value.flatMap(({ chips }) => chips).length,
);
</script>

<template>
  <div
    v-if="groups.length > 0"
    class="stopped stack-1"
    :class="{ down: isDown, open: isOpen }"
    :data-testid="isDown ? 'stopped-workloads' : 'off-workloads'"
  >
    <strong v-if="isDown" class="row-1"><OctagonX class="icon-14" aria-hidden="true" />Not running</strong>
    <strong v-else class="row-1"><CircleStop class="icon-14" aria-hidden="true" />Stopped</strong>
    <div v-for="({ chips, reason }, index) in shown" :key="index">
      <ul class="row-1 wraps">
        <li v-for="{ id, name } in chips" :key="id" class="workload truncate">{{ name }}</li>
      </ul>
      <p v-if="reason" class="reason" :title="reason">{{ reason }}</p>
    </div>
    <button v-if="hidden > 0 || isOpen" type="button" class="toggle" :aria-expanded="isOpen" @click="isOpen = !isOpen">
      {{ isOpen ? 'Show fewer' : `Show ${hidden}${isFolded ? '' : ' more'}` }}
    </button>
  </div>
</template>

<style scoped>
.stopped {
  max-width: 100%;
  padding: var(--gap-2);
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
  background: var(--surface);
  color: var(--text-muted);
}

.down {
  border-color: var(--bad);
  background: var(--bad-soft);
  color: var(--bad);
}

.open {
  z-index: 1;
  max-height: 320px;
  overflow-y: auto;
}

.workload {
  padding: 1px 6px;
  border-radius: var(--radius-1);
  background: var(--surface-active);
  color: var(--text);
  font-weight: 600;
}

.down .workload {
  background: var(--bad-fill);
  color: var(--on-fill);
}

.reason {
  margin: 2px 0 0;
}

/* A long reason would reach the nodes below. */
.stopped:not(.open) .reason {
  display: -webkit-box;
  overflow: hidden;
  -webkit-box-orient: vertical;
  -webkit-line-clamp: 3;
}

.toggle {
  align-self: start;
  padding: 0;
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-decoration: underline;
}
</style>

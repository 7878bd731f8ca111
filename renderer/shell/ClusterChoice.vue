<script setup lang="ts">
import { Camera, ChevronsUpDown } from '@lucide/vue';
import { computed } from 'vue';
import { verdictTone } from '../../agent/core/health/presenter/label.ts';
import { silentSince } from '../shared/connection/freshness.ts';
import { markEntries } from '../features/color-and-read-only/mark-menu.ts';
import { captureOf } from '../shared/routing/address.ts';
import { useDialogs } from '../shared/stores/dialogs.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import Menu, { type MenuEntry } from '../shared/ui/Menu.vue';
import Name from '../shared/ui/Name.vue';

/** The card of the shown cluster with its health. It opens a menu of all clusters. */
const fleet = useFleet();
const entries = computed<MenuEntry[]>(() => [
  ...fleet.clusters.map((cluster): MenuEntry => ({
    kind: 'item',
    text: captureOf(cluster.id) === null ? cluster.name : `${cluster.name} (capture)`,
    note: cluster.health.label,
    chosen: cluster.id === fleet.cluster?.id,
    run: () => fleet.choose(cluster.id),
  })),
  { kind: 'line' },
  ...(fleet.cluster === null || fleet.capture !== null ? [] : markEntries(fleet.cluster.id)),
  { kind: 'item', text: 'Open a capture…', icon: Camera, run: () => useDialogs().open({ kind: 'capture' }) },
]);
const shown = computed(() => {
  if (fleet.cluster === null) return null;
  const { asOfMs, checkup, health, name } = fleet.cluster;
  const isOld = silentSince.value !== null || asOfMs !== null;
  // "Healthy" would be said too early while the first check-up runs.
  const isUnchecked = health.level === 'good' && checkup.last === null && checkup.isRunning;
  return {
    name,
    isOld: isOld && health.level !== 'unreachable',
    tone: isUnchecked ? 'quiet' : verdictTone(health),
    state: isUnchecked ? 'Checking…' : isOld && health.isSound ? 'No response' : health.label,
    isToldHere: health.isSound && !isOld,
  };
});
/** The colour of the worst other cluster that needs attention. */
const elsewhere = computed(() => {
  const tones = fleet.liveClusters.flatMap(({ id, health }) => (id === fleet.cluster?.id ? [] : [verdictTone(health)]));
  return tones.find((tone) => tone === 'bad') ?? tones.find((tone) => tone === 'warn') ?? null;
});
</script>

<template>
  <Menu v-if="shown !== null" :entries="entries" align="start">
    <button
      type="button"
      class="choice"
      :class="[shown.tone, { old: shown.isOld }]"
      :aria-label="`${shown.name} ${shown.state}: select a cluster`"
      data-testid="cluster-card"
    >
      <span class="dot" aria-hidden="true"></span>
      <span class="words fills stack-0">
        <!-- The blank separates the words for those who have the page read to them. -->
        <Name class="name" :text="shown.name" />{{ ' ' }}
        <!-- The strip above the page tells every other state. -->
        <span v-if="shown.isToldHere" class="state truncate" :title="shown.state">{{ shown.state }}</span>
      </span>
      <span
        v-if="elsewhere !== null"
        class="elsewhere"
        :class="elsewhere"
        title="Another cluster needs attention"
      ></span>
      <ChevronsUpDown class="icon faint icon-14" aria-hidden="true" />
    </button>
  </Menu>
  <!-- It holds the place of the demo's card, so that the links below do not move under the pointer. -->
  <div v-else-if="fleet.startingDemo !== null" class="choice quiet" inert>
    <span class="dot"></span>
    <span class="words fills stack-0"><span class="name">demo</span><span class="state">Starting…</span></span>
  </div>
</template>

<style scoped>
.choice {
  display: flex;
  align-items: center;
  gap: 2px var(--gap-2);
  width: 100%;
  /* The links below do not move when the status comes and goes. */
  height: 46px;
  padding: 0 10px;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--surface);
  text-align: left;
  cursor: pointer;
}

.choice:hover {
  border-color: var(--line-control);
}

.dot {
  width: 8px;
  height: 8px;
  flex: none;
  border-radius: 50%;
  background: var(--good);
}

.name {
  font-weight: 600;
}

.state {
  color: var(--text-muted);
  font: var(--type-s);
}

.quiet .dot {
  background: var(--quiet);
}

.warn .dot {
  background: var(--warn);
}

.bad .dot {
  background: var(--bad);
}

.choice.old {
  filter: grayscale(1) opacity(0.65);
}

.elsewhere {
  width: 6px;
  height: 6px;
  flex: none;
  border-radius: 50%;
  background: var(--warn);
}

.elsewhere.bad {
  background: var(--bad);
}

@media (max-width: 1150px) {
  .choice {
    justify-content: center;
    width: 40px;
    height: 36px;
    padding: 0;
  }

  .words,
  .elsewhere,
  .icon {
    display: none;
  }
}
</style>

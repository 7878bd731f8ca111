<script setup lang="ts">
import { computed } from 'vue';
import type { GuestView } from '../../electron/host/api.ts';
import { dragToMigrate, nameOf, runs, stateOf } from '../words/guest-facts.ts';

/** The guests of a node as small marks on its card. Those that run come first. Each can be dragged to another node. */
const { guests, most = 5 } = defineProps<{ guests: readonly GuestView[]; most?: number }>();
const inOrder = computed(() => guests.toSorted((a, b) => Number(runs(b)) - Number(runs(a)) || a.vmid - b.vmid));
const shown = computed(() =>
  inOrder.value.slice(0, most).map((guest) => {
    const { label, tone } = stateOf(guest);
    return { vmid: guest.vmid, tone, title: dragToMigrate(nameOf(guest), label) };
  }),
);
</script>

<template>
  <!-- The card says how many there are, and the list of guests has them all. -->
  <span class="marks" :class="{ cut: guests.length > most }" aria-hidden="true">
    <span
      v-for="{ vmid, tone, title } in shown"
      :key="vmid"
      class="guest"
      :class="tone"
      :title="title"
      :data-guest="vmid"
    ></span>
  </span>
</template>

<style scoped>
.marks {
  display: inline-flex;
  align-items: center;
}

.cut::after {
  content: '…';
}

/* A wider place to press than the mark itself. */
.guest {
  display: block;
  width: 12px;
  height: 16px;
  border: 3px solid transparent;
  border-width: 4px 2px;
  border-radius: 5px;
  background: var(--quiet) padding-box;
  cursor: grab;
}

.guest:hover {
  border-width: 3px 1px;
}

.good {
  background-color: var(--accent);
}

.warn {
  background-color: var(--warn);
}

.bad {
  background-color: var(--bad);
}

.quiet {
  opacity: 0.55;
}
</style>

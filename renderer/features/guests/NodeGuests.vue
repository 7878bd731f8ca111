<script setup lang="ts">
import { computed } from 'vue';
import { goTo } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import Name from '../../shared/ui/Name.vue';
import { dragToMigrate, nameOf, runs } from '../../shared/words/guest-facts.ts';
import { useGuests } from '../../shared/stores/guests.ts';

/** The guests of one node by name. Each can be dragged to another node. */
const { node } = defineProps<{ node: string }>();
const MAX_SHOWN = 12;
const store = useGuests();
const guests = computed(() => store.on(node).toSorted((a, b) => Number(runs(b)) - Number(runs(a)) || a.vmid - b.vmid));
const shown = computed(() =>
  guests.value.slice(0, MAX_SHOWN).map((guest) => {
    const { label, tone } = store.stateNow(guest);
    return { vmid: guest.vmid, name: nameOf(guest), label, tone };
  }),
);
</script>

<template>
  <ul v-if="guests.length > 0" class="guests" :aria-label="`Guests of ${node}`">
    <li v-for="{ vmid, name, label, tone } in shown" :key="vmid">
      <button
        type="button"
        class="guest"
        :title="dragToMigrate(name, label)"
        :data-guest="vmid"
        @click="goTo({ screen: 'guests', rest: `${vmid}` })"
      >
        <span class="dot" :class="tone" aria-hidden="true"></span>
        <Name :text="name" />
        <span class="state">{{ label }}</span>
      </button>
    </li>
    <li v-if="guests.length > MAX_SHOWN">
      <Button size="s" variant="ghost" @click="goTo({ screen: 'guests', rest: '', query: { text: node } })">
        and {{ guests.length - MAX_SHOWN }} more
      </Button>
    </li>
  </ul>
</template>

<style scoped>
.guests {
  margin: var(--gap-1) 0;
}

.guest {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  width: 100%;
  min-height: 26px;
  padding: 0 var(--gap-2);
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  text-align: left;
  cursor: pointer;
}

.guest:hover {
  background: var(--surface-hover);
}

.dot {
  width: 7px;
  height: 7px;
  flex: none;
  border-radius: 2px;
  background: var(--quiet);
}

.good {
  background: var(--accent);
}

.warn {
  background: var(--warn);
}

.bad {
  background: var(--bad);
}

.state {
  flex: none;
  margin-left: auto;
  color: var(--text-faint);
  font: var(--type-xs);
}
</style>

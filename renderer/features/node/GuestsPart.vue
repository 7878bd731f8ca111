<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import GuestTable from '../guests/GuestTable.vue';
import Part from '../guests/page/Part.vue';
import SelectionBar from '../guests/SelectionBar.vue';
import { useGuests } from '../../shared/stores/guests.ts';

/** The guests of one node, in the table of the page Guests. */
const { cluster, member } = defineProps<{ cluster: ClusterView; member: ClusterMember }>();

const store = useGuests();
store.follow();
const shown = computed(() => store.on(member.name).map((guest) => ({ guest, state: store.stateNow(guest) })));
const chosen = ref<ReadonlySet<number>>(new Set());
const selected = computed(() => shown.value.flatMap(({ guest }) => (chosen.value.has(guest.vmid) ? [guest] : [])));
const remark = computed(() => {
  if (store.error !== null) return `Could not load the guests. ${store.error}`;
  if (store.guests === null) return 'Loading the guests';
  return store.missingOn(member.name) ?? (shown.value.length === 0 ? 'This node has no guests.' : null);
});
</script>

<template>
  <Part title="Guests">
    <p v-if="remark !== null" class="muted">{{ remark }}</p>
    <div v-if="shown.length > 0" class="list">
      <SelectionBar v-if="selected.length > 0" :cluster="cluster" :guests="selected" @clear="chosen = new Set()" />
      <GuestTable v-model="chosen" :cluster="cluster" :guests="shown" grouped />
    </div>
  </Part>
</template>

<style scoped>
/* The table has the margins of a whole page, and a heading with the name of the node. */
.list {
  margin: 0 calc(-1 * var(--gap-6)) calc(-1 * var(--gap-6));
}

.list :deep(.group) {
  display: none;
}
</style>

<script setup lang="ts">
import { ArchiveRestore, Plus } from '@lucide/vue';
import { computed, ref } from 'vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import Loading from '../../shared/ui/Loading.vue';
import Name from '../../shared/ui/Name.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import GuestTable from './GuestTable.vue';
import SelectionBar from './SelectionBar.vue';
import { matching, NO_MATCHING_GUEST, type StateFilter } from '../../shared/words/guest-facts.ts';
import { useHostGuests } from './host-guests.ts';
import type { GuestPlace } from './place.ts';

/** The guests of a host that is in no cluster, as a part of the page Guests. */
const { only, place, search } = defineProps<{ place: GuestPlace; search: string; only: StateFilter }>();
const store = useHostGuests();
const dialogs = useDialogs();
const all = computed(() => store.on(place.id));
const shown = computed(() => matching(all.value ?? [], search, only));
const chosen = ref<ReadonlySet<number>>(new Set());
const selected = computed(() => shown.value.flatMap(({ guest }) => (chosen.value.has(guest.vmid) ? [guest] : [])));
const none = computed(
  () => store.missing(place.id)[0] ?? (all.value?.length ? NO_MATCHING_GUEST : 'This host has no guests.'),
);
const ask = (kind: 'create' | 'restore'): void => dialogs.open({ kind: 'guests', clusterId: place.id, ask: { kind } });
</script>

<template>
  <section class="host stack-0" :aria-label="`Guests of ${place.name}`" :data-testid="`host-guests-${place.name}`">
    <header class="head row-2 wraps">
      <h2 class="title-m"><Name :text="place.name" /></h2>
      <span class="fills faint small-text">standalone</span>
      <GuardedButton
        size="s"
        variant="ghost"
        :icon="ArchiveRestore"
        :why="whyNotNow('edit-guests', place.id)"
        @click="ask('restore')"
        >Restore a backup…</GuardedButton
      >
      <GuardedButton size="s" :icon="Plus" :why="whyNotNow('edit-guests', place.id)" @click="ask('create')"
        >Create a guest</GuardedButton
      >
    </header>
    <SelectionBar v-if="selected.length > 0" :cluster="place" :guests="selected" @clear="chosen = new Set()" />
    <GuestTable v-if="shown.length > 0" v-model="chosen" :cluster="place" :guests="shown" grouped />
    <Loading v-else-if="all === null" text="Loading the guests" />
    <p v-else class="head muted">{{ none }}</p>
  </section>
</template>

<style scoped>
.host {
  flex: none;
}

.head {
  padding: var(--gap-4) calc(var(--gap-6) + var(--gap-2)) 0;
}
</style>

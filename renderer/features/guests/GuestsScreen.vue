<script setup lang="ts">
import {
  ArchiveRestore,
  CalendarClock,
  Group,
  HeartPulse,
  Monitor,
  MonitorOff,
  Plus,
  SearchX,
  ServerCrash,
} from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import { PAGE_ASKS_AGAIN } from '../../shared/connection/freshness.ts';
import HaPage from '../ha/HaPage.vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SearchField from '../../shared/ui/SearchField.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Views from '../../shared/ui/Views.vue';
import { count } from '../../shared/words/time.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import GuestTable from './GuestTable.vue';
import HostGuestList from './HostGuestList.vue';
import SelectionBar from './SelectionBar.vue';
import {
  matching,
  NO_MATCHING_GUEST,
  runs,
  type ShownGuest,
  type StateFilter,
} from '../../shared/words/guest-facts.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { useHostGuests } from './host-guests.ts';
import JobsPage from './jobs/JobsPage.vue';
import GuestPage from './page/GuestPage.vue';
import { readGuestAddress } from './place.ts';

const fleet = useFleet();
const dialogs = useDialogs();
const store = useGuests();
store.follow();
const ofHosts = useHostGuests();
ofHosts.follow();

const cluster = computed(() => fleet.cluster);
const canCreate = computed(() => cluster.value?.capabilities.editGuests === true);
const isSimulated = computed(() => cluster.value?.capabilities.realMachines === false);
const showsHa = computed(
  () => !isSimulated.value || cluster.value?.capabilities.procedures.haControl.unavailable === undefined,
);
const whyNoEdit = computed(() => cluster.value && whyNotNow('edit-guests', cluster.value.id));
const address = computed(() => readGuestAddress(route.value.rest));
const opened = computed(() => address.value.vmid);
/** The host that the address names. */
const host = computed(() => ofHosts.places.find(({ id }) => id === address.value.hostId) ?? null);
/** Beside a cluster, only hosts that have guests are listed. */
const hosts = computed(() =>
  ofHosts.places.filter(({ id }) => cluster.value === null || (ofHosts.on(id)?.length ?? 0) > 0),
);

/** `#/guests/ha` shows high availability. */
const HA = 'ha';
const JOBS = 'backups';
type View = 'all' | typeof HA | typeof JOBS;
const views = computed(() => [
  { value: 'all', text: 'Guests', icon: Monitor } as const,
  ...(canCreate.value ? [{ value: JOBS, text: 'Backup jobs', icon: CalendarClock } as const] : []),
  ...(showsHa.value ? [{ value: HA, text: 'High availability', icon: HeartPulse } as const] : []),
]);
/** Where Pacemaker or Corosync run alone, there are no guests that this app could show. */
const hasGuests = computed(() => (cluster.value?.capabilities.listGuests ?? true) || hosts.value.length > 0);
const view = computed<View>({
  get: () => {
    if ((route.value.rest === HA && showsHa.value) || !hasGuests.value) return HA;
    return route.value.rest === JOBS && canCreate.value ? JOBS : 'all';
  },
  set: (chosenView) =>
    goTo({ screen: 'guests', rest: chosenView === 'all' ? '' : chosenView, query: route.value.query }),
});

const STATES = [
  { value: 'all', text: 'All states' },
  { value: 'running', text: 'Running' },
  { value: 'off', text: 'Stopped' },
  { value: 'problems', text: 'With problems' },
] as const;
const search = ref('');
const only = ref<StateFilter>('all');
/** The address has what differs from no filter: `#/guests?text=web&only=off`. */
watch(
  () => route.value,
  ({ query: { text = '', only: state }, screen }) => {
    if (screen !== 'guests') return;
    search.value = text;
    only.value = STATES.find(({ value }) => value === state)?.value ?? 'all';
  },
  { immediate: true },
);
watch([search, only], ([text, state]) => {
  const query = { ...(text !== '' && { text }), ...(state !== 'all' && { only: state }) };
  if (opened.value === null && address.value.hostId === null && view.value === 'all')
    goTo({ screen: 'guests', rest: '', query }, true);
});

const GROUPED = 'ringmaster.guests-by-node';
const grouped = ref(localStorage.getItem(GROUPED) !== 'no');
watch(grouped, (isOn) => localStorage.setItem(GROUPED, isOn ? 'yes' : 'no'));

const all = computed<readonly ShownGuest[]>(() =>
  (store.guests ?? []).map((guest) => ({ guest, state: store.stateNow(guest) })),
);
const shown = computed(() => matching(all.value, search.value, only.value));
const withHosts = computed(() => [...all.value, ...hosts.value.flatMap(({ id }) => ofHosts.on(id) ?? [])]);
const subtitle = computed(() =>
  withHosts.value.length === 0
    ? ''
    : `${count(withHosts.value.length, isSimulated.value ? 'simulated guest' : 'guest')}, ${withHosts.value.filter(({ guest }) => runs(guest)).length} running`,
);

/** Numbers of the selected guests. One that is no longer shown is no longer selected. */
const chosen = ref<ReadonlySet<number>>(new Set());
const selected = computed(() => shown.value.flatMap(({ guest }) => (chosen.value.has(guest.vmid) ? [guest] : [])));

function showAll(): void {
  search.value = '';
  only.value = 'all';
}
const ask = (kind: 'create' | 'restore'): void => {
  if (cluster.value !== null) dialogs.open({ kind: 'guests', clusterId: cluster.value.id, ask: { kind } });
};

const WHAT_A_GUEST_IS =
  'A guest is a virtual machine or a container. It runs on one node and can be migrated to another.';
</script>

<template>
  <GuestPage
    v-if="opened !== null && host !== null"
    :key="route.rest"
    :place="host"
    :vmid="opened"
    :guests="ofHosts.on(host.id)"
    :error="ofHosts.missing(host.id)[0] ?? null"
  />
  <ScreenFrame v-else-if="address.hostId !== null" title="Guests">
    <div v-if="host !== null" :key="host.id">
      <HostGuestList :place="host" search="" only="all" />
      <h2 class="title-m jobs-title">Backup jobs</h2>
      <JobsPage :place="host" />
    </div>
    <EmptyState v-else :icon="MonitorOff" title="No guests to show">
      This host is not connected, or has joined a cluster.
    </EmptyState>
  </ScreenFrame>
  <GuestPage
    v-else-if="opened !== null && cluster !== null"
    :key="`${cluster.id} ${opened}`"
    :place="cluster"
    :vmid="opened"
    :guests="store.guests === null ? null : all"
    :error="store.error"
  />
  <ScreenFrame v-else :title="hasGuests ? 'Guests' : 'Resources'" :subtitle="subtitle">
    <!-- Without guests the page itself offers the first one. -->
    <template v-if="cluster !== null" #actions>
      <Views v-if="hasGuests" v-model="view" :views="views" label="View" />
      <template v-if="canCreate && all.length > 0 && view === 'all'">
        <GuardedButton :icon="ArchiveRestore" variant="ghost" :why="whyNoEdit" @click="ask('restore')">
          Restore a backup…
        </GuardedButton>
        <GuardedButton
          :icon="Plus"
          variant="primary"
          data-testid="create-guest"
          :why="whyNoEdit"
          @click="ask('create')"
        >
          Create a guest
        </GuardedButton>
      </template>
    </template>
    <HaPage v-if="view === HA && cluster !== null" :key="cluster.id" :cluster="cluster" />
    <JobsPage v-else-if="view === JOBS && cluster !== null" :key="`jobs ${cluster.id}`" :place="cluster" />
    <div v-else class="page stack-0 full-height" @keydown.esc="chosen = new Set()">
      <div v-if="withHosts.length > 0" class="filter-bar" role="search" aria-label="Filter guests">
        <SearchField
          v-model="search"
          class="search"
          label="Search guests"
          placeholder="Name, ID, address, node…"
          :found="matching(withHosts, search, only).length"
          :all="withHosts.length"
          input-test-id="search-guests"
        />
        <SelectInput v-model="only" :options="STATES" aria-label="State" />
        <Button
          variant="ghost"
          :icon="Group"
          class="toggle"
          :aria-pressed="grouped"
          data-testid="group-guests"
          @click="grouped = !grouped"
        >
          Group by node
        </Button>
      </div>
      <div v-if="(store.missing.length > 0 || store.error !== null) && all.length > 0" class="notes">
        <Banner v-if="store.error !== null" tone="warn">This list is outdated. {{ store.error }}</Banner>
        <Banner v-for="sentence in store.missing" :key="sentence" tone="warn">{{ sentence }}</Banner>
      </div>
      <SelectionBar
        v-if="selected.length > 0 && cluster !== null"
        :cluster="cluster"
        :guests="selected"
        @clear="chosen = new Set()"
      />
      <div class="lists stack-0 fills-down" :class="{ 'with-hosts': hosts.length > 0 }">
        <GuestTable
          v-if="shown.length > 0 && cluster !== null"
          v-model="chosen"
          :cluster="cluster"
          :guests="shown"
          :grouped="grouped"
        />
        <template v-else-if="cluster === null">
          <EmptyState v-if="hosts.length === 0" :icon="MonitorOff" title="No guests yet">
            {{ WHAT_A_GUEST_IS }}
          </EmptyState>
        </template>
        <EmptyState v-else-if="all.length > 0" :icon="SearchX" title="No matching guests">
          {{ NO_MATCHING_GUEST }}
          <template #action><Button @click="showAll()">Show all guests</Button></template>
        </EmptyState>
        <EmptyState
          v-else-if="store.guests === null && store.error !== null"
          :icon="ServerCrash"
          title="Could not load the guests"
          tone="bad"
        >
          <p>{{ store.error }}</p>
          <p>{{ PAGE_ASKS_AGAIN }}</p>
        </EmptyState>
        <Loading v-else-if="store.guests === null" text="Loading the guests" />
        <EmptyState v-else-if="store.missing.length > 0" :icon="MonitorOff" title="No guests to show">
          <p v-for="sentence in store.missing" :key="sentence">{{ sentence }}</p>
        </EmptyState>
        <EmptyState v-else :icon="MonitorOff" title="No guests yet">
          {{ WHAT_A_GUEST_IS }}
          <template v-if="canCreate" #action>
            <GuardedButton :icon="ArchiveRestore" :why="whyNoEdit" @click="ask('restore')"
              >Restore a backup…</GuardedButton
            >
            <GuardedButton :icon="Plus" variant="primary" :why="whyNoEdit" @click="ask('create')"
              >Create a guest</GuardedButton
            >
          </template>
        </EmptyState>
        <HostGuestList v-for="one in hosts" :key="one.id" :place="one" :search="search" :only="only" />
      </div>
    </div>
  </ScreenFrame>
</template>

<style scoped>
.search {
  flex: 0 1 320px;
  min-width: 180px;
}

.toggle[aria-pressed='true'] {
  background: var(--surface-active);
  color: var(--text);
}

.lists {
  overflow-y: auto;
}

/* What stands for the cluster's guests leaves room for those of the hosts. */
.with-hosts > * {
  flex: none;
  height: auto;
}

.jobs-title {
  padding: var(--gap-4) calc(var(--gap-6) + var(--gap-2)) 0;
}

.notes {
  display: flex;
  flex: none;
  flex-direction: column;
  gap: var(--gap-2);
  padding: var(--gap-3) var(--gap-6);
}
</style>

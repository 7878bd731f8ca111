<script setup lang="ts">
import { computed, ref, shallowRef } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { fragmentOf } from '../../shared/routing/address.ts';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import SortableHead, { type Column, type Order } from '../../shared/ui/SortableHead.vue';
import { count } from '../../shared/words/time.ts';
import GuestRow from './GuestRow.vue';
import { byNode, isInHa, sorted, type ShownGuest, type SortKey } from '../../shared/words/guest-facts.ts';
import { guestEntries } from './guest-menu.ts';
import type { GuestPlace } from './place.ts';

const { cluster, guests, grouped } = defineProps<{
  cluster: GuestPlace;
  guests: readonly ShownGuest[];
  grouped: boolean;
}>();
/** Numbers of the selected guests. */
const chosen = defineModel<ReadonlySet<number>>({ required: true });

const hasHa = computed(
  () => cluster.isHost !== true && (cluster.capabilities.realMachines || guests.some(({ guest }) => isInHa(guest))),
);
const columns = computed<readonly Column<SortKey>[]>(() => [
  { key: 'name', text: 'Name' },
  ...(grouped ? [] : [{ key: 'node' as const, text: 'Node' }]),
  { key: 'state', text: 'State' },
  { key: 'address', text: 'Address', className: 'address' },
  ...(hasHa.value ? [{ key: 'ha' as const, text: 'HA' }] : []),
  { key: 'vmid', text: 'ID', className: 'number vmid' },
  { key: 'cpu', text: 'CPU', className: 'number cpu', fromLargest: true },
  { key: 'memoryUsed', text: 'Memory', className: 'number memory', fromLargest: true },
  { key: 'upMs', text: 'Uptime', className: 'number up', fromLargest: true },
  { key: null, text: '' },
]);

const order = ref<Order<SortKey>>({ key: 'name', descending: false });
const groups = computed(() => {
  const inOrder = sorted(guests, order.value.key, order.value.descending);
  return grouped ? byNode(inOrder) : [{ node: '', guests: inOrder }];
});
const pageOf = (node: string): string => fragmentOf({ screen: 'node', rest: node, cluster: cluster.id, query: {} });
const rows = computed(() => groups.value.flatMap((group) => group.guests.map(({ guest }) => guest)));

const chosenRows = computed(() => rows.value.filter(({ vmid }) => chosen.value.has(vmid)));
const toggleAll = (): void => {
  const isAll = chosenRows.value.length === rows.value.length;
  chosen.value = new Set(isAll ? [] : rows.value.map(({ vmid }) => vmid));
};

/** The guest that was selected last: a click with Shift selects all between it and the new one. */
let last: number | null = null;
function select({ vmid }: GuestView, isRange: boolean): void {
  const from = rows.value.findIndex((one) => one.vmid === last);
  const to = rows.value.findIndex((one) => one.vmid === vmid);
  const next = new Set(chosen.value);
  if (isRange && from >= 0) {
    for (const one of rows.value.slice(Math.min(from, to), Math.max(from, to) + 1)) next.add(one.vmid);
  } else if (!next.delete(vmid)) next.add(vmid);
  chosen.value = next;
  last = vmid;
}

/** One menu serves all rows. It is for all selected guests when the row is one of them. */
const aim = shallowRef<readonly GuestView[]>([]);
const entries = (): MenuEntry[] => guestEntries(cluster, aim.value);
function takeAim(event: Event): void {
  const row = event.target instanceof Element ? event.target.closest('[data-vmid]') : null;
  const guest = rows.value.find(({ vmid }) => `${vmid}` === row?.getAttribute('data-vmid'));
  if (guest === undefined) return event.stopPropagation();
  aim.value = chosen.value.has(guest.vmid) ? chosenRows.value : [guest];
}
/** Opens the same menu for a button. */
function openMenu({ currentTarget, target }: MouseEvent): void {
  const from = currentTarget instanceof Element ? currentTarget : target;
  if (!(from instanceof Element)) return;
  const { bottom: clientY, left: clientX } = from.getBoundingClientRect();
  from.dispatchEvent(new MouseEvent('contextmenu', { bubbles: true, cancelable: true, clientX, clientY }));
}
</script>

<template>
  <Menu opens="right-click" :entries="entries">
    <div class="scroller" @contextmenu.capture="takeAim">
      <div
        class="table"
        :class="{ grouped, 'without-ha': !hasHa }"
        role="table"
        aria-label="Guests"
        :aria-rowcount="rows.length + 1"
        data-testid="guests"
      >
        <SortableHead v-model="order" :columns="columns">
          <span role="columnheader">
            <input
              type="checkbox"
              aria-label="Select all listed guests"
              :checked="chosenRows.length === rows.length"
              :indeterminate="chosenRows.length > 0 && chosenRows.length < rows.length"
              @change="toggleAll()"
            />
          </span>
        </SortableHead>
        <div v-for="{ node, guests: own } in groups" :key="node" role="rowgroup">
          <div v-if="grouped && !cluster.isHost" class="group" role="row" :data-testid="`guests-of-${node}`">
            <span role="rowheader" class="node"
              ><a class="page-link" :href="pageOf(node)"><Name :text="node" /></a
              ><span class="count">{{ count(own.length, 'guest') }}</span></span
            >
          </div>
          <GuestRow
            v-for="{ guest, state } in own"
            :key="guest.vmid"
            :place-id="cluster.id"
            :is-on-host="cluster.isHost === true"
            :guest="guest"
            :label="state.label"
            :words="state.words"
            :tone="state.tone"
            :selected="chosen.has(guest.vmid)"
            :with-node="!grouped"
            :with-ha="hasHa"
            @select="(isRange: boolean) => select(guest, isRange)"
            @more="openMenu($event)"
          />
        </div>
      </div>
    </div>
  </Menu>
</template>

<style scoped>
.scroller {
  flex: none;
  padding: 0 var(--gap-6) var(--gap-6);
  container-type: inline-size;
}

.table {
  --node: minmax(50px, 0.6fr);
  --place: 124px 56px;
  --numbers: 60px 48px 136px 64px;
  --columns: 20px minmax(90px, 1.3fr) var(--node) minmax(104px, 1.7fr) var(--place) var(--numbers) 80px;
}

.grouped {
  --columns: 20px minmax(90px, 1.3fr) minmax(104px, 1.7fr) var(--place) var(--numbers) 80px;
}

/* The address takes the room of the column HA, so that the table of a host lines up with that of a cluster. */
.without-ha {
  --place: calc(180px + var(--gap-3));
}

/* A narrow window gives up the columns from the right. The page of each guest has them all. */
@container (max-width: 1040px) {
  .table {
    --numbers: 60px 48px 136px;
  }

  .table :deep(.up) {
    display: none;
  }
}

@container (max-width: 920px) {
  .table {
    --numbers: 60px;
  }

  .table :deep(:is(.cpu, .memory)) {
    display: none;
  }
}

@container (max-width: 700px) {
  .table {
    --last: 56px 80px;
    --columns: 20px minmax(70px, 1.3fr) var(--node) minmax(104px, 1fr) var(--last);
  }

  .grouped {
    --columns: 20px minmax(70px, 1.3fr) minmax(104px, 1fr) var(--last);
  }

  .without-ha {
    --last: 80px;
  }

  .table :deep(:is(.address, .vmid)) {
    display: none;
  }
}

@media (max-width: 760px) {
  .scroller {
    padding-inline: var(--gap-4);
  }
}

.group {
  padding: var(--gap-4) var(--gap-2) var(--gap-1);
  border-bottom: 1px solid var(--line);
}

.node {
  display: flex;
  align-items: baseline;
  gap: var(--gap-2);
  font-weight: 600;
}

.page-link {
  display: flex;
  min-width: 0;
  color: inherit;
  text-decoration: none;
}

.page-link:hover {
  text-decoration: underline;
}

.count {
  flex: none;
  color: var(--text-faint);
  font: var(--type-s);
}

input[type='checkbox'] {
  width: 14px;
  height: 14px;
  margin: 0;
  vertical-align: middle;
  accent-color: var(--accent-fill);
  cursor: pointer;
}
</style>

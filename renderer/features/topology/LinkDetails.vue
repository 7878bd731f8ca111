<script setup lang="ts">
import { Cable, EllipsisVertical, X } from '@lucide/vue';
import { useIntervalFn } from '@vueuse/core';
import { computed, shallowRef, watch } from 'vue';
import type { LinkPair } from '../../../agent/core/health/topology/link-pairs.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { listNames } from '../diagram/card-styles.ts';
import { explainRole } from '../diagram/link-roles.ts';
import LinkNumber from '../diagram/LinkNumber.vue';
import { isActive, type LinkState } from '../diagram/parts.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu from '../../shared/ui/Menu.vue';
import { count, latency } from '../../shared/words/time.ts';
import { linkEntries } from './link-menu.ts';

/** A selected link, with a matrix of all pairs of nodes. A row has what that node measures. */
const { cluster, link } = defineProps<{ cluster: ClusterView; link: LinkState; offersCabling: boolean }>();
const emit = defineEmits<{ close: []; cabling: [] }>();

const EVERY_MS = 3_000;

const pairs = shallowRef<readonly LinkPair[] | null>(null);
const { error, runLatest } = useCall();
async function read(): Promise<void> {
  if (!cluster.capabilities.isLive) return;
  await runLatest(async () => void (pairs.value = await backend.linkPairs(cluster.id, link.link)));
}
watch(() => link.fault, read, { immediate: true });
useIntervalFn(() => void (document.hidden || read()), EVERY_MS);

function describe(pair: LinkPair | undefined): { state: string; lines: string[] } {
  if (pair === undefined || pair.state === 'untested') return { state: 'unknown', lines: ['unknown'] };
  const { failures, latencyUs, mtu, state } = pair;
  const first = state === 'down' ? 'down' : latencyUs === null ? 'up' : latency(latencyUs);
  const size = state === 'down' || mtu === null ? [] : [`MTU ${mtu}`];
  return {
    state: state === 'up' && failures > 0 ? 'flapped' : state,
    lines: [first, ...size, count(failures, 'flap')],
  };
}

const members = computed(() => cluster.members.map(({ name, nodeId }) => `${nodeId} ${name}`).join('\n'));
const rows = computed(() => {
  const nodes = members.value
    .split('\n')
    .map((line) => ({ id: Number.parseInt(line, 10), label: line.replace(/^\d+ /, ''), addresses: [] }));
  const names = listNames(nodes, 8);
  const byEnds = new Map(
    (error.value === null ? (pairs.value ?? []) : []).map((pair) => [`${pair.from} ${pair.to}`, pair]),
  );
  return nodes.map(({ id, label }, place) => ({
    id,
    label,
    name: names[place] ?? label,
    cells: nodes.map((to) => (to.id === id ? null : describe(byEnds.get(`${id} ${to.id}`)))),
  }));
});
</script>

<template>
  <section class="stack-3 side-section" :aria-label="`Details of link ${link.link}`" data-testid="link-details">
    <header class="row-2">
      <h2 class="row-2 title-l">
        Link <LinkNumber :link="link.link" :is-active="isActive(link)" :is-down="link.fault !== null" />
      </h2>
      <Badge :tone="link.fault !== null ? 'warn' : isActive(link) ? 'good' : 'quiet'" dot>{{
        link.fault ?? link.role
      }}</Badge>
      <span class="fills"></span>
      <Menu :entries="() => linkEntries(cluster, link.link)">
        <IconButton :label="`More actions for link ${link.link}`" :icon="EllipsisVertical" />
      </Menu>
      <IconButton label="Close details" :icon="X" @click="emit('close')" />
    </header>
    <p class="muted">{{ explainRole(link) }}</p>
    <p v-if="error !== null" class="small-text breaks" role="alert">Cannot read the measurements. {{ error }}</p>
    <div
      v-if="pairs !== null && rows.length > 1"
      class="scroller"
      tabindex="0"
      role="group"
      aria-label="All pairs of nodes"
    >
      <table>
        <thead>
          <tr>
            <th scope="col"><span class="unseen">From</span></th>
            <th v-for="{ id, label, name } in rows" :key="id" scope="col" :title="label">{{ name }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="{ id, cells, label, name } in rows" :key="id">
            <th scope="row" :title="label">{{ name }}</th>
            <td v-for="(cell, column) in cells" :key="column" :class="cell?.state ?? 'own'">
              {{ cell?.lines.join('\n') }}
            </td>
          </tr>
        </tbody>
      </table>
    </div>
    <p v-if="pairs !== null && rows.length > 1" class="faint small-text">
      Each row is measured by that node. Flaps count since its engine started.
      {{ pairs.some(({ isPayloadMtu }) => isPayloadMtu) ? 'The MTU is the payload of a knet packet.' : '' }}
    </p>
    <div v-if="offersCabling">
      <Button size="s" :icon="Cable" @click="emit('cabling')">Show the physical path</Button>
    </div>
  </section>
</template>

<style scoped>
.scroller {
  max-height: 360px;
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}

table {
  min-width: 100%;
  border-spacing: 0;
  font: var(--type-xs);
}

th,
td {
  padding: var(--gap-1) 5px;
  border-bottom: 1px solid var(--line);
  text-align: left;
  white-space: pre;
}

tbody tr:last-child > * {
  border-bottom: 0;
}

th {
  position: sticky;
  top: 0;
  left: 0;
  background: var(--surface);
  font-weight: 600;
}

thead th {
  z-index: 1;
}

thead th:first-child {
  z-index: 2;
}

td {
  color: var(--text-muted);
  vertical-align: top;
}

td::first-line {
  color: var(--text);
}

.own {
  background: var(--ground);
}

.unknown::first-line {
  color: var(--text-faint);
}

.flapped {
  color: var(--warn);
}

td.down {
  background: var(--warn-soft);
}

td.down::first-line {
  color: var(--warn);
  font-weight: 600;
}
</style>

<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import FindingList from '../health/FindingList.vue';
import RemedyButtons from '../health/RemedyButtons.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { amount, latency } from '../../shared/words/time.ts';
import { linkRows } from './corosync-rows.ts';

/** The network of a cluster without our agent, as its own Corosync measures it. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();

const MAX_SHOWN = 24;
const OF_LINKS = new Set(['address', 'link-down', 'link-flaps', 'retransmits', 'ring-faulty']);
const showsAll = ref(false);

const nodes = computed(() =>
  cluster.members.flatMap((member) => {
    const host = fleet.host(member.hostId);
    return host?.connection.kind === 'connected' && host.adopted?.running === true
      ? { member, adopted: host.adopted }
      : [];
  }),
);
const rows = computed(() => linkRows(nodes.value, cluster.members));
const shown = computed(() => (showsAll.value ? rows.value : rows.value.slice(0, MAX_SHOWN)));
const rings = computed(() =>
  nodes.value.flatMap(({ adopted: { statistics }, member: { name } }) =>
    statistics === null ? [] : { ...statistics, name },
  ),
);
const findings = computed(() => cluster.findings.filter(({ id }) => OF_LINKS.has(id)));
const unread = computed(() =>
  cluster.members.filter((one) => !nodes.value.some(({ member }) => member === one)).map(({ name }) => name),
);
const isWhole = computed(() => rows.value.length > 0 && rows.value.every(({ state }) => state === 'up'));

const time = (us: number | null = null): string => (us === null ? '–' : latency(us));
const number = (value: number | null = null): string => (value === null ? '–' : amount(value));

const LINK_HEADS = ['From', 'To', 'Link', 'State', 'Latency', 'Max. latency', 'MTU', 'Down count', 'Send errors'];
const LINK_STATE_WORDS = { up: 'up', down: 'down', absent: 'node offline' };
const RING_HEADS = ['Node', 'Messages sent', 'Retransmits', 'Tokens lost', 'Rings formed'];
</script>

<template>
  <div class="page stack" data-testid="corosync-links">
    <h2 class="title-l">Corosync statistics</h2>
    <FindingList v-if="findings.length > 0 && !isExplainedByTrial(cluster)" :findings="findings" label="Problems"
      ><template #remedy="{ finding }"><RemedyButtons :cluster="cluster" :finding="finding" /></template
    ></FindingList>
    <Banner v-else-if="isWhole" tone="good">All links are up.</Banner>
    <Banner v-else-if="rows.length === 0">No node reports any links to other nodes.</Banner>
    <table v-if="rows.length > 0" class="full-table">
      <caption>
        Links
      </caption>
      <thead>
        <tr>
          <th v-for="(head, at) in LINK_HEADS" :key="head" scope="col" :class="{ number: at > 3 }">{{ head }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="{ from, key, link, measured, state, to } in shown" :key="key">
          <th scope="row">{{ from }}</th>
          <td>{{ to }}</td>
          <td>{{ link }}</td>
          <td :class="{ down: state === 'down', muted: state === 'absent' }">{{ LINK_STATE_WORDS[state] }}</td>
          <td class="number">{{ time(state === 'up' ? measured?.latencyUs : null) }}</td>
          <td class="number">{{ time(measured?.latencyMaxUs) }}</td>
          <td class="number">{{ number(measured?.mtu) }}</td>
          <td class="number">{{ number(measured?.downs) }}</td>
          <td class="number">{{ number(measured?.sendErrors) }}</td>
        </tr>
      </tbody>
    </table>
    <Button v-if="shown.length < rows.length" size="s" variant="ghost" @click="showsAll = true">
      Show all {{ rows.length }}
    </Button>
    <table v-if="rings.length > 0" class="full-table">
      <caption>
        Ring
      </caption>
      <thead>
        <tr>
          <th v-for="(head, at) in RING_HEADS" :key="head" scope="col" :class="{ number: at > 0 }">{{ head }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="one in rings" :key="one.name">
          <th scope="row">{{ one.name }}</th>
          <td
            v-for="(value, at) in [one.messagesSent, one.retransmits, one.tokenLost, one.ringsFormed]"
            :key="at"
            class="number"
          >
            {{ amount(value) }}
          </td>
        </tr>
      </tbody>
    </table>
    <p class="muted small-text">
      Counters are totals since Corosync started, and include events caused by node restarts. The MTU excludes headers.
      <template v-if="rows.some(({ measured }) => measured === null)"
        >Link statistics are only available with the knet transport.
      </template>
      <template v-if="unread.length > 0">No statistics are available from {{ unread.join(', ') }}.</template>
    </p>
  </div>
</template>

<style scoped>
.page {
  padding: var(--gap-5) var(--gap-6);
  gap: var(--gap-5);
  overflow-x: auto;
}

caption {
  padding-bottom: var(--gap-2);
  font-weight: 600;
  text-align: left;
}

th,
td {
  padding: var(--gap-2) var(--gap-3) var(--gap-2) 0;
  border-bottom: 1px solid var(--line);
  font-weight: 400;
  text-align: left;
}

thead th {
  color: var(--text-muted);
  font: var(--type-s);
}

.number {
  font-variant-numeric: tabular-nums;
  text-align: right;
  white-space: nowrap;
}

.down {
  color: var(--bad);
}
</style>

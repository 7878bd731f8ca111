<script setup lang="ts">
import { ArrowRight, X } from '@lucide/vue';
import { computed } from 'vue';
import type { NetworkCell, NetworkTest } from '../../../electron/host/api.ts';
import FindingList from '../health/FindingList.vue';
import LinkGraphs from '../link-history/LinkGraphs.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import IconButton from '../../shared/ui/IconButton.vue';
import Name from '../../shared/ui/Name.vue';
import { latency } from '../../shared/words/time.ts';
import { cellKey, knownLoss, lossWords } from './cell-words.ts';

interface Fact {
  readonly name: string;
  readonly value: string;
  readonly isBad: boolean;
}

/** Everything that the test knows of one way. */
const { test, cell } = defineProps<{ test: NetworkTest; cell: NetworkCell }>();
const emit = defineEmits<{ close: [] }>();

const nameOf = (id: number): string => test.hosts.find((host) => host.id === id)?.name ?? `host ${id}`;
const fleet = useFleet();
/** The two ends as members of the cluster; null when one of them is a free host. */
const ends = computed(() => {
  const { cluster } = fleet;
  const [node, peer] = [cell.from, cell.to].map(
    (id) => cluster?.members.find(({ name }) => name === nameOf(id))?.nodeId,
  );
  return cluster === null || node === undefined || peer === undefined ? null : { clusterId: cluster.id, node, peer };
});
const back = computed(() =>
  test.cells.find(({ from, to, link }) => from === cell.to && to === cell.from && link === cell.link),
);
const findings = computed(() =>
  test.findings.filter(({ cells }) => cells.some((one) => cellKey(one) === cellKey(cell))),
);
const lossFact = (name: string, way: NetworkCell | undefined): Fact => {
  const loss = way === undefined ? null : knownLoss(way);
  return { name, value: loss === null ? 'unknown' : lossWords(loss), isBad: (loss ?? 0) >= 0.01 };
};

const facts = computed((): Fact[] => {
  const { latency: times, largest, multicast, reachesEngine } = cell;
  return [
    lossFact('Packet loss', cell),
    lossFact('Packet loss, return path', back.value),
    ...(times === null
      ? []
      : [
          { name: 'Round trip, median', value: latency(times.median), isBad: false },
          { name: '99th percentile', value: latency(times.p99), isBad: false },
          { name: 'Maximum', value: latency(times.max), isBad: false },
          { name: 'Jitter', value: latency(times.jitter), isBad: false },
        ]),
    ...(largest === null || largest.arrived === 0
      ? []
      : [{ name: 'Largest packet', value: `${largest.arrived} bytes`, isBad: largest.arrived < largest.sent }]),
    ...(multicast === null
      ? []
      : [{ name: 'Multicast loss', value: lossWords(multicast.loss), isBad: multicast.loss >= 0.01 }]),
    ...(reachesEngine === null
      ? []
      : [{ name: 'Cluster port', value: reachesEngine ? 'open' : 'blocked', isBad: !reachesEngine }]),
  ];
});
</script>

<template>
  <section class="stack" data-testid="cell-details">
    <h2 class="row-2 title-l">
      <Name :text="nameOf(cell.from)" />
      <ArrowRight class="faint icon-14" aria-label="to" />
      <Name :text="nameOf(cell.to)" />
      <span class="space"></span>
      <IconButton label="Close details" :icon="X" @click="emit('close')" />
    </h2>
    <dl class="facts">
      <div v-for="{ name, value, isBad } in facts" :key="name" class="fact">
        <dt>{{ name }}</dt>
        <dd :class="{ bad: isBad }">{{ value }}</dd>
      </div>
    </dl>
    <FindingList :findings="findings" plain />
    <LinkGraphs v-if="ends !== null" v-bind="ends" :link="cell.link" />
  </section>
</template>

<style scoped>
.space {
  flex: 1;
}

.fact {
  display: flex;
  justify-content: space-between;
  gap: var(--gap-3);
  padding: 6px 0;
  border-bottom: 1px solid var(--line);
}

dt {
  color: var(--text-muted);
}

.bad {
  color: var(--bad);
  font-weight: 500;
}
</style>

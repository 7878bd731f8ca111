<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import { route } from '../../shared/routing/route.ts';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { SPAN_CHOICES, type Span } from './graphs.ts';
import LinkGraphs from './LinkGraphs.vue';

/** The graphs of the page Network: of the whole cluster at first, and of any link or pair of nodes on request. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const ALL = 'all';
const from = ref(ALL);
const to = ref(ALL);
const link = ref(ALL);
const span = ref<Span>('day');

interface Choice {
  readonly value: string;
  readonly text: string;
}

const nodes = (all: string, one: (name: string) => string): Choice[] => [
  { value: ALL, text: all },
  ...cluster.members.map(({ name, nodeId }) => ({ value: String(nodeId), text: one(name) })),
];
const fromNode = (name: string): string => `From ${name}`;
const froms = computed(() => nodes('From all nodes', fromNode));
const toNode = (name: string): string => `To ${name}`;
const tos = computed(() => nodes('To all nodes', toNode).filter(({ value }) => value === ALL || value !== from.value));
const links = computed((): Choice[] => [
  { value: ALL, text: 'All links' },
  ...linksOf(cluster).map((one) => ({ value: String(one), text: `Link ${one}` })),
]);

watch(
  () => route.value.query['link'],
  (wanted) => (link.value = wanted ?? ALL),
  { immediate: true },
);
// A node or a link may leave the cluster while it is chosen.
for (const [chosen, choices] of [
  [from, froms],
  [to, tos],
  [link, links],
] as const)
  watch(
    () => choices.value.some(({ value }) => value === chosen.value),
    (exists) => (chosen.value = exists ? chosen.value : ALL),
    { immediate: true },
  );

const numberOf = (value: string): number | null => (value === ALL ? null : Number(value));
</script>

<template>
  <section v-if="cluster.members.length > 1" class="stack-3 over-time" aria-label="Link history">
    <div class="row-2 wraps">
      <h2 class="title-m fills">Link history</h2>
      <SelectInput v-model="from" :options="froms" aria-label="From" />
      <SelectInput v-model="to" :options="tos" aria-label="To" />
      <SelectInput v-if="links.length > 2" v-model="link" :options="links" aria-label="Link" />
      <SelectInput v-model="span" :options="SPAN_CHOICES" aria-label="Time range" />
    </div>
    <LinkGraphs
      :cluster-id="cluster.id"
      :node="numberOf(from)"
      :peer="numberOf(to)"
      :link="numberOf(link)"
      :span="span"
      wide
    />
  </section>
</template>

<style scoped>
.over-time {
  flex: none;
  padding: var(--gap-3) var(--gap-6);
  border-bottom: 1px solid var(--line);
}

h2 {
  white-space: nowrap;
}
</style>

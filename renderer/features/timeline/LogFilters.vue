<script setup lang="ts">
import { computed } from 'vue';
import { route } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { setFilters, spanOf, SPANS, useFilter, USUAL_SPAN, type Span } from '../../shared/routing/timeline-views.ts';

/** The filters that incidents and lines share. */
const { names } = defineProps<{ names: readonly string[]; withSpan: boolean }>();

const text = useFilter('text');
const node = useFilter('node');
const span = computed({
  get: () => spanOf(route.value.query['since']),
  set: (value) => setFilters({ since: value === USUAL_SPAN ? '' : value, incident: '' }),
});
const SPAN_WORDS = { '1h': 'Last hour', '24h': 'Last 24 hours', '7d': 'Last 7 days', '30d': 'Last 30 days' };
const spans = (Object.keys(SPANS) as Span[]).map((value) => ({ value, text: SPAN_WORDS[value] }));
// The node of an address may have left the cluster.
const nodes = computed(() =>
  [...new Set(['', ...names, node.value])].map((value) => ({ value, text: value || 'All nodes' })),
);
</script>

<template>
  <TextInput v-model="text" class="text" type="search" maxlength="1000" placeholder="Search" aria-label="Search" />
  <SelectInput v-model="node" :options="nodes" aria-label="Node" />
  <SelectInput v-if="withSpan" v-model="span" :options="spans" aria-label="Time range" />
  <Button v-if="text !== '' || node !== ''" variant="ghost" @click="setFilters({ text: '', node: '' })">Clear</Button>
</template>

<style scoped>
.text {
  flex: 1;
  min-width: 180px;
  max-width: 320px;
}
</style>

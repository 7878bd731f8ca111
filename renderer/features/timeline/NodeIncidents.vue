<script setup lang="ts">
import { computed, useTemplateRef } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { fragmentOf } from '../../shared/routing/address.ts';
import { SPANS, USUAL_SPAN } from '../../shared/routing/timeline-views.ts';
import { moment } from '../../shared/words/time.ts';
import { useLogAnswer } from './node-logs.ts';

/** The newest incidents of a node, in its panel or on its page, which has a heading for them. */
const { clusterId, node, bare = false } = defineProps<{ clusterId: string; node: string; bare?: boolean }>();

const MOST = 3;
const { answer, error } = useLogAnswer({
  element: useTemplateRef<HTMLElement>('root'),
  clusterId: () => clusterId,
  key: () => '',
  ask: () => backend.incidents(clusterId, Date.now() - SPANS[USUAL_SPAN]),
});
const own = computed(() => answer.value?.incidents.filter(({ nodes }) => nodes.includes(node)).toReversed() ?? []);
const unread = computed(() => answer.value?.nodes.filter(({ lines }) => lines === null).map(({ name }) => name) ?? []);
const remark = computed(() => {
  if (answer.value === null)
    return error.value === null ? 'Reading the node logs' : `Could not read the logs: ${error.value}`;
  if (unread.value.length === answer.value.nodes.length) return 'No logs could be read.';
  const gap = unread.value.length === 0 ? '' : `No logs from ${unread.value.join(', ')}.`;
  return own.value.length > 0 ? gap : `No incidents in the last 7 days. ${gap}`;
});
const addressOf = (query: Record<string, string>): string =>
  fragmentOf({ screen: 'timeline', rest: '', cluster: clusterId, query });
</script>

<template>
  <section
    ref="root"
    class="stack-1"
    :class="{ past: !bare }"
    :aria-label="bare ? undefined : 'Past incidents'"
    data-testid="node-incidents"
  >
    <h3 v-if="!bare">Past incidents</h3>
    <a
      v-for="{ begin, headline, id } in own.slice(0, MOST)"
      :key="id"
      class="one"
      :href="addressOf({ node, incident: id })"
    >
      <span class="breaks">{{ headline }}</span>
      <time class="muted small-text" :datetime="begin">{{ moment(Date.parse(begin)) }}</time>
    </a>
    <a v-if="own.length > MOST" class="small-text" :href="addressOf({ node })">Show all {{ own.length }}</a>
    <p v-if="remark !== ''" class="muted small-text breaks">{{ remark }}</p>
  </section>
</template>

<style scoped>
.past {
  padding: var(--gap-3) 0;
  border-block: 1px solid var(--line);
}

.one {
  display: flex;
  flex-direction: column;
  margin: 0 calc(-1 * var(--gap-2));
  padding: var(--gap-1) var(--gap-2);
  border-radius: var(--radius-2);
  color: inherit;
  text-decoration: none;
}

.one:hover {
  background: var(--surface-hover);
}
</style>

<script setup lang="ts">
import { History, SkipBack, Siren, Waypoints, X } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import { linksOf } from '../addresses/choices.ts';
import type { ClusterView, Incident } from '../../../electron/host/api.ts';
import { goTo, route } from '../../shared/routing/route.ts';
import ClusterDiagram from '../diagram/ClusterDiagram.vue';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Views from '../../shared/ui/Views.vue';
import { count, moment } from '../../shared/words/time.ts';
import { pastRing } from './past-ring.ts';
import { setFilters } from '../../shared/routing/timeline-views.ts';

/** The ring before and during an incident. */
const { cluster, incident, names } = defineProps<{
  incident: Incident;
  /** All nodes, in ring order. */
  names: readonly string[];
  /** Null for saved logs. */
  cluster: ClusterView | null;
}>();

const MOMENTS = [
  { value: 'before', text: 'Before', icon: SkipBack },
  { value: 'during', text: 'During', icon: Siren },
] as const;
const when = computed({
  get: () => (route.value.query['ring'] === 'before' ? 'before' : 'during'),
  set: (value) => setFilters({ ring: value === 'before' ? value : '' }),
});
const state = computed(() => incident[when.value]);
const ring = computed(() => pastRing(state.value, names, cluster === null ? [] : linksOf(cluster)));
const title = computed(() => `Cluster on ${moment(Date.parse(incident.begin))}`);
const quorum = computed(() => {
  const { quorate } = state.value;
  if (quorate === null) return { tone: 'quiet', words: 'Quorum unknown' } as const;
  return quorate ? ({ tone: 'good', words: 'Quorate' } as const) : ({ tone: 'warn', words: 'No quorum' } as const);
});

const stage = useTemplateRef<HTMLElement>('stage');
// In a narrow window the ring is above the list.
watch([stage, () => incident.id], () => stage.value?.parentElement?.scrollIntoView({ block: 'nearest' }), {
  flush: 'post',
});

const selected = computed(() => route.value.query['node'] ?? '');
function toggleNode(key: string): void {
  if (ring.value.nodes.some((node) => node.key === key)) setFilters({ node: key === selected.value ? '' : key });
}
</script>

<template>
  <section
    class="past stack-3"
    :aria-label="title"
    data-testid="past-ring"
    @keydown.esc="setFilters({ incident: '', ring: '' })"
  >
    <header class="row-2">
      <Badge tone="accent" :icon="History">Past</Badge>
      <h2 class="title-m fills">{{ title }}</h2>
      <IconButton label="Close this view" :icon="X" @click="setFilters({ incident: '', ring: '' })" />
    </header>
    <div ref="stage" class="stage">
      <ClusterDiagram class="drawing" v-bind="ring" :summary-height="56" :lit="[selected]" @pick="toggleNode">
        <template #center>
          <p class="centre" role="status">
            <Badge :tone="quorum.tone" dot>{{ quorum.words }}</Badge>
            <span class="title-l">{{ state.members.length }} of {{ count(ring.nodes.length, 'node') }}</span>
          </p>
        </template>
      </ClusterDiagram>
    </div>
    <div class="row-2 spread wraps">
      <Views v-model="when" :views="MOMENTS" label="Point in time" />
      <Button v-if="cluster !== null" variant="ghost" :icon="Waypoints" @click="goTo({ screen: 'topology', rest: '' })">
        Show current topology
      </Button>
    </div>
  </section>
</template>

<style scoped>
.past {
  padding: var(--gap-3) var(--gap-4) var(--gap-4);
}

.drawing {
  height: 420px;
}

.stage {
  flex: none;
  overflow: hidden;
  border: 1px dashed var(--line-strong);
  border-radius: var(--radius-4);
  background: var(--ground);
}

.centre {
  display: flex;
  flex-direction: column;
  align-items: center;
  gap: var(--gap-1);
}
</style>

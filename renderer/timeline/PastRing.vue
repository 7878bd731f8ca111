<script setup lang="ts">
import { History, SkipBack, Siren, Waypoints, X } from '@lucide/vue';
import { computed, onBeforeUnmount, onMounted, shallowRef, useTemplateRef, watch } from 'vue';
import { linksOf } from '../addresses/choices.ts';
import type { ClusterView, Incident } from '../../electron/host/api.ts';
import { goTo, route } from '../routing/route.ts';
import { CARD, layOut, type Size } from '../ring/geometry.ts';
import NodeCard from '../ring/NodeCard.vue';
import RingLines from '../ring/RingLines.vue';
import Badge from '../ui/Badge.vue';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import Views from '../ui/Views.vue';
import { count, moment } from '../words/time.ts';
import { pastRing } from './past-ring.ts';
import { setFilters } from '../routing/timeline-views.ts';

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
/** In this size six nodes have cards. A narrower window shows the same drawing smaller. */
const LEAST: Size = { width: 520, height: 440 };
const room = shallowRef(LEAST.width);
const size = computed(() => ({ ...LEAST, width: Math.max(LEAST.width, room.value) }));
const observer = new ResizeObserver(([entry]) => {
  if (entry !== undefined) room.value = entry.contentRect.width;
});
onMounted(() => stage.value !== null && observer.observe(stage.value));
onBeforeUnmount(() => observer.disconnect());
// In a narrow window the ring is above the list.
watch([stage, () => incident.id], () => stage.value?.parentElement?.scrollIntoView({ block: 'nearest' }), {
  flush: 'post',
});

const layout = computed(() => layOut(ring.value.nodes.length, size.value, ['compact']));
function placeOf(index: number): Record<string, string> {
  const { x, y } = layout.value.places[index] ?? layout.value.centre;
  const { height, width } = CARD[layout.value.density];
  return { transform: `translate(${Math.round(x - width / 2)}px, ${Math.round(y - height / 2)}px)` };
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
      <div class="drawing" :style="{ width: `${size.width}px`, height: `${size.height}px`, zoom: room / size.width }">
        <RingLines
          :layout="layout"
          :node-ids="ring.nodes.map(({ nodeId }) => nodeId)"
          :live="ring.live"
          :links="ring.links"
          :broken="ring.broken"
          :size="size"
          tone="quiet"
          :turning="false"
          :failing="null"
        />
        <p
          class="place centre"
          role="status"
          :style="{ transform: `translate(${layout.text.x}px, ${layout.text.y}px) translate(-50%, -50%)` }"
        >
          <Badge :tone="quorum.tone" dot>{{ quorum.words }}</Badge>
          <span class="title-l">{{ state.members.length }} of {{ count(ring.nodes.length, 'node') }}</span>
        </p>
        <div v-for="(node, index) in ring.nodes" :key="node.name" class="place" :style="placeOf(index)">
          <NodeCard
            :node="node"
            :density="layout.density"
            :selected="route.query['node'] === node.name"
            :failing="false"
            past
            @select="setFilters({ node: route.query['node'] === node.name ? '' : node.name })"
          />
        </div>
      </div>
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
  position: relative;
}

.stage {
  flex: none;
  overflow: hidden;
  border: 1px dashed var(--line-strong);
  border-radius: var(--radius-4);
  background: var(--ground);
}

.place {
  position: absolute;
  top: 0;
  left: 0;
}

.centre {
  display: flex;
  flex-direction: column;
  align-items: center;
  gap: var(--gap-1);
}
</style>

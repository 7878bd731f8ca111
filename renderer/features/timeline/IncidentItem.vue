<script setup lang="ts">
import { CircleAlert, History, Info, Logs, TriangleAlert } from '@lucide/vue';
import { computed, ref } from 'vue';
import { adviseOnIncident } from '../../../agent/core/health/faults/return-advice.ts';
import { gapTitle, sidesOf } from '../../../agent/core/incidents/incident.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import type { Incident } from '../../../electron/host/api.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import FoldMark from '../../shared/ui/FoldMark.vue';
import { SEVERITY_WORDS } from '../../shared/words/health-words.ts';
import { clockTime, count, wholeTime } from '../../shared/words/time.ts';
import LineGroup from './LineGroup.vue';

/** One incident: its sentence, its remedy, and on request its evidence. `clusterId` is null for saved logs. */
const { clusterId, incident } = defineProps<{ incident: Incident; chosen: boolean; clusterId: string | null }>();
const emit = defineEmits<{ choose: [] }>();

const ICONS = { error: CircleAlert, warning: TriangleAlert, info: Info };
const AROUND_MS = 60_000;
const open = ref(false);
const beginMs = computed(() => Date.parse(incident.begin));
/** The unusual lines are folded with the evidence when the cause is known. */
const isFolded = computed(() => incident.decide === null && incident.unusual.length > 0);
const isNow = computed(() => incident.ongoing && clusterId !== null);
const fleet = useFleet();
const remedy = computed(() =>
  adviseOnIncident(incident, fleet.clusters.find(({ id }) => id === clusterId)?.facts.contest),
);

function showLines(): void {
  const from = new Date(beginMs.value - AROUND_MS).toISOString();
  const until = new Date(Date.parse(incident.end) + AROUND_MS).toISOString();
  goTo({ screen: 'timeline', rest: 'lines', query: { from, until } });
}
</script>

<template>
  <article class="incident" :class="{ chosen }" data-testid="incident" :data-causes="incident.causes.join(' ')">
    <time class="mono muted" :datetime="incident.begin" :title="wholeTime(beginMs)">{{ clockTime(beginMs) }}</time>
    <component
      :is="ICONS[incident.severity]"
      class="icon icon-16"
      :class="[incident.severity, { now: isNow }]"
      role="img"
      :aria-label="SEVERITY_WORDS[incident.severity]"
    />
    <div class="stack-1 fills breaks">
      <p class="prose">
        <button type="button" class="sentence" :aria-pressed="chosen" @click="emit('choose')">
          {{ visibleText(incident.summary) }}
        </button>
      </p>
      <p v-if="remedy !== null" class="prose muted"><b>Fix:</b> {{ remedy }}</p>
      <p v-if="incident.decide !== null" class="prose muted"><b>To narrow it down:</b> {{ incident.decide }}</p>
      <div class="more row-1 wraps">
        <Button size="s" variant="ghost" :aria-expanded="open" @click="open = !open">
          <FoldMark :open="open" />Evidence: {{ count(incident.evidence.length, 'line')
          }}{{ isFolded ? `, and ${incident.unusual.length} unusual` : '' }}
        </Button>
        <Button v-if="!chosen" size="s" variant="ghost" :icon="History" @click="emit('choose')">
          Show cluster at that time
        </Button>
        <Button v-if="open && clusterId !== null" size="s" variant="ghost" :icon="Logs" @click="showLines()">
          Show surrounding log lines
        </Button>
        <Badge v-if="incident.ongoing" :tone="isNow ? 'bad' : 'quiet'" dot>{{
          isNow ? 'Ongoing' : 'Ongoing at the end of the logs'
        }}</Badge>
      </div>
      <LineGroup
        v-if="open || !isFolded"
        title="Unrecognized unusual lines"
        :lines="incident.unusual"
        :cluster-id="clusterId"
      />
      <template v-if="open">
        <p v-for="({ text, time }, at) in incident.steps" :key="at" class="prose row-3">
          <time class="mono muted" :datetime="time">{{ clockTime(Date.parse(time)) }}</time> {{ visibleText(text) }}
        </p>
        <LineGroup
          v-for="gap in incident.gaps"
          :key="gap.node"
          :title="gapTitle(gap)"
          :lines="sidesOf(gap)"
          :cluster-id="clusterId"
        />
        <LineGroup title="Evidence" :lines="incident.evidence" :cluster-id="clusterId" />
      </template>
    </div>
  </article>
</template>

<style scoped>
.incident {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-3);
  padding: var(--gap-3) var(--gap-2) var(--gap-2);
  border-bottom: 1px solid var(--line);
}

.chosen {
  background: var(--surface);
  box-shadow: inset 2px 0 var(--accent);
}

.icon {
  margin-top: 2px;
  color: var(--warn);
}

.icon.info {
  color: var(--text-faint);
}

/* Red is for what is wrong now. */
.icon.error.now {
  color: var(--bad);
}

.prose {
  max-width: 860px;
}

.prose b {
  font-weight: 600;
}

.sentence {
  display: block;
  padding: 0;
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  font-weight: 500;
  text-align: left;
  cursor: pointer;
  user-select: text;
}

.more {
  margin-left: calc(-1 * var(--gap-2));
}
</style>

<script setup lang="ts">
import { Check, FlaskConical, X } from '@lucide/vue';
import { computed } from 'vue';
import { linksOf } from '../addresses/choices.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { formatGuestNames, runs } from '../words/guest-facts.ts';
import { useGuests } from '../stores/guests.ts';
import Badge from '../ui/Badge.vue';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import Name from '../ui/Name.vue';
import { count } from '../words/time.ts';
import type { BrokenPair } from '../words/member-links.ts';
import { outcomeOf, survivals } from './outcome.ts';
import { failLink, toggleFailed, whatIf } from './what-if.ts';

/** Says which failures the cluster survives, and what would happen if chosen nodes or a link failed. */
const { cluster, broken } = defineProps<{ cluster: ClusterView; broken: readonly BrokenPair[] }>();

const links = computed(() => linksOf(cluster));
const survives = computed(() => survivals(cluster, broken));
const chosen = computed(() => cluster.members.filter(({ nodeId }) => whatIf.value?.nodeIds.includes(nodeId) === true));
const guests = useGuests();
/** The guests that would stop with the chosen nodes. */
const stopping = computed(() => chosen.value.flatMap(({ name }) => guests.on(name).filter(runs)));
const outcome = computed(() => {
  const failure = whatIf.value;
  if (failure === null || (chosen.value.length === 0 && failure.link === null)) return null;
  return outcomeOf(cluster, broken, failure);
});
</script>

<template>
  <section v-if="whatIf !== null" class="panel asked" aria-labelledby="what-if-title" data-testid="what-if">
    <header class="head">
      <h2 id="what-if-title">Failure simulation</h2>
      <IconButton label="Close" :icon="X" @click="whatIf = null" />
    </header>
    <p class="muted small-text">Select nodes or a link to simulate their failure. The cluster is not changed.</p>
    <p class="chips">
      <button
        v-for="{ nodeId, name } in chosen"
        :key="nodeId"
        type="button"
        class="chip on"
        :aria-label="`Deselect ${name}`"
        @click="toggleFailed(nodeId)"
      >
        <Name :text="name" /><X class="icon-12" aria-hidden="true" />
      </button>
      <button
        v-for="link in links"
        :key="`link ${link}`"
        type="button"
        class="chip"
        :class="{ on: whatIf.link === link }"
        :aria-pressed="whatIf.link === link"
        @click="failLink(whatIf.link === link ? null : link)"
      >
        Link {{ link }}
      </button>
    </p>
    <div v-if="outcome !== null" class="outcome" role="status" data-testid="what-if-outcome">
      <p class="line">
        <Badge :tone="outcome.quorate ? 'good' : 'bad'" dot>{{
          outcome.quorate ? 'Stays quorate' : 'No quorum'
        }}</Badge>
        <span
          >{{ outcome.votes }} of {{ count(cluster.quorum.expectedVotes, 'vote') }},
          {{ cluster.quorum.quorum }} needed</span
        >
      </p>
      <template v-if="outcome.stops.length > 0">
        <h3>Affected</h3>
        <ul>
          <li v-for="words in outcome.stops" :key="words">{{ words }}</li>
          <li v-if="stopping.length > 0" data-testid="what-if-guests">{{ formatGuestNames(stopping, 10) }}</li>
        </ul>
      </template>
    </div>
  </section>
  <section v-else-if="survives.length > 0" class="panel" aria-labelledby="survives-title" data-testid="survives">
    <header class="head">
      <h2 id="survives-title">Failure tolerance</h2>
      <Button
        size="s"
        variant="ghost"
        :icon="FlaskConical"
        data-testid="ask-what-if"
        @click="whatIf = { nodeIds: [], link: null }"
      >
        What if…
      </Button>
    </header>
    <dl>
      <div v-for="{ answer, text } in survives" :key="text" class="row">
        <dt>
          {{ text }}
          <span v-if="answer === 'quorum only'" class="note small-text">HA recovery may fail.</span>
        </dt>
        <dd class="row-1" :class="answer === 'yes' ? 'survives' : 'falls'">
          {{ answer }}<component :is="answer === 'yes' ? Check : X" class="icon-14" aria-hidden="true" />
        </dd>
      </div>
    </dl>
  </section>
</template>

<style scoped>
.panel {
  padding: var(--gap-3) var(--gap-4) var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.asked {
  background: var(--accent-soft);
}

.head {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: 28px;
}

.row {
  display: flex;
  justify-content: space-between;
  gap: var(--gap-2);
  padding: var(--gap-1) 0;
  border-bottom: 1px solid var(--line);
  color: var(--text-muted);
}

.row:last-child {
  border-bottom: 0;
}

dd {
  flex: none;
  align-self: flex-start;
}

.survives svg {
  color: var(--good);
}

.note {
  display: block;
}

/* Amber and not red: nothing has failed yet. */
.falls {
  color: var(--warn);
  font-weight: 600;
}

.chips {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-1);
  margin-top: var(--gap-3);
}

.chip {
  display: inline-flex;
  align-items: center;
  gap: var(--gap-1);
  max-width: 100%;
  height: 24px;
  padding: 0 var(--gap-2);
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  background: var(--surface);
  font: var(--type-s);
  cursor: pointer;
}

.chip.on {
  border: 1px dashed var(--bad);
  color: var(--bad);
}

.outcome {
  margin-top: var(--gap-3);
}

.line {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-1) var(--gap-2);
}

h3 {
  margin-top: var(--gap-3);
}

li {
  color: var(--text-muted);
}
</style>

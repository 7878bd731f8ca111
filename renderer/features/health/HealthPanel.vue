<script setup lang="ts">
import {
  CircleAlert,
  CircleCheck,
  CircleMinus,
  CircleQuestionMark,
  FlaskConical,
  RotateCw,
  TriangleAlert,
} from '@lucide/vue';
import { computed, onScopeDispose, ref, watch, watchEffect } from 'vue';
import { uncheckedWords } from '../../../agent/core/health/full-check/checkup.ts';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import type { Problem } from '../../../agent/core/health/presenter/problems.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useNow } from '../../shared/design/environment.ts';
import { onAsked } from '../../shared/routing/route.ts';
import { useHealth } from './store.ts';
import Button from '../../shared/ui/Button.vue';
import FoldMark from '../../shared/ui/FoldMark.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import { clockTime, duration, shortDate } from '../../shared/words/time.ts';
import ProblemCard from './ProblemCard.vue';

/** The six checks. One is open at a time, at first that with the worst problem, and the diagram marks what it is about. */
const { cluster, isFolded } = defineProps<{
  cluster: ClusterView;
  /** The details of a node or link stand above it, so no check opens by itself. */
  isFolded: boolean;
}>();
const emit = defineEmits<{ whatIf: [] }>();
defineSlots<{ quorum(): unknown }>();

const ICONS = {
  error: CircleAlert,
  warning: TriangleAlert,
  unknown: CircleQuestionMark,
  passed: CircleCheck,
  off: CircleMinus,
};

const health = useHealth();
const open = computed(() => (health.chosen !== null ? health.chosen.id : isFolded ? null : health.worst));
watchEffect(() => (health.shownCheck = open.value));
onScopeDispose(() => (health.shownCheck = null));
/** One problem of the open check is shown in full, so that the other checks stay in sight. */
const chosenKey = ref('');
watch(open, () => (chosenKey.value = ''));
const findShown = (problems: readonly Problem[]) => problems.find(({ key }) => key === chosenKey.value) ?? problems[0];

const rows = computed(() => listCheckRows(health.shown ?? cluster, health.problems, open.value));
const now = useNow();
/** The ages count in minutes, so the panel need not be drawn every second. */
const coarseNow = computed(() => Math.ceil(now.value / 10_000) * 10_000);
const describeAge = (measuredMs: number | null): string =>
  measuredMs === null ? 'now' : `${duration(coarseNow.value - measuredMs)} ago`;
const drilled = computed(() => {
  const failover = cluster.drill?.failover ?? null;
  if (failover === null) return null;
  const when = `${shortDate(failover.atMs)} (${failover.title})`;
  return failover.hasPassed ? `Last confirmed by a drill: ${when}.` : `The last drill failed: ${when}.`;
});
const gaps = computed(() => (cluster.checkup.last === null ? [] : uncheckedWords(cluster.checkup.last)));
const age = computed(() => {
  const { error, isOld, isRunning, last } = cluster.checkup;
  if (isRunning) return 'Checking the nodes…';
  if (error !== null) return `The last full check failed: ${error}`;
  if (last === null) return 'No full check of the current state yet.';
  return `Last full check: ${clockTime(last.atMs)}${isOld ? ', before the latest change' : ''}`;
});
/** The next snapshot tells of a failure. */
const checkAgain = (): void => void backend.checkUp(cluster.id).catch(() => undefined);
onAsked('check-up', checkAgain);
</script>

<template>
  <section class="health" aria-labelledby="health-title" data-testid="health">
    <header class="head row-1">
      <h2 id="health-title" class="fills">Health</h2>
      <Button
        v-if="cluster.members.length > 1 && cluster.reportedBy !== null && !cluster.facts.lacksVotes"
        size="s"
        variant="ghost"
        :icon="FlaskConical"
        data-testid="ask-what-if"
        @click="emit('whatIf')"
        >What if…</Button
      >
      <IconButton
        v-if="cluster.capabilities.isLive"
        label="Run the health check"
        :icon="RotateCw"
        :disabled="cluster.checkup.isRunning"
        @click="checkAgain()"
      />
    </header>
    <ul aria-label="Checks">
      <li
        v-for="{ id, title, question, state, status, measuredMs, summary, problems, answers } in rows"
        :key="id"
        class="check"
        :class="[state, { open: id === open }]"
        :data-testid="`health-${id}`"
        :data-state="state"
      >
        <button
          type="button"
          class="row"
          :aria-expanded="id === open"
          @click="health.chosen = { id: id === open ? null : id }"
        >
          <component :is="ICONS[state]" class="icon icon-16" aria-hidden="true" />
          <span class="title truncate">{{ title }}</span>
          <span v-if="state === 'passed' && cluster.capabilities.isLive" class="status small-text"
            >{{ status === '' ? '' : `${status} · ` }}<span class="unseen">Passed </span
            ><span data-testid="evidence-age">{{ describeAge(measuredMs) }}</span></span
          >
          <span v-else class="status small-text"
            ><span v-if="state === 'passed'" class="unseen">Passed </span>{{ status }}</span
          >
          <FoldMark :open="id === open" class="arrow" />
          <span v-if="summary !== null && id !== open" class="summary small-text breaks">{{ summary }}</span>
        </button>
        <div v-if="id === open" class="body stack-3">
          <div v-if="problems.length > 0" class="problems stack-1" data-testid="findings">
            <template v-for="problem in problems" :key="problem.key">
              <ProblemCard v-if="problem === findShown(problems)" :cluster="cluster" :problem="problem" />
              <button
                v-else
                type="button"
                class="other row-2 small-text"
                aria-expanded="false"
                @click="chosenKey = problem.key"
              >
                <span class="fills breaks">{{ problem.brief }}</span>
                <FoldMark :open="false" />
              </button>
            </template>
          </div>
          <p v-if="id === 'recovery' && drilled !== null" class="small-text breaks" data-testid="last-drill">
            {{ drilled }}
          </p>
          <template v-if="!problems.some(({ isFailure }) => isFailure)">
            <div class="stack-1 muted small-text breaks">
              <p>{{ question }}</p>
              <p v-for="answer in answers" :key="answer">{{ answer }}</p>
            </div>
            <slot v-if="id === 'quorum'" name="quorum" />
          </template>
          <details
            v-else-if="id === 'quorum' && cluster.quorum.quorate && cluster.health.level !== 'split-brain'"
            class="tolerance"
          >
            <summary class="muted small-text">Failure tolerance</summary>
            <slot name="quorum" />
          </details>
        </div>
      </li>
    </ul>
    <footer class="foot stack-1 faint small-text">
      <p v-if="cluster.capabilities.isLive" class="breaks" data-testid="checkup-age">{{ age }}</p>
      <details v-if="gaps.length > 0">
        <summary>Not checked: {{ gaps.length }}</summary>
        <p v-for="gap in gaps" :key="gap" class="breaks">{{ gap }}</p>
      </details>
    </footer>
  </section>
</template>

<style scoped>
.health {
  container-type: inline-size;
  border-bottom: 1px solid var(--line);
}

.head {
  min-height: 48px;
  padding: var(--gap-3) var(--gap-3) var(--gap-1) var(--gap-4);
}

.row {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto auto;
  align-items: center;
  column-gap: var(--gap-2);
  width: 100%;
  padding: 6px var(--gap-3) 6px var(--gap-4);
  border: 0;
  background: none;
  text-align: left;
  cursor: pointer;
}

.row:hover {
  background: var(--surface-hover);
}

.row:focus-visible {
  outline-offset: -2px;
}

.icon,
.status {
  color: var(--state, var(--text-faint));
}

.passed .icon {
  color: var(--good);
}

.warning {
  --state: var(--warn);
}

.error {
  --state: var(--bad);
}

:is(.warning, .error) :is(.title, .status) {
  font-weight: 600;
}

.summary {
  grid-column: 2 / -1;
  color: var(--text-muted);
}

.open {
  background: var(--ground);
  box-shadow: inset 3px 0 var(--state, var(--line-strong));
}

.body {
  padding: var(--gap-1) var(--gap-4) var(--gap-3);
}

.other {
  padding: var(--gap-1) 0;
  border: 0;
  background: none;
  color: var(--text-muted);
  text-align: left;
  cursor: pointer;
}

.other:hover {
  color: var(--text);
}

.problems > * + * {
  padding-top: var(--gap-2);
  border-top: 1px solid var(--line);
}

.tolerance {
  margin-top: calc(-1 * var(--gap-3));
}

.foot {
  padding: var(--gap-2) var(--gap-4) var(--gap-3);
}

summary {
  padding-block: var(--gap-1);
  cursor: pointer;
}

/* The title of a check must not be cut off. */
@container (max-width: 300px) {
  .row {
    grid-template-columns: auto minmax(0, 1fr) auto;
    column-gap: 6px;
    padding-inline: var(--gap-3);
  }

  .head,
  .body,
  .foot {
    padding-inline: var(--gap-3);
  }

  .arrow {
    display: none;
  }
}
</style>

<script setup lang="ts">
import { PackageCheck, RotateCw, X } from '@lucide/vue';
import { computed, onUnmounted, reactive, ref, watch } from 'vue';
import type { Stuck } from '../../../agent/core/rolling/placement.ts';
import { USUAL_PATIENCE_S, type RollingPlan, type RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { turnWords } from '../../../agent/core/rolling/words.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Views from '../../shared/ui/Views.vue';
import { count } from '../../shared/words/time.ts';
import { changePlanning, planning, type Planning } from './planning.ts';

/** Plans a rolling update or reboot, asks about the guests that cannot move, and begins the run. */
const { cluster, planned } = defineProps<{ cluster: ClusterView; planned: Planning }>();

const KINDS = [
  { value: 'update', text: 'Update', icon: PackageCheck },
  { value: 'reboot', text: 'Reboot only', icon: RotateCw },
] as const;
const CHOICES: Readonly<Record<Stuck['choices'][number], (one: Stuck) => string>> = {
  'copy-disks': () => 'Migrate with local disks, and migrate back afterward',
  migrate: () => 'Migrate anyway',
  'shut-down': ({ isInterrupted }) =>
    isInterrupted === true ? 'Allow the interruption' : 'Shut down and restart afterward',
  'skip-node': ({ node }) => `Skip ${node}`,
};

const headlineOf = ({ isInterrupted, name, node }: Stuck): string =>
  isInterrupted === true
    ? `Maintenance on ${node} will interrupt ${name}.`
    : `${name} cannot be migrated off ${node} automatically.`;

const kind = ref(planned.kind);
const holds = ref(false);
const skip = ref(planned.skip);
const accepts = ref<string[]>([]);
/** A guest that is to be shut down is not stuck in the next plan, and its question must stay. */
const decided = reactive(new Map<string, Stuck>());
const idsWith = (choice: Stuck['chosen']): string[] =>
  [...decided.values()].flatMap(({ chosen, id }) => (chosen === choice ? id : []));
const request = computed<RollingRequest>(() => ({
  kind: kind.value,
  nodes: [],
  skip: [...skip.value],
  holds: holds.value,
  copyDisks: idsWith('copy-disks'),
  migrate: idsWith('migrate'),
  shutDown: idsWith('shut-down'),
  accepts: [...accepts.value],
  patienceS: USUAL_PATIENCE_S,
}));
const stuck = computed(() => {
  const asked = planned.plan?.stuck ?? [];
  // HA may interrupt one service in several turns, and each of them has its question.
  return [...asked, ...[...decided.values()].filter(({ id }) => !asked.some((one) => one.id === id))]
    .filter(({ node }) => !skip.value.includes(node))
    .map((one) => ({ ...one, chosen: decided.get(one.id)?.chosen ?? null }))
    .sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
});

function choose(one: Stuck, choice: Stuck['choices'][number]): void {
  if (choice === 'skip-node') skip.value = [...skip.value, one.node];
  else decided.set(one.id, { ...one, chosen: choice });
}

const toggle = (name: string): void =>
  void (skip.value = skip.value.includes(name) ? skip.value.filter((one) => one !== name) : [...skip.value, name]);

let isOpen = true;
onUnmounted(() => (isOpen = false));
function show(plan: RollingPlan): void {
  const moving = plan.nodes.find(({ guests, services }) => guests.length + services.length > 0);
  const shown = plan.nodes.find(({ name }) => name === planned.shown) ?? moving ?? plan.nodes[0];
  if (isOpen) changePlanning({ plan, shown: shown?.name ?? null });
}

const asking = useCall();
const beginning = useCall();
const ask = (): Promise<void> =>
  asking.runLatest(async () => show(await backend.planRolling(cluster.id, request.value)));
watch(request, ask, { immediate: true });

const begin = (): Promise<boolean> =>
  beginning.run(async () => {
    const plan = await backend.beginRolling(cluster.id, request.value);
    if (plan.isPossible) return void (planning.value = null);
    show(plan);
    throw new Error('The cluster has changed since this plan was created. Nothing was started. Review the new plan.');
  });

/** Lists the planned nodes first, in the order of the run. The nodes that are left out follow. */
const rows = computed(() => {
  const turns = planned.plan?.nodes ?? [];
  const others = cluster.members.filter(({ name }) => !turns.some((turn) => turn.name === name));
  return [
    ...turns.map((turn, index) => ({ name: turn.name, number: `${index + 1}.`, lines: turnWords(turn) })),
    ...others.map(({ name }) => ({ name, number: '', lines: null })),
  ];
});
/** Several nodes may have the same objection, and one answer serves them all. */
const objections = computed(() => [...Map.groupBy(planned.plan?.objections ?? [], ({ key }) => key)]);
const obstacles = computed(
  () => planned.plan?.obstacles.filter((one) => !planned.plan?.objections.some(({ text }) => text === one)) ?? [],
);
const faults = computed(() => [...new Set(planned.plan?.known.map(({ text }) => text))]);
const isPossible = computed(() => planned.plan?.isPossible === true && asking.error.value === null);
</script>

<template>
  <section
    class="side-section stack-3"
    aria-labelledby="plan-title"
    data-testid="rolling-plan"
    :aria-busy="asking.busy.value"
  >
    <header class="row-2 spread">
      <h2 id="plan-title" class="title-m">Rolling maintenance</h2>
      <IconButton label="Close the plan" :icon="X" @click="planning = null" />
    </header>
    <Views
      v-if="cluster.capabilities.realMachines"
      v-model="kind"
      class="kinds"
      :views="KINDS"
      label="Maintenance type"
    />
    <p class="muted small-text">
      Each node in turn is drained and then {{ kind === 'update' ? 'updated and rebooted' : 'rebooted' }}. Guests are
      migrated back afterward, and HA places its other resources by its own rules. Nothing changes until you start.
      <template v-if="!cluster.capabilities.realMachines">Simulated nodes have no packages to update.</template>
      <template v-if="cluster.capabilities.rollingBy === 'app'"
        >The rolling update or reboot pauses while this app is closed.</template
      >
    </p>

    <Banner v-if="asking.error.value !== null" tone="bad">{{ asking.error.value }}</Banner>
    <Banner v-if="obstacles.length > 0" tone="warn" data-testid="plan-obstacles">
      <div class="stack-1"><p v-for="obstacle in obstacles" :key="obstacle">{{ obstacle }}</p></div>
    </Banner>
    <div
      v-for="[key, same] in objections"
      :key="key"
      class="stuck stack-1"
      :class="{ open: !accepts.includes(key) }"
      :data-testid="`objection-${key}`"
    >
      <p class="breaks">{{ same[0]?.text }}</p>
      <p v-if="same.length > 1" class="muted small-text">
        This also applies to {{ count(same.length - 1, 'other node') }}.
      </p>
      <label class="row-2"><input v-model="accepts" type="checkbox" :value="key" />Accept</label>
    </div>
    <fieldset
      v-for="one in stuck"
      :key="`${one.id} ${one.node}`"
      class="stuck stack-1"
      :class="{ open: one.chosen === null }"
      :data-testid="`stuck-${one.id}`"
    >
      <legend class="unseen">{{ one.name }}</legend>
      <p class="breaks"><strong>{{ headlineOf(one) }}</strong> {{ one.reason }}</p>
      <label v-for="choice in one.choices" :key="choice" class="row-2">
        <input
          type="radio"
          :name="`stuck-${one.id}-${one.node}`"
          :checked="one.chosen === choice"
          @change="choose(one, choice)"
        />
        {{ CHOICES[choice](one) }}
      </label>
    </fieldset>

    <ul class="turns stack-1">
      <li
        v-for="{ lines, name, number } in rows"
        :key="name"
        class="turn"
        :class="{ shown: name === planned.shown }"
        :data-testid="`plan-of-${name}`"
        @pointerenter="lines !== null && changePlanning({ shown: name })"
        @focusin="lines !== null && changePlanning({ shown: name })"
      >
        <label class="row-2">
          <input type="checkbox" :checked="!skip.includes(name)" @change="toggle(name)" />
          <strong class="breaks">{{ number }} {{ name }}</strong>
          <span v-if="skip.includes(name)" class="muted small-text">skipped</span>
        </label>
        <p v-for="line in lines" :key="line" class="line muted small-text breaks">{{ line }}</p>
      </li>
    </ul>
    <details v-if="faults.length > 0" class="small-text">
      <summary class="muted">
        The cluster already has {{ count(faults.length, 'fault') }}, which the rolling update or reboot ignores
      </summary>
      <p v-for="fault in faults" :key="fault" class="line breaks">{{ fault }}</p>
    </details>
    <label class="row-2"
      ><input v-model="holds" type="checkbox" />Pause after draining each node (for firmware updates)</label
    >

    <Banner v-if="beginning.error.value !== null" tone="bad">{{ beginning.error.value }}</Banner>
    <div class="begin row-2">
      <Button variant="primary" :disabled="!isPossible || asking.busy.value" data-testid="begin-rolling" @click="begin">
        {{ kind === 'update' ? 'Update' : 'Reboot' }} {{ count(cluster.members.length - skip.length, 'node') }}
      </Button>
      <Button variant="ghost" :busy="asking.busy.value" @click="ask">
        {{ asking.busy.value ? 'Checking the nodes' : 'Refresh plan' }}
      </Button>
    </div>
  </section>
</template>

<style scoped>
.kinds {
  align-self: flex-start;
}

input {
  flex: none;
  margin: 0;
  accent-color: var(--accent-fill);
}

.stuck {
  min-width: 0;
  margin: 0;
  padding: var(--gap-3);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
}

.open {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}

/* A long plan must not push its button out of sight. */
.begin {
  position: sticky;
  bottom: 0;
  margin: calc(-1 * var(--gap-2)) calc(-1 * var(--gap-4)) calc(-1 * var(--gap-4));
  padding: var(--gap-3) var(--gap-4);
  border-top: 1px solid var(--line);
  background: var(--surface);
}

.turns {
  margin: 0;
  padding: 0;
  list-style: none;
}

.turn {
  padding: var(--gap-2);
  border-radius: var(--radius-2);
}

.shown {
  background: var(--accent-soft);
}

.line {
  margin: var(--gap-1) 0 0 21px;
}
</style>

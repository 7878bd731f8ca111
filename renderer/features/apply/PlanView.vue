<script setup lang="ts">
import { Server } from '@lucide/vue';
import { computed } from 'vue';
import { formatStep } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import type { ConfPlan } from '../../../electron/host/api.ts';
import DependentAnswers from './DependentAnswers.vue';
import ChangeList from './ChangeList.vue';
import ConsequenceList from './ConsequenceList.vue';
import FailureTimeline from './FailureTimeline.vue';
import PlanDiff from './PlanDiff.vue';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Fold from '../../shared/ui/Fold.vue';

/** Shows the changes of an apply, and its effect on each node. */
const { plan, current, hasFiles } = defineProps<{ plan: ConfPlan; current: string; hasFiles: boolean }>();
/** Whether to disarm high availability during the trial, where the plan offers it. */
const disarmHa = defineModel<boolean>('disarmHa', { required: true });
const raiseTimers = defineModel<boolean>('raiseTimers', { required: true });
defineSlots<{ export(props: { shown: ConfPlan }): unknown }>();
const isHaAsAdvised = computed(() => plan.ha?.canDisarm === true && disarmHa.value === plan.ha.needsDisarm);
/** The method and the sections on the dependents and on the timers say these things already. */
const warnings = computed(() => {
  const shown = plan.timers ? ['dependent-timers'] : [];
  const known = [
    ...plan.repeats.flatMap(({ rules, warning }) => (rules.every((rule) => shown.includes(rule)) ? warning : [])),
    ...(plan.dependents ?? []).map(({ detail }) => detail),
  ];
  return plan.warnings.filter((warning) => !known.includes(warning));
});
const changedTimeline = computed(() => {
  const { timeline = null } = plan;
  return timeline?.steps.some((step) => formatStep(step, timeline).before !== null) === true ? timeline : null;
});
/** The line of the method tells of the restart. */
const consequences = computed(
  () =>
    plan.consequences?.filter(
      ({ isDegraded, topic, trend }) =>
        topic !== 'restart' &&
        (topic !== 'outage' || changedTimeline.value === null) &&
        (trend !== 'same' || isDegraded),
    ) ?? [],
);
/** The line of the method already says what happens on these nodes. */
const usual = computed(() => {
  const groups = Map.groupBy(plan.nodes, ({ effect }) => effect);
  const [most = []] = [...groups.values()].sort((a, b) => b.length - a.length);
  return most.length < 2 ? [] : most.filter(({ drift }) => drift === null);
});
const exceptions = computed(() => plan.nodes.filter((node) => !usual.value.includes(node)));
const METHODS = {
  reload: { tone: 'quiet', name: 'No restart', words: 'All nodes reload the configuration.' },
  'rolling-restart': {
    tone: 'warn',
    name: 'Rolling restart',
    words: 'The cluster engine restarts on one node at a time. The cluster keeps quorum.',
  },
  'whole-restart': {
    tone: 'bad',
    name: 'Restart of all nodes',
    words: 'The cluster engine restarts on all nodes at once. There is no quorum until they have rejoined.',
  },
} as const;
</script>

<template>
  <div class="plan" data-testid="apply-plan">
    <PlanDiff :before="current" :after="plan.text" />
    <Banner v-if="warnings.length > 0" tone="warn" data-testid="plan-warnings">
      <ul class="stack-1" aria-label="Warnings">
        <li v-for="warning in warnings" :key="warning">{{ warning }}</li>
      </ul>
    </Banner>
    <Banner v-if="plan.ha !== null" :tone="isHaAsAdvised ? 'accent' : 'warn'" data-testid="plan-ha">
      <p>
        {{ plan.ha.sentence }}
        <template v-if="plan.ha.canDisarm && !plan.ha.needsDisarm"
          >This change keeps quorum, so HA can stay armed.</template
        >
      </p>
      <p v-if="plan.ha.advice !== null">{{ plan.ha.advice }}</p>
      <label v-if="plan.ha.canDisarm" class="option">
        <input v-model="disarmHa" type="checkbox" data-testid="disarm-ha" />
        Disarm HA until the change is kept or rolled back. It is armed again automatically.
      </label>
      <p v-if="disarmHa && plan.ha.warningWhileDisarmed" class="while-disarmed" data-testid="while-disarmed">
        {{ plan.ha.warningWhileDisarmed }}
      </p>
    </Banner>
    <p class="method">
      <Badge :tone="METHODS[plan.method].tone">{{ METHODS[plan.method].name }}</Badge>
      <span class="fills">
        {{ METHODS[plan.method].words }}
        <template v-if="hasFiles && plan.method === 'whole-restart'"
          >/etc/pve is read-only during that time.</template
        ></span
      >
      <slot name="export" :shown="plan" />
    </p>
    <Banner v-if="plan.merged" tone="accent">
      The file was changed on the cluster after you opened it. This plan includes both changes.
    </Banner>
    <section>
      <h3>Changes</h3>
      <ChangeList
        :differences="plan.changes"
        :from-version="plan.fromVersion"
        :to-version="plan.version === 0 ? null : plan.version"
      />
    </section>
    <section v-if="plan.timers !== undefined" data-testid="plan-timers">
      <h3>Dependent timers</h3>
      <ul class="stack-1">
        <li v-for="{ fromS, name, toS, why } in plan.timers.changes" :key="`${name} ${fromS}`">
          {{ name }}: {{ fromS }} s → <strong>{{ toS }} s</strong>. <span class="muted">{{ why }}</span>
        </li>
      </ul>
      <label class="option">
        <input v-model="raiseTimers" type="checkbox" data-testid="raise-timers" />
        Raise these timers before the file is installed. A rollback restores them too.
      </label>
      <p v-for="step in plan.timers.manual" :key="step" class="drift manual">{{ step }}</p>
    </section>
    <section v-if="changedTimeline !== null">
      <h3>After a node failure</h3>
      <FailureTimeline :timeline="changedTimeline" />
    </section>
    <section v-if="consequences.length > 0">
      <h3>Consequences</h3>
      <ConsequenceList :rows="consequences" />
    </section>
    <section v-if="exceptions.length > 0">
      <h3>Actions on {{ usual.length === 0 ? 'each node' : 'some nodes' }}</h3>
      <ul class="stack-1">
        <li v-for="node in exceptions" :key="node.nodeId" :data-testid="`plan-node-${node.name}`">
          <strong>{{ node.name }}</strong> {{ node.effect }}
          <span v-if="node.drift !== null" class="drift">It {{ node.drift }}.</span>
        </li>
      </ul>
    </section>
    <Fold
      v-if="usual.length > 0"
      :text="exceptions.length === 0 ? 'Actions on each node' : 'Actions on the other nodes'"
      :icon="Server"
      data-testid="plan-nodes"
    >
      <ul class="stack-1">
        <li v-for="node in usual" :key="node.nodeId" :data-testid="`plan-node-${node.name}`">
          <strong>{{ node.name }}</strong> {{ node.effect }}
        </li>
      </ul>
    </Fold>
    <section v-if="plan.dependents?.some(({ verdict }) => verdict === 'warns' || verdict === 'follows')">
      <h3>Affected services</h3>
      <DependentAnswers :answers="plan.dependents" />
    </section>
  </div>
</template>

<style scoped>
.plan {
  display: flex;
  flex-direction: column;
  gap: var(--gap-5);
}

.option {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
  cursor: pointer;
}

.while-disarmed,
.manual {
  margin-top: var(--gap-2);
}

.option input {
  flex: none;
  margin-top: 3px;
}

.method {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-3);
}

.method :deep(button) {
  margin: -4px 0;
}

h3 {
  margin-bottom: var(--gap-2);
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

.drift {
  color: var(--warn);
}
</style>

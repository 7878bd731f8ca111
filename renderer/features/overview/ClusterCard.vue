<script setup lang="ts">
import { computed } from 'vue';
import { verdictTone } from '../../../agent/core/health/presenter/label.ts';
import { nameVersionFirst } from '../../../agent/core/conf/version-words.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { describeAlarm } from '../../../agent/core/health/presenter/alarm.ts';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import { useNow } from '../../shared/design/environment.ts';
import { captureOf, fragmentOf } from '../../shared/routing/address.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { brokenIn } from '../../shared/words/member-links.ts';
import { nodeFacts } from '../diagram/node-facts.ts';
import { offerRepair } from '../../shared/stores/repair-offer.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import Name from '../../shared/ui/Name.vue';
import { softwareWords, votesWords } from '../../shared/words/cluster-words.ts';
import { count } from '../../shared/words/time.ts';

const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const tone = computed(() => verdictTone(cluster.health));
const nodes = computed(() => nodeFacts(cluster, brokenIn(cluster), fleet.reportOf));
const address = computed(() => fragmentOf({ screen: 'topology', rest: '', cluster: cluster.id, query: {} }));
const guests = computed(() => {
  const known = cluster.members.flatMap((member) => member.guests ?? []);
  return known.length === 0 ? null : known.reduce((sum, one) => sum + one, 0);
});
const isCapture = computed(() => captureOf(cluster.id) !== null);
const repair = computed(() => (cluster.health.isSound || isCapture.value ? null : offerRepair(cluster)));
const now = useNow();
const alarm = computed(() => describeAlarm(cluster.health.alarm, isCapture.value ? undefined : now.value));
const about = computed(() =>
  [
    ...(isCapture.value ? ['Not live'] : []),
    cluster.simulated === true ? 'Simulated' : softwareWords(cluster),
    count(cluster.members.length, 'node'),
    ...(guests.value === null ? [] : [count(guests.value, 'guest')]),
  ].join(' · '),
);
</script>

<template>
  <div class="place">
    <a class="card" :class="tone" :href="address" :data-testid="`cluster-${cluster.name}`">
      <span class="row-2 spread">
        <Name class="name title-l" :text="cluster.name" />
        <Badge v-if="cluster.health.isSound" :tone="tone" dot>{{ cluster.health.label }}</Badge>
      </span>
      <span class="about truncate">{{ about }}</span>
      <span class="marks">
        <span
          v-for="node in nodes"
          :key="node.nodeId"
          class="mark"
          :class="node.tone"
          :title="`${node.name}: ${node.words}`"
        ></span>
      </span>
      <span class="votes">{{ cluster.reportedBy === null ? 'Last known: ' : '' }}{{ votesWords(cluster) }}</span>
      <span v-if="isExplainedByTrial(cluster)" class="headline"
        >{{ nameVersionFirst(cluster.trial?.version ?? 0) }} is not confirmed yet.</span
      >
      <span v-else-if="!cluster.health.isSound" class="headline">{{ alarm }}</span>
    </a>
    <Button
      v-if="repair !== null"
      size="s"
      class="repair"
      :data-testid="`repair-${cluster.name}`"
      @click="repair.run()"
      >{{ repair.text }}</Button
    >
  </div>
</template>

<style scoped>
/* A link must not contain a button, so the button lies on top of the card. */
.place {
  position: relative;
  height: 100%;
}

.place > .repair {
  position: absolute;
  top: var(--gap-4);
  right: var(--gap-4);
}

.card:has(+ .repair) .name {
  margin-right: 88px;
}

.card {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  height: 100%;
  padding: var(--gap-4);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-1);
  color: var(--text);
  text-decoration: none;
}

.card:hover {
  border-color: var(--line-control);
  box-shadow: var(--shadow-2);
}

.card.warn {
  border-color: var(--warn-line);
}

.card.bad {
  border-color: var(--bad-line);
}

.about,
.votes {
  color: var(--text-muted);
}

.marks {
  display: flex;
  flex-wrap: wrap;
  gap: 4px;
  padding: var(--gap-1) 0;
}

.mark {
  width: 14px;
  height: 14px;
  border-radius: 4px;
  background: color-mix(in oklab, var(--good) 55%, var(--surface-raised));
}

.mark.warn {
  background: var(--warn);
}

.mark.bad {
  background: var(--bad);
}

.mark.quiet {
  background: var(--quiet-line);
}

.headline {
  font-weight: 500;
}
</style>

<script setup lang="ts">
import { X } from '@lucide/vue';
import { computed, watch } from 'vue';
import { listNics, listSwitches, nicKey, switchKey } from '../../../agent/core/health/topology/cabling.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { linksOf } from '../addresses/choices.ts';
import { offersDrill } from '../drill/drill-state.ts';
import Badge from '../../shared/ui/Badge.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Name from '../../shared/ui/Name.vue';
import { count } from '../../shared/words/time.ts';
import FailureEffects from '../may-stop/FailureEffects.vue';
import DialogButton from '../../shared/ui/DialogButton.vue';
import { describeOutcome, isFailure, outcomeOf, QDEVICE_KEY, toDrillFault } from './outcome.ts';
import { failLink, toggleFailed, togglePart, whatIf } from './what-if.ts';

/** Says what would happen if the chosen parts failed. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const links = computed(() => linksOf(cluster));
const chosen = computed(() => cluster.members.filter(({ nodeId }) => whatIf.value?.nodeIds.includes(nodeId) === true));
const cabled = computed(() =>
  cluster.topology.nodes.map(({ cabling, nodeId }, place) => ({
    nodeId,
    name: cluster.members[place]?.name,
    devices: [...(cabling?.links ?? []), ...(cabling?.qdevice ? [cabling.qdevice] : [])].map(({ device }) => device),
  })),
);
/** All switches and the QDevice are offered. A NIC is chosen in the cabling view, and only listed here. */
const parts = computed(() => {
  const nics = cabled.value.flatMap(({ devices, name, nodeId }) =>
    devices.flatMap(listNics).map((nic) => [nicKey(nodeId, nic), `${nic.name} of ${name}`] as const),
  );
  return new Map([
    ...listSwitches(cabled.value.flatMap(({ devices }) => devices)).map((own) => [switchKey(own), own.name] as const),
    ...(cluster.quorum.witness === undefined ? [] : [[QDEVICE_KEY, 'QDevice'] as const]),
    ...nics.filter(([key]) => whatIf.value?.parts.includes(key)),
  ]);
});
const hasUnknownSwitches = computed(
  () =>
    whatIf.value?.parts.some((key) => key.startsWith('switch ')) === true &&
    cabled.value.some(
      ({ devices }) => devices.length === 0 || devices.flatMap(listNics).some(({ neighbor }) => !neighbor),
    ),
);
const outcome = computed(() =>
  whatIf.value !== null && isFailure(whatIf.value) ? outcomeOf(cluster, whatIf.value) : null,
);
const fault = computed(() =>
  whatIf.value !== null && outcome.value?.quorate && offersDrill(cluster) ? toDrillFault(cluster, whatIf.value) : null,
);
// During a drill the diagram shows the real state.
watch(
  () => cluster.drill?.last.id,
  () => (whatIf.value = null),
);
const failedIds = computed(() => chosen.value.filter(({ status }) => !status.isOut).map(({ nodeId }) => nodeId));
</script>

<template>
  <section v-if="whatIf !== null" class="panel" aria-labelledby="what-if-title" data-testid="what-if">
    <header class="head">
      <h2 id="what-if-title">Failure simulation</h2>
      <IconButton label="Close" :icon="X" @click="whatIf = null" />
    </header>
    <p class="muted small-text">Select nodes, a link, or hardware in the cabling view. The cluster is not changed.</p>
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
      <button
        v-for="[key, name] in parts"
        :key="key"
        type="button"
        class="chip"
        :class="{ on: whatIf.parts.includes(key) }"
        :aria-pressed="whatIf.parts.includes(key)"
        @click="togglePart(key)"
      >
        <Name :text="name" />
      </button>
    </p>
    <div v-if="outcome !== null" class="outcome stack-2" role="status" data-testid="what-if-outcome">
      <p class="line">
        <Badge :tone="outcome.quorate ? 'good' : 'bad'" dot>{{ describeOutcome(outcome) }}</Badge>
        <span v-if="!outcome.lacksStores"
          >{{ outcome.votes }} of {{ count(cluster.quorum.expectedVotes, 'vote') }},
          {{ cluster.quorum.quorum }} needed</span
        >
      </p>
      <p v-for="words in outcome.stops" :key="words" class="muted">{{ words }}</p>
      <p v-if="hasUnknownSwitches" class="muted">Some NICs have no known switch. They may fail too.</p>
      <FailureEffects
        v-if="!outcome.lacksStores && (failedIds.length + outcome.cutOff.length > 0 || !outcome.quorate)"
        :cluster="cluster"
        :failed="failedIds"
        :cut-off="outcome.cutOff"
        :is-quorate="outcome.quorate"
      />
      <p v-if="fault !== null">
        <DialogButton size="s" data-testid="what-if-drill" :dialog="{ kind: 'drill', clusterId: cluster.id, fault }"
          >Run as a drill…</DialogButton
        >
      </p>
    </div>
  </section>
</template>

<style scoped>
.panel {
  padding: var(--gap-3) var(--gap-4) var(--gap-4);
  border-bottom: 1px solid var(--line);
  background: var(--accent-soft);
}

.head {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: 28px;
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
</style>

<script setup lang="ts">
import { useTimeoutFn } from '@vueuse/core';
import { computed, shallowRef, watch } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { formatSpan } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import { formatTargets, type Effect, type FailureForecast } from '../../../agent/core/health/forecast/effects.ts';
import { forecastGuests } from '../../../agent/core/health/forecast/guests.ts';
import { forecastMembership, nameNodes } from '../../../agent/core/health/forecast/membership.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { steady } from '../../shared/ui/steady.ts';
import { findGuest, formatGuestNames, isInHa, runs } from '../../shared/words/guest-facts.ts';

/** Says which resources and guests would stop or move. The nodes are asked only while this is shown. */
const { cluster, cutOff, failed, isQuorate } = defineProps<{
  cluster: ClusterView;
  /** The ids of the nodes that fail, and of those that lose contact. */
  failed: readonly number[];
  cutOff: readonly number[];
  isQuorate: boolean;
}>();

/** A user who selects several nodes in a row causes one simulation. */
const PAUSE_MS = 300;
const FATES: Readonly<Record<Effect['fate'], string>> = {
  stops: 'stops',
  unknown: 'cannot be predicted',
  demoted: 'is promoted nowhere',
  moves: 'moves to',
  promoted: 'is promoted on',
  restarts: 'restarts on',
};

const question = steady(() => ({ lost: [...failed, ...cutOff], isQuorate, cutOff }));
const placement = steady(() => [cluster.ringId, cluster.workloads, cluster.topology.pause]);
const forecast = shallowRef<FailureForecast | null>(null);
const { error, runLatest } = useCall();
const pause = useTimeoutFn((ask: () => Promise<void>) => void runLatest(ask), PAUSE_MS, { immediate: false });
let round = 0;
watch(
  [question, placement],
  ([asked]) => {
    const own = (round += 1);
    forecast.value = null;
    error.value = null;
    const ask = async (): Promise<void> => {
      const answer = await backend.forecastFailure(cluster.id, asked.lost, asked.isQuorate, asked.cutOff);
      if (own === round) forecast.value = answer;
    };
    pause.start(ask);
  },
  { immediate: true },
);

const order = Object.keys(FATES);
const effects = computed(() =>
  (forecast.value?.effects ?? []).toSorted((a, b) => order.indexOf(a.fate) - order.indexOf(b.fate)),
);

const guests = useGuests();
function formatName(id: string): string {
  const name = findGuest(guests.guests ?? [], id)?.name ?? null;
  return name === null ? id : `${name} (${id})`;
}
const loss = computed(() => ({ nodeIds: failed, counted: { isQuorate, cutOff } }));
const left = computed(() => forecastMembership(cluster.facts, loss.value));
const withoutHa = computed(() => {
  const running = (guests.guests ?? []).filter((guest) => runs(guest) && !isInHa(guest));
  return forecastGuests(cluster.facts, running, loss.value, left.value);
});
const hasHaGuests = computed(() =>
  cluster.members.some(({ name, nodeId }) => question.value.lost.includes(nodeId) && guests.on(name).some(isInHa)),
);
const lacksGuests = computed(
  () => cluster.capabilities.listGuests && (guests.guests === null || guests.missing.length > 0),
);
</script>

<template>
  <div class="stack-1" data-testid="what-if-effects">
    <ul>
      <li v-if="left.resets.length > 0" class="stops breaks" data-testid="what-if-resets">
        <span class="fate">The watchdog resets</span> {{ listed(nameNodes(cluster.facts, left.resets)) }}
        <span v-if="withoutHa.reset.length > 0" class="reason muted small-text">
          This also stops the guests without HA: {{ formatGuestNames(withoutHa.reset, 10) }}
        </span>
      </li>
      <li v-if="left.possibleResets.length > 0" class="unknown breaks">
        <span class="fate">A watchdog may reset</span> {{ listed(nameNodes(cluster.facts, left.possibleResets)) }}
        <span class="reason muted small-text">The app could not read whether one is armed.</span>
      </li>
      <li v-for="{ name, fate, to, reason } in effects" :key="name" class="breaks" :class="fate">
        <strong>{{ formatName(name) }}</strong> <span class="fate">{{ FATES[fate] }}</span> {{ formatTargets(to) }}
        <span v-if="reason" class="reason muted small-text">{{ reason }}</span>
      </li>
      <li v-if="withoutHa.stopping.length > 0" class="stops breaks" data-testid="what-if-guests">
        <span class="fate">These guests stop:</span> {{ formatGuestNames(withoutHa.stopping, 10) }}
        <span class="reason muted small-text">HA does not manage them.</span>
      </li>
      <li v-if="withoutHa.isolated.length > 0" class="breaks">
        These guests stop only if their node is fenced: {{ formatGuestNames(withoutHa.isolated, 10) }}
      </li>
    </ul>
    <p v-if="lacksGuests" class="muted small-text">The list of guests is incomplete, so more of them may stop.</p>
    <p v-if="error !== null" class="small-text breaks">Cannot predict what HA would do. {{ error }}</p>
    <p v-else-if="forecast === null" class="muted small-text">Asking the cluster what HA would do…</p>
    <p v-else-if="forecast.basis !== ''" class="muted small-text">
      {{ effects.length === 0 ? 'No resource stops or moves.' : '' }}
      <template v-if="forecast.restartsAfter"
        >HA acts {{ formatSpan(forecast.restartsAfter) }} after the failure.</template
      >
      {{ forecast.basis }}
    </p>
    <p v-else-if="hasHaGuests" class="small-text">HA has made no prediction for the guests that it manages there.</p>
  </div>
</template>

<style scoped>
li {
  padding: 2px 0;
}

.reason {
  display: block;
}

:is(.stops, .demoted) .fate {
  color: var(--bad);
}

.unknown .fate {
  color: var(--warn);
}
</style>

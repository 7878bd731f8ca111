<script setup lang="ts">
import { computed } from 'vue';
import type { StopFacts } from '../../../agent/core/may-stop/facts.ts';
import { spread } from '../../../agent/core/may-stop/spread.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { count } from '../../shared/words/time.ts';
import { CONTAINERS_PAUSE } from '../../shared/words/guest-facts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import { lastSpread, useRequest } from './request.ts';

/** Migrates the guests of a node to the others, before it leaves or is switched off. Nothing when there is no guest to migrate. */
const { clusterId, facts } = defineProps<{ clusterId: string; facts: StopFacts }>();
const fleet = useFleet();
const { busy, error, send } = useRequest(clusterId, () => undefined);
/** A guest that does not run can wait for the node's return, but not for that of one that leaves. */
const migrating = computed(() =>
  (facts.guests ?? []).filter(({ ha, runs }) => facts.kind === 'leave' || (runs && ha?.fate !== 'moves')),
);
const moves = computed(() => spread(migrating.value, facts.rooms).moves);
const openedMs = Date.now();
const last = computed(() => lastSpread(fleet.operations, clusterId, openedMs));
const isMigrating = computed(() => last.value?.state === 'running');
/** Why it could not begin, or did not go well. */
const failure = computed(() => error.value ?? last.value?.error ?? null);
const hasContainer = computed(() => migrating.value.some(({ kind, runs }) => kind === 'container' && runs));
</script>

<template>
  <div v-if="moves.length > 0 || isMigrating" class="stack" data-testid="move-away">
    <p v-if="hasContainer" class="muted">{{ CONTAINERS_PAUSE }}</p>
    <p v-if="failure !== null" role="alert">{{ failure }}</p>
    <div>
      <GuardedButton
        size="s"
        :busy="busy || isMigrating"
        data-testid="move-away-ok"
        :why="whyNotNow('control-guests', clusterId)"
        @click="send({ kind: 'spread', moves })"
      >
        <template v-if="isMigrating">Migrating to the other nodes</template>
        <template v-else>Migrate {{ count(moves.length, 'guest') }} to the other nodes first</template>
      </GuardedButton>
    </div>
  </div>
</template>

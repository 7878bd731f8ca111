<script setup lang="ts">
import { computed } from 'vue';
import type { StopFacts } from '../../agent/may-stop/facts.ts';
import { spread } from '../../agent/may-stop/spread.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import { count } from '../words/time.ts';
import { texts } from '../words/texts/guests.ts';
import { lastSpread } from './migrating-away.ts';
import { useOrder } from './request.ts';

/** Moves the guests of a node to the others, before it leaves or is switched off. Nothing when there is no guest to move. */
const { clusterId, facts } = defineProps<{ clusterId: string; facts: StopFacts }>();
const fleet = useFleet();
const { busy, error, send } = useOrder(clusterId, () => undefined);
/** A guest that does not run can wait for the node's return, but not for that of one that leaves. */
const moving = computed(() =>
  (facts.guests ?? []).filter(({ keptBy, runs }) => facts.kind === 'leave' || (runs && keptBy === undefined)),
);
const moves = computed(() => spread(moving.value, facts.rooms).moves);
const openedMs = Date.now();
const last = computed(() => lastSpread(fleet.operations, clusterId, openedMs));
const isMoving = computed(() => last.value?.state === 'running');
/** Why it could not begin, or did not go well. */
const failure = computed(() => error.value ?? last.value?.error ?? null);
const hasContainer = computed(() => moving.value.some(({ kind, runs }) => kind === 'container' && runs));
</script>

<template>
  <div v-if="moves.length > 0 || isMoving" class="stack" data-testid="move-away">
    <p v-if="hasContainer" class="muted">{{ texts.containersPause }}</p>
    <p v-if="failure !== null" role="alert">{{ failure }}</p>
    <div>
      <Button size="s" :busy="busy || isMoving" data-testid="move-away-ok" @click="send({ kind: 'spread', moves })">{{
        isMoving ? texts.movingAway : texts.moveAway(count(moves.length, 'guest'))
      }}</Button>
    </div>
  </div>
</template>

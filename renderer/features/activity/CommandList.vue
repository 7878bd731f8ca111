<script setup lang="ts">
import { SquareTerminal } from '@lucide/vue';
import { useIntervalFn } from '@vueuse/core';
import { computed, ref, shallowRef, watch } from 'vue';
import type { CommandQuery, LoggedCommand } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import { dayOf, isSameDay } from '../../shared/words/time.ts';
import CommandLine from './CommandLine.vue';

/** The commands that this app has run as root, without those that only read. */
const { query } = defineProps<{ query: CommandQuery }>();

const PAGE = 200;
const MAX_SHOWN = 5000;
const REFRESH_MS = 3000;

const limit = ref(PAGE);
const found = shallowRef<{ readonly commands: readonly LoggedCommand[]; readonly total: number } | null>(null);
const commands = computed(() => found.value?.commands ?? []);
const { busy, error, runLatest } = useCall();

const load = (): void => void runLatest(async () => void (found.value = await backend.commandLog(query, limit.value)));
watch([() => query.text, () => query.clusterId, () => query.changesOnly, limit], load, { immediate: true });
useIntervalFn(() => document.hidden || busy.value || load(), REFRESH_MS);
</script>

<template>
  <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
  <Loading v-else-if="found === null" text="Loading the commands" />
  <EmptyState
    v-else-if="found.total === 0"
    :icon="SquareTerminal"
    :title="query.text ? 'No matching commands' : 'No commands yet'"
  >
    Every command that this app runs to change a host appears here, with its exit code and output.
  </EmptyState>
  <template v-for="(entry, index) in commands" :key="entry.id">
    <h2 v-if="!isSameDay(entry.startedMs, commands[index - 1]?.startedMs ?? Date.now())" class="day-heading">
      {{ dayOf(entry.startedMs) }}
    </h2>
    <CommandLine :entry="entry" />
  </template>
  <p v-if="found !== null && found.total > limit && limit < MAX_SHOWN" class="older">
    <Button variant="ghost" @click="limit += PAGE">Show older</Button>
  </p>
</template>

<style scoped>
.older {
  padding: var(--gap-3);
  text-align: center;
}
</style>

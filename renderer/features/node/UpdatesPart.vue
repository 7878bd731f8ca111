<script setup lang="ts">
import { Package, RefreshCw, ScrollText } from '@lucide/vue';
import { computed, shallowRef } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { Upgrade } from '../../../agent/core/updates/upgrade.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { useNow } from '../../shared/design/environment.ts';
import Part from '../guests/page/Part.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Fold from '../../shared/ui/Fold.vue';
import { count, duration, momentWords } from '../../shared/words/time.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import type { SeenSoftware } from './software.ts';

const { hostId, look, software } = defineProps<{
  software: SeenSoftware | null;
  /** Why `software` is missing or old. */
  gap: string | null;
  /** Null while the host cannot be asked. */
  hostId: string | null;
  look: () => Promise<void>;
}>();

/** The table begins with so many rows. */
const FIRST = 12;
const ENDINGS: Readonly<Record<Upgrade['state'], string>> = {
  'not-begun': 'has not run',
  running: 'is still running',
  done: 'succeeded',
  refused: 'was refused',
  failed: 'failed',
  interrupted: 'was interrupted',
};

const now = useNow();
const showsAll = shallowRef(false);
const waiting = computed(() => (software?.waiting.ok === true ? software.waiting.value : null));
const summary = computed(() => {
  if (software === null || waiting.value === null) return '';
  const { length } = waiting.value.updates;
  const ageMs = (software.listsAgeS ?? 0) * 1000 + Math.max(0, now.value - software.seenMs);
  const fetched = ageMs < 60_000 ? 'just now' : `${duration(ageMs - (ageMs % 60_000))} ago`;
  return `${length === 0 ? 'No updates available' : count(length, 'update available', 'updates available')}. The package lists were refreshed ${fetched}.`;
});
const notes = computed(() => {
  if (waiting.value === null) return [];
  const { keptBack, removals, restarts, updates } = waiting.value;
  return [
    removals.length > 0 && `The update removes ${listed(removals)}.`,
    restarts.length > 0 && `The update restarts ${listed(restarts)}.`,
    keptBack.length > 0 && `apt will keep back ${listed(keptBack)}: a package is on hold, or a dependency is missing.`,
    updates.length > 0 && software?.byHand,
  ].filter((note) => typeof note === 'string');
});

/** The outcome of the last refresh. */
const problems = shallowRef<readonly string[]>([]);
async function refresh(): Promise<void> {
  if (hostId === null) return;
  problems.value = [];
  const refreshed = await backend.refreshPackageLists(hostId).catch(asError);
  problems.value =
    refreshed instanceof Error ? [refreshed.message] : refreshed.problems.map(({ sentence }) => sentence);
  await look();
}
</script>

<template>
  <Part title="Updates" data-testid="node-updates">
    <template #action>
      <GuardedButton
        v-if="software?.manager"
        size="s"
        :icon="RefreshCw"
        :disabled="hostId === null"
        data-testid="refresh-lists"
        :why="hostId && whyNotNow('refresh-packages', hostId)"
        @click="refresh"
      >
        Refresh package lists
      </GuardedButton>
    </template>
    <p v-if="gap !== null" class="muted breaks">
      {{ software === null ? 'Available updates are unknown. ' : '' }}{{ gap }}
    </p>
    <p v-else-if="software === null" class="muted" role="status">Loading the package list</p>
    <Banner v-for="problem in problems" :key="problem" tone="warn">{{ problem }}</Banner>
    <p v-if="software !== null && !software.waiting.ok" class="muted breaks">{{ software.waiting.error }}</p>
    <template v-if="waiting !== null">
      <Banner v-if="waiting.refusal !== null" tone="warn"
        >This update cannot be installed from here. {{ waiting.refusal }}</Banner
      >
      <Banner v-if="waiting.unfinished.length > 0" tone="warn">
        dpkg has not finished installing {{ listed(waiting.unfinished) }}: an installation is in progress or was
        interrupted.
      </Banner>
      <p>{{ summary }}</p>
      <p v-for="note in notes" :key="note" class="muted breaks">{{ note }}</p>
      <table v-if="waiting.updates.length > 0" class="full-table updates" aria-label="Available updates">
        <thead>
          <tr class="faint small-text">
            <th scope="col">Package</th>
            <th scope="col">Installed</th>
            <th scope="col">New</th>
          </tr>
        </thead>
        <tbody>
          <tr
            v-for="({ name, from, to }, at) in showsAll ? waiting.updates : waiting.updates.slice(0, FIRST)"
            :key="at"
          >
            <th scope="row">{{ name }}</th>
            <td class="muted" :class="{ mono: from !== null }">{{ from ?? 'not installed' }}</td>
            <td class="mono">{{ to }}</td>
          </tr>
        </tbody>
      </table>
      <p v-if="waiting.updates.length > FIRST">
        <Button size="s" variant="ghost" :icon="Package" @click="showsAll = !showsAll">
          {{ showsAll ? 'Show fewer' : `Show all ${waiting.updates.length}` }}
        </Button>
      </p>
    </template>
    <template v-if="software?.lastUpdate">
      <Fold
        :icon="ScrollText"
        :text="`The last update started ${momentWords(software.lastUpdate.begunMs)} and ${ENDINGS[software.lastUpdate.state]}`"
      >
        <pre class="output mono" tabindex="0">{{ software.lastUpdate.lines.join('\n') || 'No output.' }}</pre>
      </Fold>
      <p v-if="software.lastUpdate.reason !== null" class="muted breaks">{{ software.lastUpdate.reason }}</p>
    </template>
  </Part>
</template>

<style scoped>
.updates {
  max-width: 900px;
  table-layout: fixed;
}

th,
td {
  padding: var(--gap-1) var(--gap-3) var(--gap-1) 0;
  border-bottom: 1px solid var(--line);
  font-weight: 400;
  text-align: left;
  overflow-wrap: anywhere;
}

.output {
  max-height: 360px;
  margin: var(--gap-1) 0 0;
  padding: var(--gap-3);
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--surface);
}
</style>

<script setup lang="ts">
import { CircleAlert, FileText, FileUp, X } from '@lucide/vue';
import { goTo } from '../routing/route.ts';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import Loading from '../ui/Loading.vue';
import { chooseLogs, closeLogs, dropped } from './dropped-logs.ts';
import IncidentList from './IncidentList.vue';

/** The incidents of saved logs. */
const MOST_NAMES = 4;

function close(): void {
  closeLogs();
  goTo({ screen: 'timeline', rest: '' });
}

const withRest = (names: string, more: number): string => (more > 0 ? `${names} and ${more} more` : `${names}`);

const HOW_TO_SAVE_LOGS =
  'Drop log files, a folder, an archive or a support bundle here, or paste log lines. They stay on this computer.';
</script>

<template>
  <EmptyState v-if="dropped === null" :icon="FileUp" title="No files are open">
    {{ HOW_TO_SAVE_LOGS }}
    <template #action><Button @click="chooseLogs(false)">Log files or support bundle…</Button></template>
  </EmptyState>
  <div v-else class="stack-0 full-height">
    <p class="source row-2" data-testid="from-files">
      <FileText class="icon icon-16" aria-hidden="true" />
      <span class="fills breaks">
        <b>Based on log files, not on a connected cluster:</b>
        {{ withRest(dropped.names.slice(0, MOST_NAMES).join(', '), dropped.names.length - MOST_NAMES) }}
      </span>
      <Button size="s" :icon="X" @click="close()">Close files</Button>
    </p>
    <div class="fills-down">
      <Loading v-if="dropped.progress.kind === 'reading'" :text="`Reading the files: ${dropped.progress.percent} %`" />
      <EmptyState
        v-else-if="dropped.progress.kind === 'failed'"
        :icon="CircleAlert"
        tone="bad"
        title="Could not analyze the files"
      >
        <p class="breaks">{{ dropped.progress.message }}</p>
        <p>{{ HOW_TO_SAVE_LOGS }}</p>
        <template #action><Button @click="chooseLogs(false)">Log files or support bundle…</Button></template>
      </EmptyState>
      <IncidentList v-else :explanation="dropped.progress.explanation" :cluster="null" :error="null" :busy="false" />
    </div>
  </div>
</template>

<style scoped>
.source {
  flex: none;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.source > .icon {
  color: var(--accent);
}

.source b {
  font-weight: 600;
}
</style>

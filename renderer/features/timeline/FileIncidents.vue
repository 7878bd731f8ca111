<script setup lang="ts">
import { FileText, FileUp, X } from '@lucide/vue';
import { goTo } from '../../shared/routing/route.ts';
import { chooseFiles } from '../../shared/stores/intake.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import { dropped } from './dropped-logs.ts';
import IncidentList from './IncidentList.vue';

/** The incidents of saved logs. */
const MOST_NAMES = 4;

function close(): void {
  dropped.value = null;
  goTo({ screen: 'timeline', rest: '' });
}

const withRest = (names: string, more: number): string => (more > 0 ? `${names} and ${more} more` : `${names}`);

const HOW_TO_SAVE_LOGS =
  'Drop log files, a folder, an archive or a support bundle here, or paste log lines. They stay on this computer.';
</script>

<template>
  <EmptyState v-if="dropped === null" :icon="FileUp" title="No files are open">
    {{ HOW_TO_SAVE_LOGS }}
    <template #action><Button @click="chooseFiles({ wanted: 'logs' })">Log files or support bundle…</Button></template>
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
      <IncidentList :explanation="dropped.explanation" :cluster="null" :error="null" :busy="false" />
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

<script setup lang="ts">
import { computed, ref } from 'vue';
import type { LoggedCommand } from '../../../electron/host/api.ts';
import Badge from '../../shared/ui/Badge.vue';
import FoldMark from '../../shared/ui/FoldMark.vue';
import Name from '../../shared/ui/Name.vue';
import { bytes, clockTime, wholeTime } from '../../shared/words/time.ts';

/** One entry of the command log. Its whole text and its output open on click. */
const { entry } = defineProps<{ entry: LoggedCommand }>();
const open = ref(false);

const result = computed(() => {
  const { endedMs, exitCode, kind } = entry;
  if (kind === 'terminal') return { tone: 'quiet', text: 'console' } as const;
  if (exitCode !== null) return { tone: exitCode === 0 ? 'quiet' : 'warn', text: `exit ${exitCode}` } as const;
  return endedMs === null
    ? ({ tone: 'quiet', text: 'no result' } as const)
    : ({ tone: 'warn', text: 'failed' } as const);
});

/** Most commands begin with libraries and guards, which say nothing about this one. */
const summary = computed(() => {
  if (entry.kind === 'agent-call') return `Agent request: ${entry.command}`;
  if (entry.change !== undefined) return entry.change.commands.join('; ') || entry.change.purpose;
  const lines = entry.command.split('\n').map((line) => line.trim());
  const own = lines.filter(
    (line) => !/^(?:\. \S+|[{}].{0,5}|#.*|export PATH.*|.* \|\| \{ echo .*; exit \d+; \}|)$/.test(line),
  );
  return (own.length > 0 ? own : lines).join('; ');
});
const details = computed(() => {
  const { by, change, count, operation } = entry;
  const purpose = change !== undefined && change.commands.length > 0 ? change.purpose : [];
  return [purpose, operation ?? [], by, count === undefined ? [] : `${count} times`].flat().join(' · ');
});
</script>

<template>
  <article class="command" data-testid="logged-command">
    <button type="button" class="head" :aria-expanded="open" @click="open = !open">
      <time
        class="mono muted"
        :datetime="new Date(entry.startedMs).toISOString()"
        :title="wholeTime(entry.startedMs)"
        >{{ clockTime(entry.startedMs) }}</time
      >
      <span><Badge :tone="result.tone">{{ result.text }}</Badge></span>
      <Name :text="entry.host" />
      <span class="what stack-0">
        <span class="truncate" :class="{ mono: summary !== entry.change?.purpose }">{{ summary }}</span>
        <span class="muted small-text truncate">{{ details }}</span>
      </span>
      <FoldMark :open="open" />
    </button>
    <div v-if="open" class="more stack-2">
      <pre>{{ entry.command }}</pre>
      <p v-if="entry.inputBytes !== undefined" class="muted small-text">
        Input: {{ bytes(entry.inputBytes) }}, not recorded.
      </p>
      <p v-if="entry.kind === 'terminal'" class="muted small-text">What was typed is not recorded.</p>
      <pre v-if="entry.output !== ''" class="muted">{{ entry.output }}</pre>
    </div>
  </article>
</template>

<style scoped>
.command {
  border-bottom: 1px solid var(--line);
}

.head {
  display: grid;
  grid-template-columns: 64px 84px 104px minmax(0, 1fr) 16px;
  gap: var(--gap-3);
  align-items: baseline;
  width: 100%;
  padding: var(--gap-2);
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
  cursor: pointer;
}

.head:hover {
  background: var(--surface-hover);
}

.what {
  min-width: 0;
}

.more {
  padding: 0 var(--gap-2) var(--gap-3);
}

pre {
  margin: 0;
  padding: var(--gap-2) var(--gap-3);
  border-radius: var(--radius-2);
  background: var(--surface);
  font: var(--type-code);
  overflow-wrap: anywhere;
  white-space: pre-wrap;
}
</style>

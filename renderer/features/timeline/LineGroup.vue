<script setup lang="ts">
import { shallowRef } from 'vue';
import type { EvidenceLine } from '../../../electron/host/api.ts';
import LogAtLine from './LogAtLine.vue';
import LogLine from './LogLine.vue';

/** Lines under a title. A click on one opens the log there, unless it is journalctl's mark of a boot. `clusterId` is null for saved logs. */
defineProps<{ title: string; lines: readonly EvidenceLine[]; clusterId: string | null }>();
const opened = shallowRef<EvidenceLine | null>(null);
</script>

<template>
  <div v-if="lines.length > 0" class="group">
    <p class="title muted small-text">{{ title }}</p>
    <div role="table" :aria-label="title">
      <LogLine
        v-for="(line, at) in lines"
        :key="at"
        :line="line"
        :opens="line.program !== 'journal'"
        @open="opened = line"
      />
    </div>
    <LogAtLine v-if="opened !== null" :cluster-id="clusterId" :line="opened" @close="opened = null" />
  </div>
</template>

<style scoped>
.group {
  margin-bottom: var(--gap-1);
  padding: var(--gap-1) 0;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
}

.title {
  padding: 2px var(--gap-2);
}
</style>

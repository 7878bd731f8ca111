<script setup lang="ts">
import { nextTick, shallowRef, useTemplateRef } from 'vue';
import type { LinesAround } from '../../../agent/core/incidents/lines/lines-around.ts';
import type { EvidenceLine } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { wholeTime } from '../../shared/words/time.ts';
import { savedLinesAround } from './dropped-logs.ts';
import LogLine from './LogLine.vue';

/** The log of a node at one line. `clusterId` is null for saved logs. */
const { clusterId, line } = defineProps<{ clusterId: string | null; line: EvidenceLine }>();
const emit = defineEmits<{ close: [] }>();

const found = shallowRef<LinesAround | Error | null>(null);
const log = useTemplateRef<HTMLElement>('log');
const wanted = { time: line.time, node: line.node, text: line.text };
void (clusterId === null ? savedLinesAround(wanted) : backend.linesAround(clusterId, wanted))
  .catch(asError)
  .then(async (answer) => {
    found.value = answer;
    await nextTick();
    log.value?.querySelector('[aria-current]')?.scrollIntoView({ block: 'center' });
  });
</script>

<template>
  <Dialog
    :title="`Log of ${line.node}`"
    :description="wholeTime(Date.parse(line.time))"
    :width="1040"
    @close="emit('close')"
  >
    <Loading v-if="found === null" text="Reading the log" />
    <p v-else-if="'message' in found" role="alert">Could not read the log: {{ found.message }}</p>
    <p v-else-if="found.lines.length === 0">This line was not found in the available log.</p>
    <div v-else ref="log" class="log" role="table" aria-label="Log lines" tabindex="0">
      <LogLine v-for="(one, at) in found.lines" :key="at" :line="one" :aria-current="at === found.at || undefined" />
    </div>
  </Dialog>
</template>

<style scoped>
.log {
  max-height: 60vh;
  overflow-y: auto;
}

/* The scroll needs the true height of each row. */
.log > .line {
  content-visibility: visible;
}

.log > [aria-current] {
  background: var(--accent-soft);
  box-shadow: inset 2px 0 var(--accent);
}
</style>

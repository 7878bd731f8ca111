<script setup lang="ts">
import { computed } from 'vue';
import type { HostEvent } from '../../../electron/host/api.ts';
import { useNow } from '../../shared/design/environment.ts';
import Badge from '../../shared/ui/Badge.vue';
import Name from '../../shared/ui/Name.vue';
import type { Tone } from '../../shared/words/host-words.ts';
import { clockTime, wholeTime } from '../../shared/words/time.ts';

const { event } = defineProps<{ event: HostEvent }>();

const tones: Readonly<Record<HostEvent['severity'], Tone>> = {
  info: 'quiet',
  notice: 'accent',
  warning: 'warn',
  error: 'bad',
};
/** Red is for what is wrong now, so an older error has the colour of a warning. */
const RED_FOR_MS = 10 * 60_000;
const now = useNow();
const tone = computed<Tone>(() =>
  event.severity === 'error' && now.value - event.timeMs > RED_FOR_MS ? tones.warning : tones[event.severity],
);
</script>

<template>
  <div class="event" data-testid="event">
    <time class="time mono" :datetime="new Date(event.timeMs).toISOString()" :title="wholeTime(event.timeMs)">
      {{ clockTime(event.timeMs) }}
    </time>
    <span><Badge :tone="tone">{{ event.severity }}</Badge></span>
    <span class="node"><Name :text="event.hostName" /></span>
    <span class="message">{{ event.message }}</span>
    <span class="source small-text">{{ event.source }}</span>
  </div>
</template>

<style scoped>
.event {
  display: grid;
  grid-template-columns: 64px 84px 104px minmax(0, 1fr) auto;
  gap: var(--gap-3);
  align-items: baseline;
  padding: 5px var(--gap-2);
  border-bottom: 1px solid var(--line);
}

.event:hover {
  background: var(--surface-hover);
}

.time,
.source {
  color: var(--text-muted);
}

.node {
  font-weight: 500;
}

.message {
  overflow-wrap: anywhere;
}
</style>

<script setup lang="ts">
import { Scale } from '@lucide/vue';
import Name from '../ui/Name.vue';

/** The QDevice below the votes: it votes, but is not a member. `state` is its votes, or the reason why it has none. */
defineProps<{ host: string; state: string; isDown: boolean }>();
</script>

<template>
  <button type="button" class="device" :class="{ down: isDown }" data-part="witness">
    <Scale class="icon-16" aria-hidden="true" />
    <span class="stack-0 fills"> <strong>QDevice</strong> <Name class="muted" :text="host" /> </span>
    <span class="state">{{ state }}</span>
  </button>
</template>

<style scoped>
.device {
  position: relative;
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  min-width: 164px;
  max-width: 184px;
  height: 38px;
  padding: 0 14px 0 10px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-full);
  background: var(--surface-raised);
  font: 11px/14px var(--font);
  text-align: left;
  cursor: pointer;
}

.device:hover {
  border-color: var(--line-control);
}

.device svg {
  color: var(--accent);
}

.state {
  position: absolute;
  top: 5px;
  right: 14px;
  color: var(--text-muted);
}

.down .state {
  color: var(--bad);
}

.device.down {
  border: 1px dashed var(--bad);
  background: var(--bad-soft);
}

.down svg {
  color: var(--bad);
}
</style>

<script setup lang="ts">
import Button from './Button.vue';
import Tooltip from './Tooltip.vue';

/** A button that is disabled while `why` gives a reason. The pointer and the keyboard both reach that reason. */
defineOptions({ inheritAttrs: false });
defineProps<{ why: string | null }>();
</script>

<template>
  <Button v-if="why === null" v-bind="$attrs"><slot /></Button>
  <Tooltip v-else :text="why">
    <span class="guarded" role="group" tabindex="0" :aria-label="why">
      <Button v-bind="$attrs" disabled><slot /></Button>
    </span>
  </Tooltip>
</template>

<style scoped>
.guarded {
  display: inline-flex;
  flex: none;
  border-radius: var(--radius-2);
  cursor: not-allowed;
}

/* A disabled button would swallow the events that open the tooltip. */
.guarded > * {
  pointer-events: none;
}
</style>

<script setup lang="ts">
import { TooltipContent, TooltipPortal, TooltipRoot, TooltipTrigger } from 'reka-ui';

const {
  text,
  side = 'top',
  disabled = false,
} = defineProps<{
  text: string;
  side?: 'top' | 'right' | 'bottom' | 'left';
  disabled?: boolean;
}>();
</script>

<template>
  <TooltipRoot :disabled="disabled" ignore-non-keyboard-focus>
    <TooltipTrigger as-child>
      <slot />
    </TooltipTrigger>
    <TooltipPortal>
      <TooltipContent class="ringmaster-tooltip" :side="side" :side-offset="6" :collision-padding="8">{{
        text
      }}</TooltipContent>
    </TooltipPortal>
  </TooltipRoot>
</template>

<!-- The portal renders this outside the component, where scoped styles do not apply. -->

<style>
.ringmaster-tooltip {
  z-index: 60;
  max-width: 320px;
  padding: var(--gap-1) var(--gap-2);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
  background: var(--surface-raised);
  color: var(--text);
  font: var(--type-s);
  box-shadow: var(--shadow-2);
  pointer-events: none;
  animation: appear var(--quick) var(--ease);
}
</style>

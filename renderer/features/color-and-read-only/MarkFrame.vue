<script setup lang="ts">
import { Lock } from '@lucide/vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Tooltip from '../../shared/ui/Tooltip.vue';

/** Frames the name of the shown cluster in the sidebar with its colour. */
const fleet = useFleet();
</script>

<template>
  <div class="frame" :class="fleet.mark.colour === null ? null : `marked mark-${fleet.mark.colour}`">
    <slot />
    <Tooltip v-if="fleet.mark.readOnly" text="Read-only mode" side="right">
      <span class="lock" role="img" aria-label="Read-only mode"><Lock class="icon" aria-hidden="true" /></span>
    </Tooltip>
  </div>
</template>

<style scoped>
.frame {
  position: relative;
  width: 100%;
}

.marked {
  padding-left: 4px;
  border-radius: var(--radius-2);
  background: var(--mark);
}

.lock {
  position: absolute;
  top: -7px;
  right: -7px;
  display: grid;
  place-items: center;
  width: 18px;
  height: 18px;
  border: 1px solid var(--line-strong);
  border-radius: 50%;
  background: var(--surface-raised);
}

.icon {
  width: 10px;
  height: 10px;
}

@media (max-width: 1150px) {
  .marked {
    padding: 0 0 4px;
  }
}
</style>

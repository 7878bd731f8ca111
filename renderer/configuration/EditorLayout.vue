<script setup lang="ts">
import OperationsPlace from '../operation/OperationsPlace.vue';

/** A file at the left; at the right what runs now, and the sections that tell about the file. */
defineProps<{ sideLabel: string }>();
defineSlots<{ default(): unknown; side(): unknown }>();
</script>

<template>
  <div class="work">
    <div class="left stack-0 fills"><slot /></div>
    <!-- It may have nothing to focus, and the nodes of a large cluster must be scrolled. -->
    <aside class="side" :aria-label="sideLabel" tabindex="0">
      <OperationsPlace class="operations" />
      <slot name="side" />
    </aside>
  </div>
</template>

<style scoped>
.work {
  display: flex;
  height: 100%;
  min-height: 0;
}

.side {
  display: flex;
  flex: none;
  flex-direction: column;
  gap: var(--gap-6);
  width: 320px;
  padding: var(--gap-5);
  border-left: 1px solid var(--line);
  background: var(--surface);
  overflow-y: auto;
}

.side :slotted(h2) {
  margin-bottom: var(--gap-3);
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

/* They leave room for the outline and the problems. */
.operations {
  flex: none;
  max-height: 45%;
  margin: calc(-1 * var(--gap-5)) calc(-1 * var(--gap-5)) 0;
  border-bottom: 1px solid var(--line);
  overflow-y: auto;
}

/* A small window, or a large one at 200 %: one column, and only the file scrolls. */
@media (max-width: 900px) {
  .work {
    flex-direction: column;
    overflow-y: auto;
  }

  .left {
    flex: none;
    height: max(420px, 100%);
  }

  .side {
    width: auto;
    border-top: 1px solid var(--line);
    border-left: 0;
    overflow: visible;
  }

  .operations {
    max-height: none;
  }
}
</style>

<script setup lang="ts">
/** A file at the left; at the right the sections that tell about the file. */
defineProps<{ sideLabel: string }>();
defineSlots<{ default(): unknown; side(): unknown }>();
</script>

<template>
  <div class="work">
    <div class="left stack-0 fills"><slot /></div>
    <!-- It may have nothing to focus, and the nodes of a large cluster must be scrolled. -->
    <aside class="side" :aria-label="sideLabel" tabindex="0">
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
}
</style>

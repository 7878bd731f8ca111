<script setup lang="ts">
import { computed } from 'vue';
import ChangeTag from './ChangeTag.vue';
import { linkColor } from './link-color.ts';
import { explainRole } from './link-roles.ts';
import LinkNumber from './LinkNumber.vue';
import { isActive, type LinkState } from './parts.ts';

/** Draws one link as a bar that its nodes attach to, and shows its subnet, priority and state. */
const { state } = defineProps<{ state: LinkState; selected: boolean; isMarked: boolean }>();

const isDown = computed(() => state.fault !== null && state.fault !== 'partly down');
const look = computed(() => {
  if (state.mark === 'removed') return 'removed';
  if (isDown.value) return 'down';
  return isActive(state) ? 'active' : state.role === 'unknown' || state.role === 'unused' ? 'idle' : 'up';
});
</script>

<template>
  <button
    type="button"
    class="link-bar"
    :class="[look, { marked: isMarked }]"
    :style="linkColor(state.link)"
    :aria-pressed="selected || state.fault === 'failed'"
    :title="`${state.subnet.detail} ${explainRole(state)}`.trim()"
    :data-part="state.key"
    :data-link="state.link"
  >
    <span class="name row-1"
      >Link <LinkNumber :link="state.link" :is-active="isActive(state)" :is-down="isDown"
    /></span>
    <span class="subnet truncate" data-field="subnet">{{ state.subnet.text }}</span>
    <ChangeTag v-if="state.mark !== null" :mark="state.mark" />
    <span class="fills"></span>
    <span v-if="state.priority !== null && state.mark !== 'removed'" data-field="priority"
      >priority {{ state.priority }}</span
    >
    <span v-if="state.fault !== null" class="role fault">{{ state.fault }}</span>
    <span v-else-if="state.mark !== 'removed'" class="role">{{ state.role }}</span>
  </button>
</template>

<style scoped>
.link-bar {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  padding: 0 var(--gap-3);
  border: 1px solid color-mix(in oklab, var(--link) 55%, var(--ground));
  border-radius: var(--radius-full);
  background: color-mix(in oklab, var(--link) 6%, var(--ground));
  color: var(--text-muted);
  font: var(--type-s);
  white-space: nowrap;
  cursor: pointer;
}

.link-bar.active {
  border-color: var(--link);
  background: color-mix(in oklab, var(--link) 14%, var(--ground));
}

.idle,
.removed {
  border-color: var(--line-strong);
  background: var(--ground);
}

.removed {
  border-style: dashed;
}

.link-bar:hover {
  border-color: var(--link);
}

.link-bar.down {
  border: 1px dashed var(--bad);
  background: var(--bad-soft);
}

.link-bar.marked {
  box-shadow: 0 0 0 4px color-mix(in oklab, var(--bad) 28%, transparent);
}

.link-bar.marked:not(.down) {
  border-color: var(--warn);
  box-shadow: 0 0 0 4px color-mix(in oklab, var(--warn) 28%, transparent);
}

.link-bar[aria-pressed='true']:not(.down) {
  border-color: var(--accent);
  box-shadow: 0 0 0 1.5px var(--accent);
}

.name {
  flex: none;
  gap: 6px;
  color: var(--text);
}

.subnet {
  color: var(--text);
  font: 11px/16px var(--font-mono);
}

.role {
  min-width: 48px;
  text-align: right;
}

.active .role {
  color: var(--text);
  font-weight: 600;
}

.link-bar .fault {
  color: var(--warn);
  font-weight: 600;
}

.down .fault {
  color: var(--bad);
}
</style>

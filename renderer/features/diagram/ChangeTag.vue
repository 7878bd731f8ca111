<script setup lang="ts">
import type { ChangeMark } from '../../../agent/core/conf/line-changes.ts';

/** Says that a draft adds, changes or removes a part of the ring. `brief`: there is room for one sign only. */
const { brief = false } = defineProps<{ mark: ChangeMark; brief?: boolean }>();

const SIGN = { added: '+', changed: '~', removed: '−' } as const;
</script>

<template>
  <span class="change-tag" :class="{ brief }" :title="mark" :data-mark="mark">
    <span :aria-hidden="brief">{{ brief ? SIGN[mark] : mark }}</span>
    <span v-if="brief" class="unseen">{{ mark }}</span>
  </span>
</template>

<style scoped>
.change-tag {
  display: inline-block;
  padding: 0 6px;
  border-radius: var(--radius-full);
  background: var(--changed);
  color: var(--ground);
  font: var(--type-xs);
  font-weight: 600;
  white-space: nowrap;
  pointer-events: none;
}

.brief {
  width: 14px;
  padding: 0;
  line-height: 14px;
  text-align: center;
}
</style>

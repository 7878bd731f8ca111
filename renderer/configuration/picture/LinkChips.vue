<script setup lang="ts">
import { Plus } from '@lucide/vue';
import LinkSample from '../../ring/LinkSample.vue';
import ChangeTag from './ChangeTag.vue';
import type { DraftLink } from './draft-ring.ts';
import type { LinkFaults } from './live-links.ts';

/** The legend of a draft's links. Each entry opens its link, also where the ring has no room for lines. */
const { faults } = defineProps<{
  links: readonly DraftLink[];
  faults: LinkFaults['links'];
  /** The keys of the parts that stand out, and of those that fail in thought. */
  lit: readonly string[];
  failed: readonly string[];
  canAdd: boolean;
}>();
const emit = defineEmits<{ pick: [key: string]; add: [] }>();

/** More links than this are named by their number alone. */
const MAX_SPELLED_OUT = 2;
const faultOf = (link: number): string | undefined => faults.find((found) => found.link === link)?.fault;
</script>

<template>
  <div class="chips row-1 wraps" role="group" aria-label="Links">
    <span v-if="links.length > MAX_SPELLED_OUT" class="muted small-text" aria-hidden="true">Links</span>
    <button
      v-for="({ key, link, mark, priority }, index) in links"
      :key="key"
      type="button"
      class="chip"
      :class="{ tight: links.length > MAX_SPELLED_OUT }"
      :aria-pressed="lit.includes(key) || failed.includes(key)"
      :title="priority === '' ? undefined : `Priority ${priority}`"
      :data-part="key"
      :data-testid="`draft-link-${link}`"
      @click="emit('pick', key)"
    >
      <LinkSample
        class="sample"
        :second="index % 2 === 1"
        :down="mark === 'removed' || failed.includes(key) || faultOf(link) !== undefined"
      />
      <span><span :class="{ unseen: links.length > MAX_SPELLED_OUT }">Link </span>{{ link }}</span>
      <span v-if="faultOf(link) !== undefined" class="down">{{ faultOf(link) }}</span>
      <span v-if="priority !== '' && links.length <= MAX_SPELLED_OUT" class="faint">priority {{ priority }}</span>
      <ChangeTag v-if="mark !== null" :mark="mark" :brief="links.length > MAX_SPELLED_OUT" />
    </button>
    <button v-if="canAdd" type="button" class="chip" data-testid="draft-add-link" @click="emit('add')">
      <Plus class="icon-14" aria-hidden="true" />Add link
    </button>
  </div>
</template>

<style scoped>
.chips {
  flex: none;
  padding: 0 var(--gap-3) var(--gap-2);
}

.chip {
  display: flex;
  align-items: center;
  gap: 6px;
  height: 26px;
  padding: 0 var(--gap-2);
  border: 1px solid transparent;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  font: var(--type-s);
  cursor: pointer;
}

.down {
  color: var(--warn);
}

.tight {
  gap: var(--gap-1);
  padding: 0 6px;
}

.tight .sample {
  width: 10px;
}

.chip:hover {
  background: var(--surface-hover);
}

.chip[aria-pressed='true'] {
  border-color: var(--accent);
  color: var(--text);
}
</style>

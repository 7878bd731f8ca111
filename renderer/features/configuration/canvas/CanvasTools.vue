<script setup lang="ts">
import { GripVertical, Network, Pencil, Plus, Scale, Table2 } from '@lucide/vue';
import { computed } from 'vue';
import Button from '../../../shared/ui/Button.vue';
import { offersQDevice } from '../../../shared/words/qdevice-words.ts';
import { listUnconnected, type Gesture } from './gestures.ts';
import type { CanvasDraft } from './use-diagram.ts';

/** The line below the canvas: what can be added, and a hint for the next step. */
const { draft, isEditable, selectedNodes, whatIfHint } = defineProps<{
  draft: CanvasDraft;
  isEditable: boolean;
  whatIfHint: string | null;
  selectedNodes: number;
  /** The diagram has no room for that button. */
  addsNode: boolean;
  hasTable: boolean;
}>();
const wantsTable = defineModel<boolean>('wantsTable', { required: true });
const emit = defineEmits<{ perform: [gesture: Gesture]; pressDevice: [event: PointerEvent] }>();
defineSlots<{ default(): unknown }>();

/** The first link that some nodes are not connected to. */
const incomplete = computed(() =>
  draft.ring.links.find(({ link, mark }) => mark !== 'removed' && listUnconnected(draft.ring, link).length > 0),
);
const hint = computed(() => {
  if (!isEditable) return whatIfHint ?? '';
  if (selectedNodes > 1) return `${selectedNodes} nodes are selected. Right-click one to edit them together.`;
  if (incomplete.value !== undefined) return `Drag each node to link ${incomplete.value.link}.`;
  if (selectedNodes === 1) return 'Double-click to edit. Shift+click selects more nodes.';
  return draft.cluster === null
    ? 'Double-click to add a node or to edit.'
    : 'Double-click a node or a link to edit. Edits go into a draft.';
});
</script>

<template>
  <footer class="tools row-2">
    <Button
      v-if="isEditable && addsNode"
      size="s"
      :icon="Plus"
      data-testid="diagram-add-node"
      @click="emit('perform', { kind: 'add-node' })"
      >Add node</Button
    >
    <button
      v-if="
        isEditable &&
        draft.ring.conf.quorum.device === null &&
        draft.ring.nodes.length > 1 &&
        offersQDevice(draft.cluster)
      "
      type="button"
      class="piece row-1 small-text"
      aria-label="Add QDevice"
      aria-keyshortcuts="Shift+Q"
      title="Drag into the diagram, or click, to add a QDevice (Shift+Q)"
      data-testid="diagram-add-qdevice"
      @pointerdown="emit('pressDevice', $event)"
      @click="emit('perform', { kind: 'add-qdevice' })"
    >
      <GripVertical class="icon-12" aria-hidden="true" /><Scale class="icon-14" aria-hidden="true" />QDevice
    </button>
    <slot />
    <Pencil v-if="isEditable" class="icon-14 muted" aria-hidden="true" />
    <p class="hint truncate muted small-text" :role="whatIfHint || selectedNodes > 1 ? 'status' : undefined">
      <span>{{ hint }}</span>
    </p>
    <Button
      v-if="isEditable && incomplete !== undefined"
      size="s"
      data-testid="connect-all"
      @click="incomplete && emit('perform', { kind: 'connect-all', link: incomplete.link })"
    >
      Connect all
    </Button>
    <Button
      v-if="hasTable"
      size="s"
      variant="ghost"
      :icon="wantsTable ? Network : Table2"
      :title="wantsTable ? 'Show the diagram' : 'Show every address in a table'"
      data-testid="draft-view"
      @click="wantsTable = !wantsTable"
    >
      {{ wantsTable ? 'Diagram' : 'Table' }}
    </Button>
  </footer>
</template>

<style scoped>
.tools {
  flex: none;
  height: 34px;
  padding: 0 var(--gap-3) 2px var(--gap-5);
}

.piece {
  flex: none;
  height: 24px;
  padding: 0 10px 0 6px;
  border: 1px dashed var(--line-control);
  border-radius: var(--radius-full);
  background: var(--surface);
  cursor: grab;
  touch-action: none;
}

.hint {
  flex: 1 1 0;
  container-type: inline-size;
}

@container (width < 200px) {
  .hint > span {
    display: none;
  }
}
</style>

<script setup lang="ts">
import { GripVertical, Server } from '@lucide/vue';
import { useTemplateRef } from 'vue';
import type { HostView } from '../../../../electron/host/api.ts';
import { useHostDrag } from '../../../shared/ui/drag-host.ts';
import DragLabel from '../../../shared/ui/DragLabel.vue';
import { findPartKey } from './use-selection.ts';

/** Standalone hosts below the diagram, which can be dragged into it or pressed. */
const { describe } = defineProps<{
  hosts: readonly HostView[];
  /** The effect of a drop on this part of the diagram, or of a press: "Join pve4 to prod…". */
  describe: (name: string, part: string | null) => string;
}>();
const emit = defineEmits<{ drop: [hostId: string, part: string | null] }>();

const findPartAt = ({ x, y }: { readonly x: number; readonly y: number }): string | null =>
  findPartKey(document.elementFromPoint(x, y));
const zone = useTemplateRef('zone');
const { drag, press } = useHostDrag(zone, ([hostId = ''], at) => emit('drop', hostId, findPartAt(at)));
</script>

<template>
  <div v-if="hosts.length > 0" class="hosts row-2" role="group" aria-label="Standalone hosts">
    <div ref="zone" class="zone" :class="{ over: drag?.over }"></div>
    <div class="list row-1">
      <button
        v-for="{ id, host } in hosts"
        :key="id"
        type="button"
        class="host row-1 small-text"
        :title="`Drag into the diagram, or click: ${describe(host.name, null)}`"
        :data-testid="`diagram-host-${host.name}`"
        @pointerdown="press($event, [id], host.name)"
        @click="emit('drop', id, null)"
      >
        <GripVertical class="icon-12" aria-hidden="true" /><Server class="icon-14" aria-hidden="true" /><span
          class="truncate"
          >{{ host.name }}</span
        >
      </button>
    </div>
    <Teleport v-if="drag !== null" to="body"
      ><DragLabel :drag="drag.over ? { ...drag, name: describe(drag.name, findPartAt(drag)) } : drag"
    /></Teleport>
  </div>
</template>

<style scoped>
.hosts {
  min-width: 0;
  user-select: none;
}

/* It covers the diagram down to this row. */
.zone {
  position: absolute;
  inset: var(--gap-1) var(--gap-2) 36px;
  border: 1px dashed transparent;
  border-radius: var(--radius-2);
  pointer-events: none;
}

.over {
  border-color: var(--accent);
}

.list {
  min-width: 0;
  padding: 3px;
  overflow-x: auto;
  scrollbar-width: none;
}

.host {
  flex: none;
  max-width: 160px;
  height: 24px;
  padding: 0 var(--gap-2) 0 var(--gap-1);
  border: 1px dashed var(--line-control);
  border-radius: var(--radius-2);
  background: var(--surface);
  cursor: grab;
  touch-action: none;
}
</style>

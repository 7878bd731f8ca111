<script setup lang="ts">
import { computed, reactive, watch } from 'vue';
import PaneSplitter from '../../shared/ui/PaneSplitter.vue';

/** The four resizable panes of the configuration editor. Their sizes are remembered. */
const { view } = defineProps<{
  /** The form needs more width than the text, and the comparison takes all of it. The diagram alone leaves one narrow column. */
  view: 'edit' | 'form' | 'diagram' | 'review';
  hasProblemsPane: boolean;
}>();
defineSlots<{ source(): unknown; problems(): unknown; diagram(): unknown; consequences(): unknown }>();

type Pane = 'diagram' | 'diagram-beside-form' | 'problems' | 'consequences';
const storageKey = (pane: string): string => `ringmaster.editor-pane.${pane}`;

function loadSize(pane: Pane): number | null {
  const percent = Number(localStorage.getItem(storageKey(pane)));
  return percent > 0 && percent < 100 ? percent : null;
}

const sizes = reactive<Record<Pane, number | null>>({
  diagram: loadSize('diagram'),
  'diagram-beside-form': loadSize('diagram-beside-form'),
  problems: loadSize('problems'),
  consequences: loadSize('consequences'),
});
watch(sizes, () => {
  for (const [pane, percent] of Object.entries(sizes)) {
    if (percent === null) localStorage.removeItem(storageKey(pane));
    else localStorage.setItem(storageKey(pane), String(percent));
  }
});

const rightPane = computed(() => (view === 'form' ? 'diagram-beside-form' : 'diagram'));
const isAlone = computed(() => view === 'diagram');
const styleOf = (pane: Pane) =>
  sizes[pane] === null || isAlone.value ? {} : { flexBasis: `${sizes[pane]}%`, maxHeight: 'none' };
</script>

<template>
  <div class="work" :class="`shows-${view}`">
    <div class="left stack-0">
      <div class="main stack-0"><slot name="source" /></div>
      <section v-if="isAlone" class="panel consequences" aria-label="Consequences" tabindex="0">
        <slot name="consequences" />
      </section>
      <template v-if="hasProblemsPane">
        <PaneSplitter v-if="!isAlone" v-model="sizes.problems" direction="column" label="Resize the problems pane" />
        <!-- A panel may have nothing to focus, and the keyboard must be able to scroll it. -->
        <section
          class="panel problems stack-2"
          :style="styleOf('problems')"
          aria-label="Problems and changes"
          tabindex="0"
        >
          <slot name="problems" />
        </section>
      </template>
    </div>
    <PaneSplitter
      v-if="view !== 'review' && !isAlone"
      v-model="sizes[rightPane]"
      direction="row"
      label="Resize the diagram pane"
    />
    <div v-show="view !== 'review'" class="right stack-0" :style="styleOf(rightPane)">
      <div class="main stack-0"><slot name="diagram" /></div>
      <PaneSplitter
        v-if="!isAlone"
        v-model="sizes.consequences"
        direction="column"
        label="Resize the consequences pane"
      />
      <section
        v-if="!isAlone"
        class="panel consequences"
        :style="styleOf('consequences')"
        aria-label="Consequences"
        tabindex="0"
      >
        <slot name="consequences" />
      </section>
    </div>
  </div>
</template>

<style scoped>
.work {
  display: flex;
  flex: 1;
  min-height: 0;
}

.work:not(:first-child) {
  margin-top: var(--gap-2);
  border-top: 1px solid var(--line);
}

.left {
  flex: 1 1 0;
  min-width: 260px;
}

.right {
  flex: 0 1 55%;
  min-width: 360px;
}

.shows-form .right {
  flex-basis: 44%;
}

.main {
  flex: 1 1 0;
  min-height: 160px;
}

.main > :deep(*) {
  flex: 1 1 0;
}

.panel {
  flex: 0 1 auto;
  padding: var(--gap-3) var(--gap-5);
  overflow-y: auto;
  background: var(--surface);
  outline-offset: -2px;
}

.problems {
  max-height: 36%;
  padding-left: var(--gap-6);
}

/* Its height is fixed, so that the diagram does not move while the user types. */
.consequences {
  container: consequences / inline-size;
  display: flex;
  flex-wrap: wrap;
  align-content: flex-start;
  gap: var(--gap-3) var(--gap-6);
  flex-basis: clamp(112px, 100% - 470px, 220px);
}

.shows-diagram .left {
  flex: 0 0 328px;
  overflow-y: auto;
  border-right: 1px solid var(--line);
  background: var(--surface);
}

.shows-diagram .left > * {
  flex: none;
  height: auto;
  min-height: 0;
  max-height: none;
  overflow: visible;
}

.shows-diagram .left > .main > :deep(*) {
  flex: none;
}

.shows-diagram .panel {
  padding-left: var(--gap-6);
}

.shows-diagram .right {
  flex: 1 1 0;
}

/* A small window, or a large one at 200 %: one column that scrolls, with the problems below their text. */
@media (max-width: 900px) {
  .work {
    display: block;
    overflow-y: auto;
  }

  .work [role='separator'] {
    display: none;
  }

  .left,
  .right {
    min-width: 0;
  }

  .main {
    flex: none;
    height: 380px;
  }

  .panel {
    flex: none !important;
    max-height: none;
    overflow: visible;
    border-top: 1px solid var(--line);
  }
}
</style>

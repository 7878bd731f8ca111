<script setup lang="ts">
import { useTemplateRef, watch } from 'vue';
import type { LinkTarget } from '../../agent/cli/manual/links.ts';
import Dialog from '../ui/Dialog.vue';
import { CHAPTERS, CONTENTS, PAGES, wholePage } from './manual-pages.ts';
import ManualText from './ManualText.vue';

/** Shows the whole manual: its pages at the left, and one of them beside. */
const { place } = defineProps<{ place: LinkTarget }>();
const emit = defineEmits<{ follow: [place: LinkTarget]; close: [] }>();
const article = useTemplateRef('article');

function scrollToPlace(): void {
  const headings = [...(article.value?.querySelectorAll<HTMLElement>('[data-anchor]') ?? [])];
  const heading = headings.find(({ dataset }) => dataset['anchor'] === place.anchor);
  article.value?.scrollTo({ top: heading?.offsetTop ?? 0 });
}
// The dialog draws its contents later than itself.
watch([() => place, article], scrollToPlace, { flush: 'post' });
</script>

<template>
  <Dialog title="Manual" :width="1060" data-testid="manual" @close="emit('close')">
    <div class="manual">
      <div class="pages" role="group" aria-label="Manual pages">
        <template v-for="{ pages, title } in [{ title: '', pages: [CONTENTS] }, ...CHAPTERS]" :key="title">
          <p v-if="title !== ''" class="chapter">{{ title }}</p>
          <ul :aria-label="title || undefined">
            <li v-for="page in pages" :key="page">
              <button
                type="button"
                :class="{ mono: page.startsWith('commands/') }"
                :aria-current="page === place.page ? 'page' : undefined"
                @click="emit('follow', { page, anchor: '' })"
              >
                {{ page === CONTENTS ? 'Contents' : PAGES.get(page)?.title }}
              </button>
            </li>
          </ul>
        </template>
      </div>
      <article ref="article" tabindex="0" :aria-label="PAGES.get(place.page)?.title">
        <h1>{{ PAGES.get(place.page)?.title }}</h1>
        <ManualText :html="wholePage(place.page)" :page="place.page" @follow="emit('follow', $event)" />
      </article>
    </div>
  </Dialog>
</template>

<style scoped>
.manual {
  display: grid;
  grid-template: minmax(0, 1fr) / minmax(120px, 240px) minmax(60%, 1fr);
  gap: var(--gap-6);
  height: calc(100vh - 140px);
}

.pages {
  padding-right: var(--gap-3);
  border-right: 1px solid var(--line);
  overflow-y: auto;
}

.chapter {
  margin: var(--gap-4) var(--gap-2) var(--gap-1);
  font: var(--type-s);
  font-weight: 600;
}

.pages button {
  width: 100%;
  min-height: 28px;
  padding: var(--gap-1) var(--gap-2);
  border: 0;
  border-radius: var(--radius-2);
  outline-offset: -2px;
  background: transparent;
  color: var(--text-muted);
  text-align: left;
  cursor: pointer;
}

.pages button:hover {
  background: var(--surface-hover);
}

.pages button[aria-current] {
  background: var(--surface-active);
  color: var(--text);
}

article {
  position: relative;
  padding-right: var(--gap-4);
  overflow-y: auto;
}

h1 {
  margin-bottom: var(--gap-3);
}
</style>

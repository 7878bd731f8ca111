<script setup lang="ts">
import { ArrowLeft, BookOpen, X } from '@lucide/vue';
import { computed, onBeforeUnmount, onMounted, ref, useTemplateRef, watch } from 'vue';
import { redirectMergedPage } from '../../../agent/cli/manual/links.ts';
import {
  helpOpen,
  helpWantsFocus,
  manualAt,
  showAbout,
  showManual,
  showShortcuts,
} from '../../shared/routing/overlays.ts';
import { route } from '../../shared/routing/route.ts';
import { labelScreen } from '../../shared/routing/screens.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { findInManual } from './manual-index.ts';
import { CONTENTS, PAGES, SCREENS_PAGE } from './manual-pages.ts';
import ManualPage from './ManualPage.vue';
import ManualText from './ManualText.vue';
import ProductBadge from './ProductBadge.vue';

/** Docks beside the page, so that a guide can be followed while it is open. It explains that page, or shows the manual. */
const help = computed(() => PAGES.get(SCREENS_PAGE)?.sections.find(({ anchor }) => anchor === route.value.screen));
const fleet = useFleet();
const root = useTemplateRef('root');

const hasCanvas = computed(
  () => route.value.screen === 'configuration' || (route.value.screen === 'topology' && fleet.cluster !== null),
);

const query = ref('');
const results = computed(() => (query.value.trim() === '' ? null : findInManual(query.value, fleet.cluster)));
const place = computed(
  () => manualAt.value && redirectMergedPage({ ...manualAt.value, page: manualAt.value.page ?? CONTENTS }),
);
watch(manualAt, () => (query.value = ''));

let opener: Element | null = null;
const hasFocus = (): boolean => root.value?.contains(document.activeElement) === true;
const focusSearch = (): void => root.value?.querySelector('input')?.focus();

function returnFocus(): void {
  if (opener instanceof HTMLElement || opener instanceof SVGElement) opener.focus({ preventScroll: true });
  // The opener is gone, or nothing had the focus.
  if (hasFocus()) document.querySelector('main')?.focus({ preventScroll: true });
}

onMounted(() => {
  if (!helpWantsFocus.value) return;
  helpWantsFocus.value = false;
  // A menu or the palette that has just closed gives the focus back first.
  setTimeout(() => {
    opener = document.activeElement;
    focusSearch();
  });
});
onBeforeUnmount(() => hasFocus() && returnFocus());

/** Escape clears the search, then leaves the manual, and then returns to the page. */
function goBack(): void {
  if (query.value === '' && manualAt.value === null) return returnFocus();
  if (query.value === '') manualAt.value = null;
  query.value = '';
  focusSearch();
}

/** The app's shortcut F1 does not fire in a text field. */
function closeByKey({ repeat }: KeyboardEvent): void {
  if (!repeat) helpOpen.value = false;
}
</script>

<template>
  <aside
    ref="root"
    class="help stack-3"
    :class="{ wide: place !== null, floating: place === null && hasCanvas }"
    aria-label="Help"
    data-testid="help"
    @keydown.esc.prevent="goBack()"
    @keydown.f1.prevent="closeByKey"
  >
    <header class="row-1">
      <IconButton
        v-if="place !== null"
        label="Back to the help for this page"
        :icon="ArrowLeft"
        @click="manualAt = null"
      />
      <h2 class="fills">{{ place === null ? `Help: ${labelScreen(route.screen, fleet).text}` : 'Manual' }}</h2>
      <Button v-if="place !== null" size="s" variant="ghost" :icon="BookOpen" @click="showManual()">Contents</Button>
      <IconButton label="Close help" :icon="X" @click="helpOpen = false" />
    </header>
    <div role="search">
      <TextInput
        v-model="query"
        class="search"
        type="search"
        placeholder="Search the manual"
        aria-label="Search the manual"
      />
    </div>
    <div v-if="results !== null" class="body" data-testid="manual-results">
      <p v-if="results.length === 0" class="muted" role="status">Nothing in the manual matches these words.</p>
      <button
        v-for="{ page, anchor, products, title, text } in results"
        :key="`${page}#${anchor}`"
        type="button"
        class="result stack-0 breaks"
        @click="manualAt = { page, anchor }"
      >
        <strong>{{ title }}</strong>
        <ProductBadge class="product" :products="products" />
        <span class="muted small-text">{{ text }}</span>
      </button>
    </div>
    <ManualPage v-else-if="place !== null" class="body" :place="place" @follow="manualAt = $event" />
    <div v-else class="body stack-3">
      <ManualText class="text" :html="help?.body ?? ''" :page="SCREENS_PAGE" @follow="manualAt = $event" />
      <p v-if="fleet.lab === null && route.screen === 'topology'" class="about faint small-text">
        When you run Ringmaster from source, you can start a test lab with: <code>npm start -- --lab</code>
      </p>
      <div class="more">
        <Button size="s" :icon="BookOpen" @click="showManual()">Open the manual</Button>
        <Button size="s" @click="showShortcuts()">Keyboard shortcuts <kbd>?</kbd></Button>
        <Button size="s" data-testid="open-about" @click="showAbout()">About Ringmaster</Button>
      </div>
    </div>
  </aside>
</template>

<style scoped>
.help {
  flex: none;
  width: 280px;
  padding-top: var(--gap-4);
  border-left: 1px solid var(--line);
  background: var(--surface);
}

.help > * {
  padding-inline: var(--gap-4);
}

.wide {
  width: clamp(320px, 30vw, 560px);
}

/* Docking would narrow the canvas, and move its cards. The bar of a draft stays in sight below it. */
.floating {
  position: fixed;
  inset: 38% var(--gap-2) calc(var(--operations-bar) + 96px) auto;
  z-index: 20;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  box-shadow: var(--shadow-3);
}

.search {
  width: 100%;
}

.body {
  flex: 1;
  min-height: 0;
  padding-bottom: var(--gap-6);
  overflow-y: auto;
}

.result {
  width: 100%;
  padding: var(--gap-2) 0;
  border: 0;
  border-bottom: 1px solid var(--line);
  background: none;
  text-align: left;
  cursor: pointer;
}

.product {
  align-self: flex-start;
}

.result:hover strong {
  color: var(--accent);
}

/* The links to further reading end each section. */
.text :deep(ul) {
  padding: var(--gap-3) 0 0;
  border-top: 1px solid var(--line);
  list-style: none;
}

.text :deep(li + li) {
  margin-top: var(--gap-2);
}

.more {
  display: flex;
  flex-direction: column;
  align-items: flex-start;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

@media (max-width: 900px) {
  .help {
    position: fixed;
    inset: 0 0 0 auto;
    z-index: 30;
    box-shadow: var(--shadow-3);
  }
}
</style>

<script setup lang="ts">
import { computed, useTemplateRef, watch } from 'vue';
import type { LinkTarget } from '../../../agent/cli/manual/links.ts';
import { PAGES, wholePage } from './manual-pages.ts';
import ManualText from './ManualText.vue';
import ProductBadge from './ProductBadge.vue';

/** Shows one page of the manual, scrolled to a heading. */
const { place } = defineProps<{ place: LinkTarget }>();
const emit = defineEmits<{ follow: [place: LinkTarget] }>();
const page = computed(() => PAGES.get(place.page));
const article = useTemplateRef('article');

function scrollToPlace(): void {
  const headings = [...(article.value?.querySelectorAll<HTMLElement>('[data-anchor]') ?? [])];
  const heading = headings.find(({ dataset }) => dataset['anchor'] === place.anchor);
  article.value?.scrollTo({ top: heading?.offsetTop ?? 0 });
  // The link that had the focus is gone.
  article.value?.focus({ preventScroll: true });
}
watch([() => place, article], scrollToPlace, { flush: 'post' });
</script>

<template>
  <article ref="article" tabindex="0" :aria-label="page?.title" data-testid="manual">
    <h3 class="title-l">{{ page?.title }} <ProductBadge v-if="page" :products="page.products" /></h3>
    <ManualText :html="wholePage(place.page)" :page="place.page" @follow="emit('follow', $event)" />
  </article>
</template>

<style scoped>
article {
  position: relative;
  outline-offset: -2px;
}

h3 {
  margin-bottom: var(--gap-3);
}
</style>

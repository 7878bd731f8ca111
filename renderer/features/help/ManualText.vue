<script setup lang="ts">
import { onMounted, onUpdated, useTemplateRef } from 'vue';
import { placeOf, type LinkTarget } from '../../../agent/cli/manual/links.ts';

/** Shows a part of the manual. */
const { html, page } = defineProps<{
  html: string;
  /** The path of its page, from which its links start. */
  page: string;
}>();
const emit = defineEmits<{ follow: [place: LinkTarget] }>();
const root = useTemplateRef('root');

const targetOf = (link: Element): LinkTarget | null => placeOf(link.getAttribute('href') ?? '', page);

function markOutsideLinks(): void {
  for (const link of root.value?.querySelectorAll('a') ?? []) {
    if (targetOf(link) === null)
      Object.assign(link, { target: '_blank', rel: 'noreferrer', title: 'opens in the browser' });
  }
}
onMounted(markOutsideLinks);
onUpdated(markOutsideLinks);

function follow(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest('a') : null;
  const place = link === null ? null : targetOf(link);
  if (place === null) return;
  event.preventDefault();
  emit('follow', place);
}
</script>

<template>
  <!-- eslint-disable-next-line vue/no-v-html -- The build has made this HTML from the manual; nothing in it comes from a host. -->
  <div ref="root" class="manual-text" @click="follow" @auxclick="follow" v-html="html" />
</template>

<style scoped>
.manual-text {
  display: flex;
  flex-direction: column;
  gap: var(--gap-3);
  overflow-wrap: break-word;
}

.manual-text :deep(h2) {
  margin-top: var(--gap-4);
  font: var(--type-l);
  font-weight: 600;
}

.manual-text :deep(h3) {
  margin-top: var(--gap-3);
  padding-top: var(--gap-4);
  border-top: 1px solid var(--line);
  font: var(--type-m);
  font-weight: 600;
}

.manual-text :deep(h4) {
  margin: 0;
  color: var(--text-faint);
  font: var(--type-s);
  font-weight: 600;
}

.manual-text :deep(:is(ul, ol)) {
  padding-left: var(--gap-5);
  list-style: revert;
}

.manual-text :deep(li + li) {
  margin-top: var(--gap-1);
}

.manual-text :deep(li::marker) {
  color: var(--text-faint);
}

.manual-text :deep(a[target])::after {
  content: '\a0↗' / '';
}

.manual-text :deep(:not(pre) > code) {
  padding: 1px 3px;
  border-radius: var(--radius-1);
  background: var(--quiet-soft);
}

.manual-text :deep(pre) {
  padding: var(--gap-2) var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground);
  white-space: pre-wrap;
}

.manual-text :deep(img) {
  width: 100%;
  /* Keeps the headings in place while the picture loads. */
  aspect-ratio: 16 / 10;
  border: 1px solid var(--line-strong);
  border-radius: 6px;
}

.manual-text :deep(table) {
  border-collapse: collapse;
}

.manual-text :deep(:is(th, td)) {
  padding: 6px var(--gap-4) 6px 0;
  border-bottom: 1px solid var(--line);
  text-align: left;
  vertical-align: top;
}

.manual-text :deep(td:first-child) {
  min-width: 120px;
}

.manual-text :deep(th) {
  color: var(--text-faint);
  font: var(--type-s);
  font-weight: 600;
}
</style>

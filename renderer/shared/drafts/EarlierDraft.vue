<script setup lang="ts">
import { defineAsyncComponent, ref } from 'vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import { shortDate } from '../words/time.ts';
import type { Draft } from './drafts.ts';

/** Offers a draft whose file has changed since it was written. Nothing of it is used before the user says so. */
const { draft, present } = defineProps<{
  draft: Pick<Draft, 'baseText' | 'savedMs' | 'text'>;
  /** The text of the file now. */
  present: string;
}>();
const emit = defineEmits<{ take: []; discard: [] }>();

const DiffPane = defineAsyncComponent(() => import('../editor/DiffPane.vue'));
const comparing = ref(false);

function end(how: 'take' | 'discard'): void {
  comparing.value = false;
  if (how === 'take') emit('take');
  else emit('discard');
}
</script>

<template>
  <Banner tone="accent" data-testid="earlier-draft">
    You have a draft from {{ shortDate(draft.savedMs) }}.
    {{ draft.baseText === present ? '' : 'The file has changed since then.' }}
    <template #action>
      <Button size="s" data-testid="compare-draft" @click="comparing = true">Compare…</Button>
    </template>
  </Banner>
  <Dialog
    v-if="comparing"
    title="Your draft"
    :description="`Left: the current file. Right: your draft from ${shortDate(draft.savedMs)}.`"
    :width="1080"
    @close="comparing = false"
  >
    <div class="diff-frame"><DiffPane :before="present" :after="draft.text" /></div>
    <template #actions>
      <Button variant="ghost" data-testid="discard-draft" @click="end('discard')">Delete draft</Button>
      <Button variant="primary" data-testid="take-draft" @click="end('take')">Continue editing</Button>
    </template>
  </Dialog>
</template>

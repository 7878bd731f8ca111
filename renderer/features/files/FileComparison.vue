<script setup lang="ts">
import { computed, defineAsyncComponent } from 'vue';
import { contentsOf } from '../../shared/connection/decode.ts';
import { languageOf } from '../../shared/editor/file-languages.ts';
import Loading from '../../shared/ui/Loading.vue';

/** Two versions of a file in /etc/pve, given in base64. A binary file is shown as a hex dump. */
const {
  path,
  before,
  after,
  names = null,
} = defineProps<{
  path: string;
  before: string;
  after: string;
  names?: readonly [left: string, right: string] | null;
}>();

const DiffPane = defineAsyncComponent({
  loader: () => import('../../shared/editor/DiffPane.vue'),
  loadingComponent: Loading,
});

function decode(base64: string): string {
  const contents = contentsOf(Uint8Array.fromBase64(base64));
  return contents.kind === 'text' ? contents.text : contents.dump;
}
const left = computed(() => decode(before));
const right = computed(() => decode(after));
</script>

<template>
  <div class="difference">
    <DiffPane :before="left" :after="right" :names="names" :language="languageOf(path, left || right)" />
  </div>
</template>

<style scoped>
.difference {
  flex: 1;
  min-height: 0;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  overflow: hidden;
}
</style>

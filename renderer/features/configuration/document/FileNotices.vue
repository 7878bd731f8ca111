<script setup lang="ts">
import { computed } from 'vue';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import { useLocalConf } from '../local-file.ts';
import type { LocalDocument } from './document-state.ts';
import { describeFormat } from './file-format.ts';

/** Reports changes of the file on disk, and an unusual encoding. */
const { document } = defineProps<{ document: LocalDocument }>();
const emit = defineEmits<{ compare: [] }>();
const local = useLocalConf();
const change = computed(() => document.diskChange);
const format = computed(() => describeFormat(document.format));
</script>

<template>
  <Banner v-if="change?.kind === 'changed'" tone="warn" class="notice" data-testid="file-changed">
    {{ document.name }} has changed on disk<template v-if="change.contents === null"
      >, and is now binary or too large to open</template
    >.
    <template #action>
      <template v-if="change.contents !== null">
        <Button size="s" data-testid="file-compare" @click="emit('compare')">Compare</Button>
        <Button size="s" data-testid="file-reload" @click="local.send({ kind: 'discarded' })"
          >Discard my changes</Button
        >
      </template>
      <Button size="s" data-testid="file-overwrite" @click="local.overwrite()">Overwrite</Button>
    </template>
  </Banner>
  <Banner v-else-if="change?.kind === 'deleted'" tone="warn" class="notice" data-testid="file-deleted">
    {{ document.name }} was deleted or moved. Save to create it again.
  </Banner>
  <Banner v-else-if="change?.kind === 'unreadable'" tone="warn" class="notice" data-testid="file-unreadable">
    {{ change.reason }} Use Save As to keep your text.
  </Banner>
  <Banner v-else-if="document.file !== null && document.digest === null" class="notice" data-testid="file-missing">
    {{ document.file.path }} does not exist yet. Saving creates it.
  </Banner>
  <Banner v-else-if="document.isReadOnly" tone="warn" class="notice" data-testid="file-read-only">
    {{ document.name }} is read-only. Use Save As to keep your changes.
  </Banner>
  <Banner
    v-if="format !== ''"
    :tone="document.format.hasBom ? 'warn' : 'quiet'"
    class="notice"
    data-testid="file-format"
  >
    {{ format }}
    <template #action>
      <Button size="s" data-testid="file-convert" @click="local.send({ kind: 'converted' })"
        >Convert to UTF-8 and LF</Button
      >
    </template>
  </Banner>
</template>

<style scoped>
.notice {
  margin: var(--gap-3) var(--gap-6) var(--gap-1);
}
</style>

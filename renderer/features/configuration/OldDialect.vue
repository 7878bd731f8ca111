<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { isOldDialect, recogniseDialect, rrpToKnet } from '../../../agent/core/conf/index.ts';
import type { EngineKind } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';

/** Offers to convert the redundant rings of Corosync 2 to knet links, and lists what was converted. */
const { engine } = defineProps<{ engine: EngineKind }>();
const text = defineModel<string>({ required: true });
const notes = ref<readonly string[]>([]);
/** The converted text. The notes are hidden once the text differs from it. */
const converted = ref('');
/** The reason is shown until the text changes, because the edit may have removed it. */
const refusal = ref<string | null>(null);
watch(text, () => (refusal.value = null));
const old = computed(() => isOldDialect(text.value));

function convert(): void {
  const result = rrpToKnet(text.value, recogniseDialect(text.value).dialect);
  refusal.value = result.ok ? null : result.error;
  if (!result.ok) return;
  notes.value = result.value.notes;
  converted.value = result.value.text;
  text.value = result.value.text;
}
</script>

<template>
  <Banner v-if="old" tone="warn" data-testid="old-dialect">
    This file uses the redundant rings of Corosync 2.
    {{
      engine === BUNDLED
        ? 'The bundled engine supports redundant rings, but Corosync 3 does not.'
        : 'Corosync 3 replaces redundant rings with knet links.'
    }}
    <template v-if="refusal !== null">The file cannot be converted: {{ refusal }}.</template>
    <template #action>
      <Button v-if="refusal === null" size="s" data-testid="convert-rrp" @click="convert()">Convert to links</Button>
    </template>
  </Banner>
  <Banner v-else-if="notes.length > 0 && text === converted" tone="accent" data-testid="converted">
    Converted. {{ notes.join(' ') }} Undo restores the old text.
    <template #action><Button size="s" @click="notes = []">OK</Button></template>
  </Banner>
</template>

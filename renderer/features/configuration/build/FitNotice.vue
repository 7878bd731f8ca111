<script setup lang="ts">
import { computed } from 'vue';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import type { LocalDocument } from '../document/document-state.ts';
import { useBuilding } from './building.ts';

/** Says where the file differs from its hosts, and offers the correction. */
const { document } = defineProps<{ document: LocalDocument }>();
const building = useBuilding();

const MAX_SHOWN = 6;
const differences = computed(() => building.fitOf(document).differences);
const more = computed(() => differences.value.length - MAX_SHOWN);
</script>

<template>
  <Banner v-if="differences.length > 0" tone="warn" data-testid="fit-notice">
    <strong>The file does not match its hosts.</strong>
    {{ differences.slice(0, MAX_SHOWN).join(' ') }}
    <template v-if="more > 0">And {{ more }} more.</template>
    <template #action>
      <Button size="s" data-testid="fit-file" @click="building.fit(document)">Correct the file</Button>
    </template>
  </Banner>
</template>

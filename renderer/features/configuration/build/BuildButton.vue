<script setup lang="ts">
import { Rotate3d } from '@lucide/vue';
import { computed } from 'vue';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import type { LocalDocument } from '../document/document-state.ts';
import { useBuilding } from './building.ts';

const { document } = defineProps<{ document: LocalDocument }>();
const building = useBuilding();

const why = computed(() => {
  const placed = building.listPlaced(document);
  if (placed.length === 0) return 'Drag a host into the diagram first.';
  const findRefusal = ({ id }: { readonly id: string }): string | null => whyNotNow('create-cluster', id);
  const ofCandidates = building.listCandidates(document).map(findRefusal);
  const ofPlaced = placed.flatMap((host) => (host && findRefusal(host)) ?? []);
  return ofPlaced[0] ?? (ofCandidates.includes(null) ? null : (ofCandidates[0] ?? null));
});
</script>

<template>
  <GuardedButton
    :variant="building.isPlaced(document) ? 'primary' : 'secondary'"
    :icon="Rotate3d"
    :why="why"
    data-testid="build-cluster"
    @click="useDialogs().open({ kind: 'build', documentId: document.id })"
  >
    Build cluster…
  </GuardedButton>
</template>

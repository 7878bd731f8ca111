<script setup lang="ts">
import type { ConfFacts } from '../../../agent/conf/index.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import type { DraftRing } from './draft-ring.ts';

/** The buttons in the header of the diagram that add a node or a QDevice. */
defineProps<{
  ring: DraftRing;
  facts: ConfFacts;
  /** Null for a file that belongs to no cluster. */
  cluster: ClusterView | null;
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  /** True while the text does not parse, and during What if. */
  disabled: boolean;
}>();
defineEmits<{ edit: [text: string] }>();
</script>

<template>
  <span class="row-1"></span>
</template>

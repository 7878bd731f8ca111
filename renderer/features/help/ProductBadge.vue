<script setup lang="ts">
import Badge from '../../shared/ui/Badge.vue';
import type { Product } from './manual-plugin.ts';

/** The agent's commands have the names of those of Proxmox VE, so a reader must be told which of the two is meant. */
const { products } = defineProps<{ products: readonly Product[] }>();
</script>

<template>
  <Badge v-if="products.every((product) => product === 'agent')">Ringmaster agent only</Badge>
</template>

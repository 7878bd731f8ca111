<script setup lang="ts">
import type { ClusterView } from '../../../electron/host/api.ts';

/** The area over the diagram onto which a host can be dragged. */
defineProps<{ cluster: ClusterView | null }>();
</script>

<template>
  <span hidden></span>
</template>

<script setup lang="ts">
import { computed } from 'vue';
import { describeRejection } from '../../../agent/core/health/faults/rejected-conf.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';

/** The slot holds the actions. */
const { conf } = defineProps<{ conf: NonNullable<ClusterView['rejectedConf']> }>();
const words = computed(() => describeRejection(conf));
</script>

<template>
  <Banner tone="bad" data-testid="conf-in-the-way">
    {{ words.message }} {{ words.detail }}
    <template #action><slot /></template>
  </Banner>
</template>

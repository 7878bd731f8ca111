<script setup lang="ts">
import { computed } from 'vue';
import { route } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import ClusterConf from './ClusterConf.vue';
import { LOCAL_FILE } from './local-file.ts';
import LocalConf from './LocalConf.vue';

defineOptions({ name: 'ConfigurationScreen' });

const fleet = useFleet();
/** This screen lives on behind the others, whose addresses say nothing about it. */
const wantsFile = computed<boolean>((last = false) =>
  route.value.screen === 'configuration' ? route.value.rest === LOCAL_FILE : last,
);
</script>

<template>
  <KeepAlive>
    <LocalConf v-if="wantsFile || fleet.cluster === null" />
    <ClusterConf v-else :cluster="fleet.cluster" />
  </KeepAlive>
</template>

<script setup lang="ts">
import { computed, watch } from 'vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useBuilding } from './build/building.ts';
import ClusterConf from './ClusterConf.vue';
import DocumentTabs from './document/DocumentTabs.vue';
import { LOCAL_FILE, useLocalConf } from './local-file.ts';
import LocalConf from './LocalConf.vue';

defineOptions({ name: 'ConfigurationScreen' });

/** Each tab keeps its editor, and with it its undo history. Beyond this number, the one that was shown longest ago loses it. */
const KEPT_EDITORS = 12;

const fleet = useFleet();
const local = useLocalConf();
/** This screen lives on behind the others, whose addresses say nothing about it. */
const wantsFile = computed<boolean>((last = false) =>
  route.value.screen === 'configuration' ? route.value.rest === LOCAL_FILE : last,
);
const documentId = computed(() => local.document?.id ?? '');

watch(
  () => route.value.query['build'],
  (hostId) => {
    if (hostId === undefined) return;
    goTo({ screen: 'configuration', rest: LOCAL_FILE }, true);
    void useBuilding().start(fleet.host(hostId)?.id ?? null);
  },
  { immediate: true },
);
</script>

<template>
  <div class="screen stack-0">
    <DocumentTabs />
    <div class="shown stack-0">
      <KeepAlive :max="KEPT_EDITORS">
        <LocalConf v-if="wantsFile || fleet.cluster === null" :key="`file ${documentId}`" :document-id="documentId" />
        <ClusterConf v-else :cluster="fleet.cluster" />
      </KeepAlive>
    </div>
  </div>
</template>

<style scoped>
.screen {
  position: relative;
  height: 100%;
}

.shown {
  flex: 1;
  min-height: 0;
}
</style>

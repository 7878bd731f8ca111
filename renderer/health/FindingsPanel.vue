<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import Button from '../ui/Button.vue';
import FindingList from './FindingList.vue';
import RemedyButtons from './RemedyButtons.vue';

/** The findings of a cluster, with a button where the app can carry out the remedy. Nothing when there are none. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const MAX_SHOWN = 5;
const showsAll = ref(false);
/** The top of every page names the nodes that were not asked. */
const findings = computed(() => cluster.findings.filter(({ id }) => id !== 'unseen'));
const shown = computed(() => (showsAll.value ? findings.value : findings.value.slice(0, MAX_SHOWN)));
</script>

<template>
  <section v-if="shown.length > 0" class="stack-3 side-section" aria-labelledby="findings-title" data-testid="findings">
    <h2 id="findings-title">Findings</h2>
    <FindingList :findings="shown">
      <template #remedy="{ finding }">
        <RemedyButtons :cluster="cluster" :finding="finding" />
      </template>
    </FindingList>
    <Button v-if="shown.length < findings.length" size="s" variant="ghost" @click="showsAll = true">
      Show all {{ findings.length }}
    </Button>
  </section>
</template>

<script setup lang="ts">
import { goTo, route } from '../shared/routing/route.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import Banner from '../shared/ui/Banner.vue';
import Button from '../shared/ui/Button.vue';

/** An opened address names a cluster that is not here. */
const fleet = useFleet();
</script>

<template>
  <div v-if="fleet.missing !== null && fleet.cluster !== null" class="missing">
    <Banner tone="warn" data-testid="missing-cluster">
      This link refers to the cluster <strong>{{ fleet.missing }}</strong>, but none of your hosts belongs to it.
      Currently showing <strong>{{ fleet.cluster.name }}</strong>.
      <template #action>
        <Button size="s" @click="goTo({ ...route, cluster: fleet.cluster.id }, true)">
          Stay on {{ fleet.cluster.name }}
        </Button>
        <Button size="s" @click="goTo({ screen: 'hosts', rest: '' })">Show hosts</Button>
      </template>
    </Banner>
  </div>
</template>

<style scoped>
.missing {
  padding: var(--gap-3) var(--gap-6) 0;
}
</style>

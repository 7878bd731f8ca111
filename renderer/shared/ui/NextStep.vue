<script setup lang="ts">
import { Plus, Rotate3d, Server } from '@lucide/vue';
import { computed } from 'vue';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { whyNotNow } from '../stores/guard.ts';
import { startDesign } from './build-entry.ts';
import Button from './Button.vue';

/** The buttons of an empty page: to a first cluster, or to the hosts when their cluster is unreachable. */
const fleet = useFleet();
const dialogs = useDialogs();
const isReady = computed(() => fleet.freeHosts.some((host) => whyNotNow('create-cluster', host.id) === null));
</script>

<template>
  <Button v-if="fleet.cluster !== null" :icon="Server" @click="goTo({ screen: 'hosts', rest: '' })">Show hosts</Button>
  <template v-else>
    <Button v-if="isReady" variant="primary" :icon="Rotate3d" @click="startDesign()">Build a cluster</Button>
    <Button
      :variant="fleet.hosts.length === 0 ? 'primary' : 'secondary'"
      :icon="Plus"
      @click="dialogs.open({ kind: 'add-host' })"
    >
      Add a host
    </Button>
  </template>
</template>

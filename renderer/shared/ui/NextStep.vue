<script setup lang="ts">
import { Plus, Rotate3d, Server } from '@lucide/vue';
import { computed } from 'vue';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { whyNotNow } from '../stores/guard.ts';
import Button from './Button.vue';

/** The buttons of an empty page: to a first cluster, or to the hosts when their cluster is unreachable. */
const fleet = useFleet();
const dialogs = useDialogs();
const ready = computed(() => fleet.freeHosts.find((host) => whyNotNow('create-cluster', host.id) === null) ?? null);
</script>

<template>
  <Button v-if="fleet.cluster !== null" :icon="Server" @click="goTo({ screen: 'hosts', rest: '' })">Show hosts</Button>
  <template v-else>
    <Button
      v-if="ready !== null"
      variant="primary"
      :icon="Rotate3d"
      @click="dialogs.open({ kind: 'create', hostId: ready.id })"
    >
      Create a cluster on {{ ready.host.name }}
    </Button>
    <Button
      :variant="fleet.hosts.length === 0 ? 'primary' : 'secondary'"
      :icon="Plus"
      @click="dialogs.open({ kind: 'add-host' })"
    >
      Add a host
    </Button>
  </template>
</template>

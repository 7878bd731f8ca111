<script setup lang="ts">
import { Plus, Rotate3d, Server } from '@lucide/vue';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { canBuild, startDesign } from './build-entry.ts';
import Button from './Button.vue';

/** The buttons of an empty page: to a first cluster, or to the hosts when their cluster is unreachable. */
const fleet = useFleet();
const dialogs = useDialogs();
</script>

<template>
  <Button v-if="fleet.cluster !== null" :icon="Server" @click="goTo({ screen: 'hosts', rest: '' })">Show hosts</Button>
  <template v-else>
    <Button v-if="canBuild()" variant="primary" :icon="Rotate3d" @click="startDesign()">Build a cluster</Button>
    <Button
      :variant="fleet.hosts.length === 0 ? 'primary' : 'secondary'"
      :icon="Plus"
      @click="dialogs.open({ kind: 'add-host' })"
    >
      Add a host
    </Button>
  </template>
</template>

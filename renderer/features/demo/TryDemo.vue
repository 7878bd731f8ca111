<script setup lang="ts">
import { FlaskConical } from '@lucide/vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import { startDemo } from './demo-menu.ts';

/** Offers the demo where the app has no lab. */
const fleet = useFleet();
</script>

<template>
  <Button
    v-if="fleet.snapshot?.offersDemo === true && fleet.lab === null"
    :icon="FlaskConical"
    data-testid="try-demo"
    @click="startDemo()"
  >
    Try the demo
  </Button>
</template>

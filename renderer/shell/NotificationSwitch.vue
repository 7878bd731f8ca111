<script setup lang="ts">
import { Bell, BellOff } from '@lucide/vue';
import { computed } from 'vue';
import IconButton from '../ui/IconButton.vue';
import { canNotify, isBlocked, notifies, switchNotifications } from './notifications.ts';

const label = computed(() => {
  if (isBlocked.value) return 'Notifications are blocked in the settings of the browser';
  return notifies.value ? 'Notifications are on' : 'Notify me when a cluster gets worse';
});
</script>

<template>
  <IconButton
    v-if="canNotify"
    :label="label"
    :icon="notifies ? Bell : BellOff"
    :disabled="isBlocked"
    :aria-pressed="notifies"
    data-testid="notifications"
    @click="switchNotifications()"
  />
</template>

<script setup lang="ts">
import { Bell, BellOff, BellRing } from '@lucide/vue';
import { computed } from 'vue';
import { backend } from '../shared/connection/backend.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import { useToasts } from '../shared/stores/toasts.ts';
import IconButton from '../shared/ui/IconButton.vue';
import { canNotify, isBlocked, notifies, switchNotifications } from './notifications.ts';

const fleet = useFleet();
const toasts = useToasts();

const label = computed(() => {
  if (isBlocked.value) return 'Notifications are blocked in your browser settings';
  return notifies.value ? 'Notifications are on' : 'Notify me when cluster health degrades';
});

/** The window always notifies. There the bell decides whether the alarms go on after it is closed. */
const staysInTray = computed(() => fleet.snapshot?.staysInTray);

async function switchTray(): Promise<void> {
  const stays = staysInTray.value !== true;
  if (!(await toasts.attempt('Could not change the setting', () => backend.stayInTray(stays)))) return;
  if (stays) toasts.show('good', 'Ringmaster stays in the tray', 'Alerts continue after you close the window.', 'tray');
  else
    toasts.show(
      'good',
      'Ringmaster quits when you close the window',
      'You will not receive alerts while Ringmaster is closed.',
      'tray',
    );
}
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
  <IconButton
    v-else-if="staysInTray !== undefined"
    label="Stay in the tray and keep alerting after the window is closed"
    :icon="staysInTray ? BellRing : Bell"
    :aria-pressed="staysInTray"
    data-testid="stay-in-tray"
    @click="switchTray()"
  />
</template>

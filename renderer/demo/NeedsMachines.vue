<script setup lang="ts">
import { Plus } from '@lucide/vue';
import { SCREEN_LABELS } from '../routing/screens.ts';
import { useDialogs } from '../stores/dialogs.ts';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import ScreenFrame from '../ui/ScreenFrame.vue';

const WHY_MACHINES = {
  guests: 'Guests and HA need a kernel, QEMU and Pacemaker. The nodes of the demo have none of them.',
  storage: 'Storage needs disks and mounts. The nodes of the demo have neither.',
  firewall: 'The firewall needs the kernel’s nftables. The nodes of the demo have no kernel.',
};

/** Stands in place of a screen that the demo, or a lab without root, cannot serve. */
const { screen } = defineProps<{ screen: keyof typeof WHY_MACHINES; rootless: boolean }>();
const dialogs = useDialogs();
</script>

<template>
  <ScreenFrame :title="SCREEN_LABELS[screen].text">
    <EmptyState
      :icon="SCREEN_LABELS[screen].icon"
      :title="rootless ? 'This page needs a lab with root' : 'This page needs real machines'"
      data-testid="needs-machines"
    >
      <template v-if="rootless">
        This lab was started without root, so its nodes have no guests, storage or firewall.
      </template>
      <template v-else>{{ WHY_MACHINES[screen] }}</template>
      <template #action>
        <Button :icon="Plus" @click="dialogs.open({ kind: 'add-host' })">Add a host of your own…</Button>
      </template>
    </EmptyState>
  </ScreenFrame>
</template>

<script setup lang="ts">
import { Plus } from '@lucide/vue';
import { SCREEN_LABELS } from '../../shared/routing/screens.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';

/** Stands in place of a screen that a lab without root cannot serve. */
const { screen } = defineProps<{ screen: 'guests' | 'storage' | 'firewall' }>();
const dialogs = useDialogs();
</script>

<template>
  <ScreenFrame :title="SCREEN_LABELS[screen].text">
    <EmptyState
      :icon="SCREEN_LABELS[screen].icon"
      title="This page requires a lab started as root"
      data-testid="needs-machines"
    >
      This lab was started without root privileges, so its nodes have no guests, storage or firewall.
      <template #action>
        <Button :icon="Plus" @click="dialogs.open({ kind: 'add-host' })">Add your own host…</Button>
      </template>
    </EmptyState>
  </ScreenFrame>
</template>

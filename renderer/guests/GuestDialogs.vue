<script setup lang="ts">
import BackupDialog from './BackupDialog.vue';
import ConfirmDialog from './ConfirmDialog.vue';
import MigrateDialog from './MigrateDialog.vue';
import OptionsDialog from './OptionsDialog.vue';
import RestoreDialog from './RestoreDialog.vue';
import CreateGuestDialog from './create/CreateGuestDialog.vue';
import type { GuestQuestion } from './questions.ts';

defineProps<{ clusterId: string; ask: GuestQuestion }>();
const emit = defineEmits<{ close: [] }>();
</script>

<template>
  <CreateGuestDialog v-if="ask.kind === 'create'" :cluster-id="clusterId" @close="emit('close')" />
  <RestoreDialog v-else-if="ask.kind === 'restore'" :cluster-id="clusterId" @close="emit('close')" />
  <OptionsDialog v-else-if="ask.kind === 'options'" :cluster-id="clusterId" :guest="ask.guest" @close="emit('close')" />
  <MigrateDialog
    v-else-if="ask.kind === 'move'"
    :cluster-id="clusterId"
    :guests="ask.guests"
    :target="ask.target"
    @close="emit('close')"
  />
  <BackupDialog
    v-else-if="ask.kind === 'back-up'"
    :cluster-id="clusterId"
    :guests="ask.guests"
    @close="emit('close')"
  />
  <ConfirmDialog v-else :cluster-id="clusterId" :guests="ask.guests" :change="ask.kind" @close="emit('close')" />
</template>

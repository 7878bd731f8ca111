<script setup lang="ts">
import type { GuestDetails } from '../../../../electron/host/api.ts';
import CopyButton from '../../../shared/ui/CopyButton.vue';
import { sshLine } from './detail-words.ts';

defineProps<{ login: NonNullable<GuestDetails['login']> }>();
</script>

<template>
  <div class="line row-2">
    <code class="fills breaks" data-testid="ssh-line">{{ sshLine(login) }}</code>
    <CopyButton :text="sshLine(login)" />
  </div>
</template>

<style scoped>
.line {
  padding: var(--gap-1) var(--gap-1) var(--gap-1) var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
}
</style>

<script setup lang="ts">
import { KeyRound } from '@lucide/vue';
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import SecretPrompt from './SecretPrompt.vue';

/** Only a new login can keep new firewall rules. This bar asks for its code or its touch, below the bar of the trial. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();

const logins = computed(() =>
  fleet.hosts.flatMap(({ id, host, clusterId, newLogin }) =>
    clusterId === cluster.id && newLogin !== undefined ? [{ id, name: host.name, state: newLogin }] : [],
  ),
);
</script>

<template>
  <section v-for="{ id, name, state } in logins" :key="id" class="login" aria-label="New login" data-testid="new-login">
    <KeyRound class="icon icon-16 sign" aria-hidden="true" />
    <div class="stack-2 fills">
      <p class="why" role="alert">
        Ringmaster is logging in to {{ name }} again to verify that the new rules allow your SSH access.
      </p>
      <SecretPrompt
        v-if="state.kind === 'needs-credentials'"
        :key="JSON.stringify(state.question)"
        :host-id="id"
        :question="state.question"
        :reason="state.reason"
        takes-focus
      />
      <p v-else-if="state.hardwareKey !== undefined" class="breaks">Touch the hardware key {{ state.hardwareKey }}.</p>
    </div>
  </section>
</template>

<style scoped>
.login {
  display: flex;
  flex: none;
  gap: var(--gap-3);
  margin: var(--gap-1) var(--gap-6);
  padding: var(--gap-3) var(--gap-4);
  border: 1px solid var(--warn-line);
  border-radius: var(--radius-3);
  background: var(--surface);
}

.sign {
  margin-top: 2px;
  color: var(--warn);
}

.why {
  font-weight: 600;
}
</style>

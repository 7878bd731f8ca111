<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView, GuestsRequest } from '../../../electron/host/api.ts';
import { sendRequest } from '../guests/request.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { doingNow } from '../../shared/words/guest-facts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** Offers the next step that makes a guest as it was before a run: the move to its `home`, and then its start. */
const { cluster, home = undefined, vmid } = defineProps<{ cluster: ClusterView; vmid: number; home?: string }>();

const fleet = useFleet();
const store = useGuests();
store.follow();

const guest = computed(() => store.guests?.find((one) => one.vmid === vmid));
const name = computed(() => guest.value?.name ?? `guest ${vmid}`);
const away = computed(() =>
  cluster.members.find((one) => (one.name === guest.value?.node || one.name === home) && one.state !== 'member'),
);
const step = computed((): { readonly text: string; readonly request: GuestsRequest } | null => {
  if (guest.value === undefined) return null;
  const { node, state } = guest.value;
  if (home !== undefined && node !== home)
    return { text: `Migrate ${name.value} to ${home}`, request: { kind: 'move', vmids: [vmid], target: home } };
  return state === 'running' ? null : { text: `Start ${name.value}`, request: { kind: 'start', vmids: [vmid] } };
});

const isBusy = computed(() => doingNow(fleet.operations, cluster.id).has(vmid));

function mend(): void {
  const request = step.value?.request;
  const found = guest.value;
  if (request === undefined || found === undefined) return;
  // The migration of a container stops it, and the dialog says so.
  if (request.kind === 'move' && found.kind === 'container' && found.state === 'running')
    return useDialogs().open({
      kind: 'guests',
      clusterId: cluster.id,
      ask: { kind: 'move', guests: [found], target: request.target },
    });
  void useToasts().attempt(`Could not recover ${name.value}`, () => sendRequest(cluster.id, request));
}
</script>

<template>
  <div v-if="guest !== undefined" class="mend" :data-testid="`mend-${vmid}`">
    <p v-if="step === null" class="muted">{{ name }} is running on {{ guest.node }} again.</p>
    <template v-else>
      <GuardedButton
        size="s"
        :disabled="away !== undefined"
        :busy="isBusy"
        :why="whyNotNow('control-guests', cluster.id)"
        @click="mend"
        >{{ step.text }}</GuardedButton
      >
      <p v-if="away !== undefined" class="muted small-text">Start {{ away.name }} first.</p>
    </template>
  </div>
</template>

<style scoped>
.mend {
  margin-top: var(--gap-2);
}
</style>

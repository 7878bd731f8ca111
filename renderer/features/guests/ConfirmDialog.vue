<script setup lang="ts">
import { computed, ref } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import TextField from '../../shared/ui/TextField.vue';
import { destructionOf } from './destruction.ts';
import { useGuestsAt } from './host-guests.ts';
import { formatGuestNames, listAddressConflicts } from '../../shared/words/guest-facts.ts';
import { useRequest } from './request.ts';

/** Asks before guests end, reboot, are destroyed, or start with an address that is in use. */
const { change, clusterId, guests } = defineProps<{
  clusterId: string;
  guests: readonly GuestView[];
  change: 'start' | 'shut-down' | 'reboot' | 'stop' | 'destroy';
}>();
const emit = defineEmits<{ close: [] }>();
const { busy, error, send } = useRequest(clusterId, () => emit('close'));

const names = formatGuestNames(guests, 8);
const words = {
  start: {
    title: `Start ${names}?`,
    why: `${listAddressConflicts(guests, useGuestsAt(clusterId).value).join(' ')} Both guests can become unreachable. Change the address first, unless they are on separate networks.`,
    verb: 'Start anyway',
  },
  'shut-down': {
    title: `Shut down ${names}?`,
    why: 'The guest OS is asked to shut down, with a timeout of three minutes.',
    verb: 'Shut down',
  },
  reboot: {
    title: `Reboot ${names}?`,
    why: 'The guest OS is asked to shut down, with a timeout of three minutes. The guest then starts again with all pending changes applied.',
    verb: 'Reboot',
  },
  stop: {
    title: `Force stop ${names}?`,
    why: 'This is like pulling the power cord: data that the guest has not written to disk is lost.',
    verb: 'Stop',
  },
  destroy: {
    title: `Destroy ${names}?`,
    why: 'The disks are permanently deleted and can only be restored from a backup. Existing backups are kept.',
    verb: 'Destroy',
  },
}[change];

/** The number of the first guest: whoever types it has read which one it is. */
const expected = change === 'destroy' ? `${guests[0]?.vmid ?? ''}` : null;
const destruction = change === 'destroy' ? destructionOf(guests) : null;
const typed = ref('');
const isReady = computed(() => expected === null || typed.value.trim() === expected);
const go = async (): Promise<void> => {
  if (isReady.value) await send(destruction?.request ?? { kind: change, vmids: guests.map(({ vmid }) => vmid) });
};
</script>

<template>
  <Dialog :title="words.title" :width="480" data-testid="guest-confirm" @close="emit('close')">
    <form class="stack" @submit.prevent="go()">
      <p>{{ words.why }}</p>
      <p v-for="sentence in destruction?.sentences ?? []" :key="sentence">{{ sentence }}</p>
      <TextField
        v-if="expected !== null"
        v-model="typed"
        :label="`Type ${expected} to confirm`"
        autofocus
        data-testid="guest-confirm-number"
      />
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        :variant="change === 'shut-down' || change === 'reboot' ? 'primary' : 'danger'"
        :disabled="!isReady"
        :busy="busy"
        data-testid="guest-confirm-ok"
        @click="go()"
      >
        {{ words.verb }}
      </Button>
    </template>
  </Dialog>
</template>

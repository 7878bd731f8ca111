<script setup lang="ts">
import { computed, ref } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { bytes } from '../../shared/words/time.ts';
import { CONTAINERS_PAUSE, nameOf, formatGuestNames, runs } from '../../shared/words/guest-facts.ts';
import { nodesByRoom } from './node-room.ts';
import { useRequest } from './request.ts';
import { whyNot } from './why-not.ts';

const { clusterId, guests, target } = defineProps<{
  clusterId: string;
  guests: readonly GuestView[];
  target: string | null;
}>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const { busy, error, send } = useRequest(clusterId, () => emit('close'));

const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
/** A node that has some of the guests can take the others. */
const nodes = computed(() =>
  nodesByRoom(cluster.value, fleet.reportOf).filter(({ node }) => guests.some((guest) => guest.node !== node)),
);
const options = computed(() =>
  nodes.value.map(({ free, node }) => ({
    value: node,
    text: free === null ? node : `${node}, ${bytes(free)} free memory`,
  })),
);
const chosen = ref(target ?? nodes.value[0]?.node ?? '');
const asked = computed(() =>
  guests
    .filter(({ node }) => node !== chosen.value)
    .map((guest) => ({ guest, why: cluster.value && whyNot(cluster.value, guest, 'migrate', chosen.value) })),
);
const migrating = computed(() => asked.value.flatMap(({ guest, why }) => (why === null ? [guest] : [])));
const staying = computed(() => asked.value.filter(({ why }) => why !== null));
const hasVm = computed(() => migrating.value.some((guest) => guest.kind === 'vm' && runs(guest)));
const hasContainer = computed(() => migrating.value.some((guest) => guest.kind === 'container' && runs(guest)));
const migrate = (): Promise<boolean> =>
  send({ kind: 'move', vmids: migrating.value.map(({ vmid }) => vmid), target: chosen.value });
</script>

<template>
  <Dialog
    :title="`Migrate ${formatGuestNames(guests, 8)}`"
    :width="480"
    data-testid="guest-move-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Field v-if="options.length > 0" v-slot="{ id }" label="Target node">
        <SelectInput :id="id" v-model="chosen" :options="options" autofocus data-testid="guest-move-to" />
      </Field>
      <Banner v-else tone="warn">No other node is reachable.</Banner>
      <Banner v-for="{ guest, why } in staying" :key="guest.vmid" tone="warn">
        {{ nameOf(guest) }} stays on {{ guest.node }}. {{ why }}
      </Banner>
      <p v-if="hasVm" class="muted">VMs keep running during the migration. They pause for about a second at the end.</p>
      <p v-if="hasContainer" class="muted">{{ CONTAINERS_PAUSE }}</p>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="primary"
        :disabled="migrating.length === 0 || options.length === 0"
        :busy="busy"
        data-testid="guest-move-ok"
        @click="migrate()"
      >
        Migrate
      </Button>
    </template>
  </Dialog>
</template>

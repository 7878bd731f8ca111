<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import type { NamedGuest } from '../../../../electron/host/api.ts';
import { goTo } from '../../../shared/routing/route.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import Dialog from '../../../shared/ui/Dialog.vue';
import Loading from '../../../shared/ui/Loading.vue';
import SshLine from '../page/SshLine.vue';
import { useDetails } from '../page/details.ts';
import { addressIn } from '../place.ts';

/** Follows a new guest from its creation until its SSH port answers. `back` returns to the form. */
const { clusterId, kind, node, operationId } = defineProps<{
  clusterId: string;
  operationId: string;
  name: string;
  kind: NamedGuest['kind'];
  node: string;
  hasPassword: boolean;
}>();
const emit = defineEmits<{ close: []; back: [] }>();
const fleet = useFleet();
const operation = computed(() => fleet.operation(operationId));
const vmid = computed(() => (operation.value?.state === 'done' ? (operation.value.guests?.vmids[0] ?? null) : null));
const failure = computed(() => operation.value?.error ?? null);
const hasAnswered = ref(false);
const { details, error } = useDetails({
  placeId: clusterId,
  everyMs: 2_000,
  guest: () => (vmid.value === null || hasAnswered.value ? null : { kind, node, vmid: vmid.value }),
  triesSsh: () => true,
});
const login = computed(() => details.value?.login ?? null);
watch(login, (now) => (hasAnswered.value = now?.port === 'answers'));

function showPage(): void {
  goTo(addressIn({ id: clusterId, isHost: fleet.host(clusterId) !== null }, vmid.value));
  emit('close');
}
</script>

<template>
  <Dialog :title="`Log in to ${name}`" :width="520" data-testid="first-login" @close="emit('close')">
    <div class="stack">
      <Banner v-if="failure !== null" tone="bad">{{ failure }}</Banner>
      <Loading v-else-if="details === null && error === null" :text="`Creating ${name} on ${node}`" />
      <template v-else-if="login !== null">
        <SshLine :login="login" />
        <Banner v-if="login.port === 'answers'" tone="good">The guest’s SSH port is reachable from {{ node }}.</Banner>
        <Banner v-else-if="login.port === 'other-machine'" tone="bad">
          Another host is already using {{ login.address }}. Assign a free address to the guest.
        </Banner>
        <Banner v-else>The guest’s SSH port is not reachable yet. The first boot can take a few minutes.</Banner>
      </template>
      <template v-else-if="details !== null">
        <p v-if="details.cards.every(({ bridge }) => bridge === null)">
          The guest has started. It is not connected to a bridge, so it cannot be reached over SSH.
          <template v-if="kind === 'container'"
            >Open the container’s console, which does not require a password.</template
          >
          <template v-else-if="hasPassword">Log in on the VNC console with the password.</template>
          <template v-else
            >VNC console login is not possible either, because no password is set. To log in, add a network interface
            that is connected to a bridge.</template
          >
        </p>
        <template v-else>
          <Loading text="The guest has started. Waiting for its IP address" />
          <p v-if="kind === 'vm'" class="muted">
            Many cloud images have no guest agent to report the address. Look up {{ details.cards[0]?.mac ?? '' }} on
            your DHCP server.
          </p>
        </template>
      </template>
      <Banner v-if="error !== null" tone="warn">{{ error }}</Banner>
    </div>
    <template #actions>
      <Button v-if="failure !== null" @click="emit('back')">Back</Button>
      <Button @click="emit('close')">Close</Button>
      <Button v-if="vmid !== null" variant="primary" @click="showPage()">Open guest page</Button>
    </template>
  </Dialog>
</template>

<script setup lang="ts">
import { computed, reactive, watch } from 'vue';
import type { GuestView } from '../../../../electron/host/api.ts';
import ActionDialog from '../../../shared/ui/ActionDialog.vue';
import Banner from '../../../shared/ui/Banner.vue';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { nameOf, runs } from '../../../shared/words/guest-facts.ts';
import { useMaterial } from '../material.ts';
import { sendRequest } from '../request.ts';
import {
  cardChange,
  cardForm,
  cardProblems,
  changesNothing,
  hasFixedAddress,
  takesAddress,
  type Device,
} from './devices.ts';

/** Adds a network card, or changes one. A card keeps its MAC address. */
const { clusterId, device } = defineProps<{ clusterId: string; device: Device & { readonly guest: GuestView } }>();
const emit = defineEmits<{ close: [] }>();
const { guest, slot } = device;
const isVm = guest.kind === 'vm';
const before = cardForm(device);
const form = reactive({ ...before });
const { faults, found } = useMaterial(clusterId, [guest.node]);
const bridges = computed(() => found.value?.[0]?.bridges ?? null);
watch(bridges, (known) => {
  if (slot === null && form.bridge === '') form.bridge = known?.[0] ?? '';
});
const bridgeOptions = computed(() => [
  ...[...new Set([...(bridges.value ?? []), before.bridge])].filter(Boolean).map((value) => ({ value, text: value })),
  ...(isVm || before.bridge === '' ? [{ value: '', text: isVm ? 'NAT' : 'None' }] : []),
]);
const MODELS = [...new Set(['virtio', 'e1000', 'e1000e', 'rtl8139', 'vmxnet3', before.model])];
const problems = computed(() => cardProblems(device, form));
const change = computed(() => cardChange(device, form));
const isReady = computed(
  () => Object.values(problems.value).every((one) => one === null) && !changesNothing(change.value),
);
const isNewInstance = computed(
  () => isVm && Object.keys(change.value.expected ?? {}).some((key) => key.startsWith('ipconfig')),
);
</script>

<template>
  <ActionDialog
    :title="slot === null ? `Add a network interface to ${nameOf(guest)}` : `Edit ${slot} of ${nameOf(guest)}`"
    :action="slot === null ? 'Add interface' : 'Save'"
    :disabled="!isReady"
    :act="() => sendRequest(clusterId, change)"
    @close="emit('close')"
  >
    <div class="field-pair">
      <Field v-slot="{ id }" label="Bridge">
        <SelectInput :id="id" v-model="form.bridge" :options="bridgeOptions" autofocus />
      </Field>
      <TextField
        v-if="form.bridge !== ''"
        v-model="form.vlan"
        label="VLAN"
        placeholder="None"
        :error="problems.vlan"
        inputmode="numeric"
      />
    </div>
    <Banner v-if="form.bridge !== '' && bridges?.includes(form.bridge) === false" tone="warn">
      Bridge {{ form.bridge }} does not exist on {{ guest.node }}, so the guest cannot start there.
    </Banner>
    <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
    <div v-if="takesAddress(device)" class="field-pair">
      <TextField
        v-model="form.address"
        label="IPv4 address"
        placeholder="None"
        hint="Enter dhcp, or an address such as 192.168.15.40/24."
        :error="problems.address"
      />
      <TextField
        v-if="hasFixedAddress(form)"
        v-model="form.gateway"
        label="Gateway"
        placeholder="None"
        :error="problems.gateway"
      />
    </div>
    <Field v-if="isVm" v-slot="{ id }" label="Model">
      <SelectInput :id="id" v-model="form.model" :options="MODELS.map((value) => ({ value, text: value }))" />
    </Field>
    <label class="row-2"><Switch v-model="form.isConnected" />Connected</label>
    <label class="row-2"><Switch v-model="form.hasFirewall" />Firewall</label>
    <p v-if="runs(guest) || isNewInstance" class="muted">
      <template v-if="runs(guest)">The guest is running, so this change takes effect after a restart. </template>
      <template v-if="isNewInstance"
        >If the address changes, cloud-init generates new SSH host keys for the guest.</template
      >
    </p>
  </ActionDialog>
</template>

<script setup lang="ts">
import { computed, ref, watchEffect } from 'vue';
import type { PublicKey } from '../../../../electron/host/api.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import TextField from '../../../shared/ui/TextField.vue';
import type { loginProblems, LoginForm } from './login.ts';

/** Asks who logs in to a new guest, and at which address. */
const { keys } = defineProps<{
  keys: readonly PublicKey[];
  /** A container has only root. */
  asksUser: boolean;
  /** A guest without a bridge gets no address. */
  asksAddress: boolean;
  problems: ReturnType<typeof loginProblems> | null;
}>();
const form = defineModel<LoginForm>({ required: true });
// The form keeps its key while these fields are hidden.
const former = form.value.key ?? keys[0]?.key;
const choice = ref(keys.find(({ key }) => key === former)?.file ?? 'paste');
const pasted = ref(choice.value === 'paste' ? (former ?? '') : '');
const options = computed(() => [
  ...keys.map(({ file }) => ({ value: file, text: file })),
  { value: 'paste', text: 'Paste a key…' },
  { value: 'none', text: 'No key' },
]);
watchEffect(() => {
  const own = keys.find(({ file }) => file === choice.value)?.key ?? null;
  // A person without a key file begins with the empty field, and may give a password instead.
  const isLeftOut = pasted.value.trim() === '' && form.value.password !== '';
  form.value.key = choice.value === 'paste' && !isLeftOut ? pasted.value : own;
});
</script>

<template>
  <div class="field-pair">
    <TextField v-if="asksUser" v-model="form.user" label="User" :error="problems?.user ?? null" />
    <Field v-slot="{ id }" label="SSH key" :hint="asksUser ? '' : 'For the root user.'">
      <SelectInput :id="id" v-model="choice" :options="options" />
    </Field>
  </div>
  <TextField v-if="choice === 'paste'" v-model="pasted" label="Public key" :error="problems?.key ?? null" mono />
  <div class="field-pair">
    <TextField
      v-model="form.password"
      type="password"
      label="Password"
      placeholder="None"
      autocomplete="new-password"
      :hint="asksUser ? 'Used to log in at the VNC console.' : 'For root. SSH usually accepts only keys.'"
      :error="problems?.password ?? null"
    />
    <TextField
      v-if="form.password !== ''"
      v-model="form.repeated"
      type="password"
      label="Confirm password"
      autocomplete="new-password"
      :error="problems?.repeated ?? null"
    />
  </div>
  <Banner v-if="asksUser && form.password === '' && (form.key === null || !asksAddress)" tone="warn">
    Without a password, nobody can log in, because the guest has no {{ asksAddress ? 'SSH key' : 'bridge for SSH' }}.
  </Banner>
  <div v-if="asksAddress" class="field-pair">
    <TextField
      v-model="form.address"
      label="Address"
      placeholder="DHCP"
      hint="For example, 192.168.15.40/24."
      :error="problems?.address ?? null"
    />
    <TextField
      v-if="form.address.trim() !== ''"
      v-model="form.gateway"
      label="Gateway"
      :error="problems?.gateway ?? null"
    />
  </div>
  <TextField
    v-model="form.nameServers"
    label="DNS servers"
    placeholder="Use host settings"
    :error="problems?.nameServers ?? null"
  />
</template>

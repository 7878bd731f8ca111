<script setup lang="ts">
import { computed, ref, watchEffect } from 'vue';
import type { PublicKey } from '../../../electron/host/api.ts';
import Field from '../../ui/Field.vue';
import SelectInput from '../../ui/SelectInput.vue';
import TextField from '../../ui/TextField.vue';
import { texts } from '../../words/texts/guest-page.ts';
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
  { value: 'paste', text: texts.pasteKey },
  { value: 'none', text: texts.noKey },
]);
watchEffect(() => {
  const own = keys.find(({ file }) => file === choice.value)?.key ?? null;
  form.value.key = choice.value === 'paste' ? pasted.value : own;
});
</script>

<template>
  <div class="field-pair">
    <TextField v-if="asksUser" v-model="form.user" :label="texts.user" :error="problems?.user ?? null" />
    <Field v-slot="{ id }" :label="texts.sshKey" :hint="asksUser ? '' : texts.forRoot">
      <SelectInput :id="id" v-model="choice" :options="options" />
    </Field>
  </div>
  <TextField v-if="choice === 'paste'" v-model="pasted" :label="texts.publicKey" :error="problems?.key ?? null" mono />
  <div v-if="asksAddress" class="field-pair">
    <TextField
      v-model="form.address"
      :label="texts.address"
      :placeholder="texts.dhcp"
      :hint="texts.addressHint"
      :error="problems?.address ?? null"
    />
    <TextField
      v-if="form.address.trim() !== ''"
      v-model="form.gateway"
      :label="texts.gateway"
      :error="problems?.gateway ?? null"
    />
  </div>
  <TextField
    v-if="asksAddress && form.address.trim() !== ''"
    v-model="form.nameServers"
    :label="texts.nameServers"
    :placeholder="texts.nodesNameServers"
    :error="problems?.nameServers ?? null"
  />
</template>

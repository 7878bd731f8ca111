<script setup lang="ts">
import { computed, ref } from 'vue';
import type { SecretQuestion } from '../../electron/host/api.ts';
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import Field from '../ui/Field.vue';
import TextInput from '../ui/TextInput.vue';

const { hostId, question, reason } = defineProps<{
  hostId: string;
  question: SecretQuestion;
  reason: string;
}>();
const fleet = useFleet();
const secret = ref('');
const remember = ref(false);
const giving = useCall();
/** Names the account, because a jump host may ask too. */
const label = computed(() => {
  const words = { password: 'Password of', passphrase: 'Passphrase of the key', sudo: 'sudo password of' };
  return `${words[question.kind]} ${question.target}`;
});

async function give(): Promise<void> {
  if (secret.value === '') return;
  if (await giving.run(() => backend.giveSecret(hostId, question, secret.value, remember.value))) secret.value = '';
}
</script>

<template>
  <form class="stack-2" @submit.prevent="give()">
    <p>{{ reason }}</p>
    <div class="row">
      <Field
        v-slot="{ id, describedBy, invalid }"
        class="field"
        :label="label"
        :hint="remember ? '' : 'Kept in memory until Ringmaster is closed.'"
        :error="giving.error.value"
      >
        <TextInput :id="id" v-model="secret" type="password" :aria-describedby="describedBy" :aria-invalid="invalid" />
      </Field>
      <Button class="go" variant="primary" type="submit" :busy="giving.busy.value" :disabled="secret === ''">
        Connect
      </Button>
    </div>
    <label v-if="fleet.snapshot?.canRemember === true" class="remember">
      <input v-model="remember" type="checkbox" />
      Remember in the system’s keychain
    </label>
  </form>
</template>

<style scoped>
.remember {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  width: fit-content;
  cursor: pointer;
}

.row {
  display: flex;
  gap: var(--gap-2);
  align-items: flex-start;
}

.field {
  flex: 1;
  max-width: 400px;
}

.go {
  margin-top: 20px;
}
</style>

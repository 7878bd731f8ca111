<script lang="ts">
/** The host whose question was answered last. A login may have a second question, whose field then takes the keyboard. */
let answeredLast: string | null = null;
</script>

<script setup lang="ts">
import { computed, onMounted, ref, useTemplateRef } from 'vue';
import type { SecretQuestion } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import Field from '../../shared/ui/Field.vue';
import TextInput from '../../shared/ui/TextInput.vue';

const {
  hostId,
  question,
  reason,
  takesFocus = false,
} = defineProps<{
  hostId: string;
  question: SecretQuestion;
  reason: string;
  takesFocus?: boolean;
}>();
const fleet = useFleet();
const secret = ref('');
const remember = ref(false);
const giving = useCall();
/** Names the account, because a jump host may ask too. */
const label = computed(() => {
  if (question.kind === 'code')
    return question.prompt === '' ? `Verification code for ${question.target}` : question.prompt;
  const words = { password: 'Password for', passphrase: 'Passphrase for key', sudo: 'sudo password for' };
  return `${words[question.kind]} ${question.target}`;
});
const mayRemember = computed(() => question.kind !== 'code' && fleet.snapshot?.canRemember === true);
const hint = computed(() => {
  if (question.kind === 'code') return 'Used once and not stored.';
  if (remember.value) return '';
  const lacksKeychain = fleet.snapshot?.shell === 'electron' && !mayRemember.value;
  return lacksKeychain
    ? 'Kept in memory only: no system keychain is available.'
    : 'Kept in memory until Ringmaster is closed.';
});

const form = useTemplateRef<HTMLFormElement>('form');
onMounted(() => {
  const isNext = answeredLast === hostId && document.activeElement === document.body;
  if (takesFocus || isNext) form.value?.querySelector('input')?.focus();
});

async function give(): Promise<void> {
  if (secret.value === '') return;
  answeredLast = hostId;
  if (await giving.run(() => backend.giveSecret(hostId, question, secret.value, remember.value))) secret.value = '';
}
</script>

<template>
  <form ref="form" class="stack-2" @submit.prevent="give()">
    <p class="reason breaks">{{ reason }}</p>
    <div class="row">
      <Field
        v-slot="{ id, describedBy, invalid }"
        class="field"
        :label="label"
        :hint="hint"
        :error="giving.error.value"
      >
        <TextInput
          :id="id"
          v-model="secret"
          :type="question.kind === 'code' && question.echo ? 'text' : 'password'"
          :aria-describedby="describedBy"
          :aria-invalid="invalid"
        />
      </Field>
      <Button class="go" variant="primary" type="submit" :busy="giving.busy.value" :disabled="secret === ''">
        Connect
      </Button>
    </div>
    <label v-if="mayRemember" class="remember">
      <input v-model="remember" type="checkbox" />
      Save in the system keychain
    </label>
  </form>
</template>

<style scoped>
.reason {
  white-space: pre-line;
}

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

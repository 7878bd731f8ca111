<script setup lang="ts">
import { computed, ref, useTemplateRef } from 'vue';
import { quote } from '../../../agent/core/shell-word.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';
import Field from '../../shared/ui/Field.vue';
import TextField from '../../shared/ui/TextField.vue';

/** Shows the command for a QDevice server without SSH, and takes its output. */
const { clusterId } = defineProps<{ clusterId: string }>();
const answer = defineModel<string>({ required: true });

const MAX_FILE_BYTES = 1_000_000;

const call = useCall();
const plain = ref<string | null>(null);
const container = ref('');
const picker = useTemplateRef('picker');
const command = computed(() => {
  const name = container.value.trim();
  return `${name === '' ? '' : `docker exec ${quote(name)} `}${plain.value ?? ''}`;
});

const request = () => call.run(async () => void (plain.value = await backend.requestQDevice(clusterId)));

const readFile = (file: File | undefined) =>
  call.run(async () => {
    if (file === undefined) return;
    if (file.size === 0 || file.size > MAX_FILE_BYTES)
      throw new Error(`${file.name} is not the output of the command.`);
    answer.value = await file.text();
  });

async function pick(): Promise<void> {
  await readFile(picker.value?.files?.[0]);
  if (picker.value !== null) picker.value.value = '';
}
</script>

<template>
  <div v-if="plain === null" class="row-2 spread">
    <p class="muted small-text">
      You run one command on the server, and paste its output here. The private key stays on the nodes.
    </p>
    <Button :disabled="call.busy.value" data-testid="qdevice-request" @click="request()">Show the command</Button>
  </div>
  <template v-else>
    <TextField v-model="container" label="Container (optional)" placeholder="Name, for docker exec" />
    <div class="stack-1">
      <p>Run this on the server as root:</p>
      <div class="command row-2 spread">
        <code class="mono" data-testid="qdevice-command">{{ command }}</code>
        <CopyButton :text="command" label="Copy the command" />
      </div>
    </div>
    <Field v-slot="{ id }" label="Output of the command">
      <div class="row-2">
        <textarea :id="id" v-model="answer" class="output fills" rows="3" wrap="off" spellcheck="false" />
        <Button @click="picker?.click()">Open file…</Button>
      </div>
      <input ref="picker" type="file" hidden data-testid="qdevice-file" @change="pick()" />
    </Field>
  </template>
  <Banner v-if="call.error.value !== null" tone="bad">{{ call.error.value }}</Banner>
</template>

<style scoped>
.command,
.output {
  padding: var(--gap-2);
  border-radius: var(--radius-2);
  background: var(--ground);
  font: var(--type-code);
}

.command code {
  min-width: 0;
  max-height: 4lh;
  overflow-y: auto;
  word-break: break-all;
}

.output {
  border: 1px solid var(--line-control);
  resize: none;
}

.output:focus-visible {
  outline: 2px solid var(--accent);
  outline-offset: -1px;
}
</style>

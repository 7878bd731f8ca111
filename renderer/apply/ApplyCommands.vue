<script setup lang="ts">
import { Check, ClipboardCopy, FileCode, SquareTerminal } from '@lucide/vue';
import { ref, shallowRef, watch } from 'vue';
import type { ApplyConfRequest, PlannedCommands } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useCall } from '../connection/call.ts';
import { useToasts } from '../stores/toasts.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Fold from '../ui/Fold.vue';
import Loading from '../ui/Loading.vue';

/** The commands that an apply will run as root. They are read from the nodes only when the user opens them. */
const { clusterId, request } = defineProps<{ clusterId: string; request: ApplyConfRequest }>();
const toasts = useToasts();

const isWanted = ref(false);
const isCopied = ref(false);
const planned = shallowRef<PlannedCommands | null>(null);
const { error, runLatest } = useCall();

watch([isWanted, () => JSON.stringify(request)], () => {
  if (!isWanted.value) return;
  [planned.value, isCopied.value] = [null, false];
  const asked = JSON.stringify(request);
  void runLatest(async () => {
    const commands = await backend.planApplyCommands(clusterId, request);
    if (asked === JSON.stringify(request)) planned.value = commands;
  });
});

async function copy(script: string): Promise<void> {
  isCopied.value = await toasts.attempt('Could not copy the commands', () => navigator.clipboard.writeText(script));
}
</script>

<template>
  <Fold text="Show commands" :icon="SquareTerminal" data-testid="apply-commands" @click="isWanted = true">
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <Loading v-else-if="planned === null" text="Preparing the commands" />
    <div v-else class="stack-3">
      <div class="row-3 spread">
        <p class="muted">These run as root. Commands that only read are left out.</p>
        <Button
          size="s"
          :icon="isCopied ? Check : ClipboardCopy"
          data-testid="copy-apply"
          @click="copy(planned.script)"
        >
          {{ isCopied ? 'Copied' : 'Copy as shell commands' }}
        </Button>
      </div>
      <section v-for="({ step, hosts, command, files }, index) in planned.commands" :key="index" class="stack-1">
        <h3 v-if="step !== planned.commands[index - 1]?.step" class="step">{{ step }}</h3>
        <p class="muted small-text">
          On {{ hosts.join(', ') }}<template v-if="files.length > 0">, with the files {{ files.join(', ') }}</template>
        </p>
        <pre tabindex="0">{{ command }}</pre>
      </section>
      <div>
        <Fold v-for="(text, name) in planned.libraries" :key="name" :text="name" :icon="FileCode">
          <pre tabindex="0">{{ text }}</pre>
        </Fold>
      </div>
    </div>
  </Fold>
</template>

<style scoped>
.step {
  font: inherit;
  font-weight: 600;
}

pre {
  max-height: 200px;
  margin: 0;
  padding: var(--gap-2) var(--gap-3);
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground);
  font: var(--type-code);
}
</style>

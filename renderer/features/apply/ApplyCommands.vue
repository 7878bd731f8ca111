<script setup lang="ts">
import { Check, ClipboardCopy, FileCode, SquareTerminal } from '@lucide/vue';
import { ref, shallowRef, useTemplateRef, watch } from 'vue';
import type { ApplyConfRequest, PlannedCommands } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Fold from '../../shared/ui/Fold.vue';
import Loading from '../../shared/ui/Loading.vue';

/** The commands by which an apply will change the cluster, and its full script. They are read from the nodes only when the user opens them. */
const { clusterId, request } = defineProps<{ clusterId: string; request: ApplyConfRequest }>();
const toasts = useToasts();

const isWanted = ref(false);
const isCopied = ref(false);
const showsScript = ref(false);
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

// The commands are at the end of a dialog that scrolls.
const list = useTemplateRef('list');
watch([list, showsScript], () => list.value?.scrollIntoView({ block: 'nearest' }), { flush: 'post' });

async function copy(script: string): Promise<void> {
  isCopied.value = await toasts.attempt('Could not copy the script', () => navigator.clipboard.writeText(script));
}
</script>

<template>
  <Fold text="Show commands" :icon="SquareTerminal" data-testid="apply-commands" @click="isWanted = true">
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <Loading v-else-if="planned === null" text="Preparing the commands" />
    <div v-else ref="list" class="stack-3">
      <p class="muted small-text">{{ planned.note }}</p>
      <ol class="stack-2" data-testid="native-commands">
        <li v-for="({ purpose, where, commands }, index) in planned.commands" :key="index">
          <p class="row-3 spread">
            <span>{{ purpose }}</span>
            <span class="where muted">{{ where }}</span>
          </p>
          <pre v-if="commands.length > 0" class="commands">{{ commands.join('\n') }}</pre>
        </li>
      </ol>
      <div class="row-2">
        <Button
          size="s"
          :icon="FileCode"
          :aria-expanded="showsScript"
          data-testid="full-script"
          @click="showsScript = !showsScript"
        >
          {{ showsScript ? 'Hide full script' : 'Show full script' }}
        </Button>
        <Button
          size="s"
          :icon="isCopied ? Check : ClipboardCopy"
          data-testid="copy-apply"
          @click="copy(planned.script)"
        >
          {{ isCopied ? 'Copied' : 'Copy full script' }}
        </Button>
      </div>
      <pre v-if="showsScript" class="script" tabindex="0" aria-label="Full script">{{ planned.script }}</pre>
    </div>
  </Fold>
</template>

<style scoped>
li p {
  align-items: baseline;
}

.where {
  flex: none;
  max-width: 45%;
  text-align: right;
}

pre {
  margin: 0;
  padding: var(--gap-1) var(--gap-2);
  border-radius: var(--radius-2);
  background: var(--ground);
  font: var(--type-code);
}

.commands {
  margin-top: 2px;
  overflow-wrap: anywhere;
  white-space: pre-wrap;
}

.script {
  max-height: 320px;
  overflow: auto;
  border: 1px solid var(--line);
}
</style>

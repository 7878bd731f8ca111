<script setup lang="ts">
import { computed, ref } from 'vue';
import type { ShutdownAnswer, ShutdownView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import DialogButton from '../../shared/ui/DialogButton.vue';
import { canStart } from './start-menu.ts';

/** Tells of a cluster that is shutting down, off or starting, on every screen. */
const { shutdown } = defineProps<{ shutdown: ShutdownView }>();

const call = useCall();
/** The answer whose confirmation is shown. It closes when the nodes no longer offer that answer. */
const asked = ref<string | null>(null);
const isConfirmed = ref(false);
const confirming = computed(() => shutdown.answers.find(({ confirmation }) => confirmation === asked.value));
const isActive = computed(() => ['stopping', 'undoing', 'starting'].includes(shutdown.phase));
const answer = (kind: ShutdownAnswer): Promise<boolean> => call.run(() => backend.answerShutdown(shutdown.id, kind));

function ask(confirmation: string): void {
  asked.value = confirmation;
  isConfirmed.value = false;
}
</script>

<template>
  <div class="bar row-2" :class="{ waits: shutdown.needsAttention }" data-testid="shutdown-bar">
    <div class="fills stack-1">
      <p class="breaks" role="status"><strong>{{ shutdown.title }}</strong> {{ shutdown.detail }}</p>
      <p v-if="isActive" class="muted small-text truncate">
        <span v-for="{ name, activity } in shutdown.nodes" :key="name" class="node">
          {{ name }}: {{ activity === null ? 'No response' : activity || 'Waiting' }}
        </span>
      </p>
      <p v-if="call.error.value !== null" class="breaks" role="alert">{{ call.error.value }}</p>
    </div>
    <GuardedButton
      v-for="{ confirmation, kind, text } in shutdown.answers"
      :key="kind"
      size="s"
      :variant="kind === 'force' ? 'danger' : 'secondary'"
      :why="kind === 'dismiss' ? null : whyNotNow('start-cluster', shutdown.id)"
      :disabled="call.busy.value"
      @click="confirmation === undefined ? answer(kind) : ask(confirmation)"
    >
      {{ text }}{{ confirmation === undefined ? '' : '…' }}
    </GuardedButton>
    <DialogButton
      v-if="canStart(shutdown)"
      size="s"
      variant="primary"
      :dialog="{ kind: 'start-cluster', shutdownId: shutdown.id, name: shutdown.cluster }"
      >Start cluster…</DialogButton
    >
    <ActionDialog
      v-if="confirming"
      :title="`${confirming.text}?`"
      :action="confirming.text"
      variant="danger"
      :width="520"
      :disabled="!isConfirmed"
      :act="() => backend.answerShutdown(shutdown.id, 'force-quorum')"
      @close="asked = null"
    >
      <p>
        The running nodes get quorum without the missing votes, and HA may fence a missing node, which can power it on.
        If that node is running after all, both sides could start the same workloads.
      </p>
      <label class="row-2">
        <input v-model="isConfirmed" type="checkbox" />
        <span class="breaks">{{ confirming.confirmation }}</span>
      </label>
    </ActionDialog>
  </div>
</template>

<style scoped>
.bar {
  flex: none;
  min-height: 44px;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.waits {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}

.node {
  margin-right: var(--gap-4);
}
</style>

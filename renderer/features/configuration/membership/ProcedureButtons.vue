<script setup lang="ts">
import { computed } from 'vue';
import { findMembershipEdits, type MembershipEdit } from '../../../../agent/core/conf/membership-edits.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';
import Button from '../../../shared/ui/Button.vue';
import { useProcedures, whyNotStarted } from './procedures.ts';

/** A button for each node and QDevice that the draft adds or removes. It starts the procedure that really does so. */
const { cluster, running, draft } = defineProps<{ cluster: ClusterView; running: string; draft: string }>();
const procedures = useProcedures();

/** A pasted file of another cluster would get a button for every node. */
const MAX_BUTTONS = 4;

function labelOf(edit: MembershipEdit): string {
  if (!('node' in edit)) return edit.kind === 'add-qdevice' ? 'Set up the QDevice…' : 'Remove the QDevice…';
  const name = edit.node.name || edit.node.addresses[0]?.address || 'the new node';
  return { 'add-node': `Join ${name}…`, 'remove-node': `Remove ${name}…`, 'rename-node': `Rename ${name}…` }[edit.kind];
}

const edits = computed(() => findMembershipEdits(running, draft));
const buttons = computed(() =>
  edits.value
    .filter(({ kind }) => kind !== 'rename-node' || cluster.capabilities.procedures.rename.unavailable === undefined)
    .slice(0, MAX_BUTTONS)
    .map((edit) => ({ edit, label: labelOf(edit), why: whyNotStarted(cluster, edit.kind) })),
);
const reasons = computed(() => [...new Set(buttons.value.flatMap(({ why }) => why ?? []))]);
</script>

<template>
  <div v-if="buttons.length > 0" class="row-2 wraps" data-testid="conf-procedures">
    <Button
      v-for="({ edit, label, why }, index) in buttons"
      :key="index"
      size="s"
      :variant="edit.kind.startsWith('remove-') ? 'secondary' : 'primary'"
      :disabled="why !== null"
      @click="procedures.start(cluster, edit)"
    >
      {{ label }}
    </Button>
    <p class="muted small-text breaks">{{ reasons.join(' ') || 'The rest of your draft is kept.' }}</p>
  </div>
</template>

<script setup lang="ts">
import { computed } from 'vue';
import type { GuestFirewall, NodeFirewall } from '../../../electron/host/api.ts';
import NameWithState from '../../shared/ui/NameWithState.vue';

type Shown = Pick<NodeFirewall, 'node' | 'state'> & Pick<GuestFirewall, 'isHeld' | 'refusal'>;

/** Whether the firewall of each node or guest is on, and why one keeps the rules that it had. */
const { nodes, onProxmox } = defineProps<{ nodes: readonly Shown[]; onProxmox: boolean }>();
const emit = defineEmits<{ reveal: [path: string, line: number] }>();

/** Those that need somebody first. */
const sorted = computed(() => nodes.toSorted((a, b) => Number(b.refusal !== null) - Number(a.refusal !== null)));
const STATES = {
  on: { tone: 'good', words: 'On' },
  off: { tone: 'quiet', words: 'Off' },
  unknown: { tone: 'quiet', words: 'Unknown' },
} as const;
</script>

<template>
  <ul class="stack-2" data-testid="firewall-nodes">
    <li v-for="{ isHeld, node, refusal, state } in sorted" :key="node" :data-testid="`firewall-node-${node}`">
      <NameWithState
        v-if="refusal !== null"
        :name="node"
        :state="isHeld ? 'Not active' : onProxmox ? 'Rule skipped' : 'Using old rules'"
        tone="bad"
      />
      <NameWithState v-else :name="node" :state="STATES[state].words" :tone="STATES[state].tone" />
      <p v-if="refusal !== null && !isHeld" class="why">
        {{ refusal.reason }}
        <button
          v-if="refusal.path !== null && refusal.line !== null"
          type="button"
          class="show"
          @click="emit('reveal', refusal.path, refusal.line)"
        >
          Go to line
        </button>
      </p>
    </li>
  </ul>
</template>

<style scoped>
.why {
  margin-top: var(--gap-1);
  color: var(--text-muted);
  font: var(--type-s);
  overflow-wrap: anywhere;
}

.show {
  padding: 0;
  border: 0;
  background: none;
  color: var(--accent);
  font: inherit;
  cursor: pointer;
}

.show:hover {
  text-decoration: underline;
}
</style>

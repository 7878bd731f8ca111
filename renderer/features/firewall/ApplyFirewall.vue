<script setup lang="ts">
import { ref } from 'vue';
import { guestOfFile } from '../../../agent/core/firewall/conf/index.ts';
import type { ClusterView, FirewallText } from '../../../electron/host/api.ts';
import TrialTime from '../apply/TrialTime.vue';
import DiffPane from '../../shared/editor/DiffPane.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import { ALWAYS_LET_THROUGH, nodeOfFile } from '../../shared/words/firewall-words.ts';

/** Shows what changes, and then has all nodes try it. */
const { cluster, edits, onProxmox } = defineProps<{
  cluster: ClusterView;
  edits: readonly (FirewallText & { readonly before: string })[];
  onProxmox: boolean;
}>();
const emit = defineEmits<{ close: []; started: [operation: string] }>();

const drawer = useDrawer();
const starting = useCall();
const within = ref<'30' | '60' | '120' | '300'>('60');

const go = (): Promise<boolean> =>
  starting.run(async () => {
    const files = edits.map(({ path, seen, text }) => ({ path, seen, text }));
    const started = await backend.applyFirewall(cluster.id, { files, confirmWithinMs: Number(within.value) * 1000 });
    drawer.follow(started);
    emit('started', started.operation);
  });

const nameOf = (path: string): string => {
  const vmid = guestOfFile(path);
  if (vmid !== null) return `Rules for guest ${vmid}`;
  const node = nodeOfFile(path);
  return node === null ? 'Rules for all nodes' : `Rules for ${node} only`;
};
</script>

<template>
  <Dialog
    :title="`Apply firewall rules to ${cluster.name}`"
    description="All nodes load the new rules, and roll back automatically unless you keep them."
    :width="860"
    data-testid="firewall-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <Banner tone="accent">
        <template v-if="onProxmox">
          Proxmox VE loads the rules within about ten seconds. This computer then logs in to each node again, and the
          nodes open new connections to each other and to their storage. If any of these connections fails, the old
          rules are restored immediately.
        </template>
        <template v-else>{{ ALWAYS_LET_THROUGH }}</template>
      </Banner>
      <slot />
      <section v-for="{ before, path, text } in edits" :key="path">
        <h3>{{ nameOf(path) }} <code>{{ path }}</code></h3>
        <div class="difference">
          <DiffPane :before="before" :after="text ?? ''" language="cluster.fw" :names="['Current', 'Your changes']" />
        </div>
      </section>
      <Banner v-if="starting.error.value !== null" tone="bad" data-testid="operation-failed">
        {{ starting.error.value }}
      </Banner>
    </div>
    <template #actions>
      <TrialTime v-model="within" />
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :busy="starting.busy.value" data-testid="firewall-go" @click="go()">
        Apply with automatic rollback
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
h3 {
  display: flex;
  align-items: baseline;
  gap: var(--gap-2);
  margin-bottom: var(--gap-2);
}

code {
  color: var(--text-muted);
  font-weight: 400;
}

.difference {
  height: min(300px, 40vh);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  overflow: hidden;
}
</style>

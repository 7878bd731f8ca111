<script setup lang="ts">
import { Download } from '@lucide/vue';
import { computed, ref, shallowRef } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { KeyChange, MonitoringKeys } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import TextField from '../../shared/ui/TextField.vue';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const name = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.name ?? 'the cluster');

const KEYGEN = "ssh-keygen -t ed25519 -N '' -f ~/.ssh/ringmaster-monitor && cat ~/.ssh/ringmaster-monitor.pub";
const publicKey = ref('');
const isEmpty = computed(() => publicKey.value.trim() === '');
const present = shallowRef<MonitoringKeys | null>(null);
/** The last change, with the start of the sentence for a node that it has missed. */
const change = shallowRef<(KeyChange & { readonly missed: string }) | null>(null);
const call = useCall();

const failures = computed(() => {
  const { failures: missedNodes = [], missed = '' } = change.value ?? {};
  if (missedNodes.length > 0) return missedNodes.map(({ node, reason }) => `${missed} ${node}. ${reason}`);
  return (present.value?.failures ?? []).map(({ node, reason }) => `The keys on ${node} are unknown. ${reason}`);
});

async function load(): Promise<void> {
  present.value = await backend.listMonitoringKeys(clusterId);
}

const add = (key: string): Promise<boolean> =>
  call.run(async () => {
    change.value = { ...(await backend.addMonitoringKey(clusterId, key)), missed: 'The key was not added on' };
    if (change.value.failures.length === 0) publicKey.value = '';
    await load();
  });

const revoke = (key: string): Promise<boolean> =>
  call.run(async () => {
    change.value = { ...(await backend.revokeMonitoringKey(clusterId, key)), missed: 'The key may still work on' };
    await load();
  });

const saveScript = (): Promise<boolean> =>
  call.run(async () => {
    saveFile('add-monitoring-key.sh', new Blob([await backend.monitoringKeyScript(publicKey.value)]));
  });

void call.run(load);
</script>

<template>
  <Dialog
    :title="`Monitoring keys of ${name}`"
    description="A monitoring key can read the state of the cluster, and nothing else. The SSH server of each node enforces that."
    :width="640"
    data-testid="monitoring-key-dialog"
    @close="emit('close')"
  >
    <form id="monitoring-key" class="stack" @submit.prevent="add(publicKey)">
      <div v-for="key in present?.keys" :key="key.fingerprint" class="row-2" data-testid="monitoring-key">
        <div class="fills">
          <p class="mono breaks">{{ key.fingerprint }}</p>
          <p class="muted small-text">
            On {{ listed(key.nodes) }}.
            <template v-if="key.missingOn.length > 0">Missing on {{ listed(key.missingOn) }}.</template>
          </p>
        </div>
        <Button v-if="key.missingOn.length > 0" size="s" @click="add(key.publicKey)">Add to all nodes</Button>
        <Button size="s" data-testid="revoke-monitoring-key" @click="revoke(key.publicKey)">Revoke</Button>
      </div>
      <div class="stack-2">
        <p>Create a key on the monitoring server, so that its private half never leaves that server.</p>
        <div class="command row-2 spread">
          <span class="mono breaks">{{ KEYGEN }}</span>
          <CopyButton :text="KEYGEN" label="Copy command" />
        </div>
      </div>
      <TextField
        v-model="publicKey"
        label="Public key"
        placeholder="ssh-ed25519 AAAA…"
        hint="Each node gets a script in /usr/local/lib/ringmaster-monitor, and a restricted line in the authorized keys of root."
        data-testid="public-key"
      />
      <Banner v-for="failure in failures" :key="failure" tone="warn">{{ failure }}</Banner>
      <Banner v-if="call.error.value !== null" tone="bad">{{ call.error.value }}</Banner>
    </form>
    <template #actions>
      <Button variant="ghost" :icon="Download" :disabled="isEmpty" @click="saveScript()"
        >Save script for Ansible</Button
      >
      <span class="fills"></span>
      <Button @click="emit('close')">Close</Button>
      <Button
        variant="primary"
        type="submit"
        form="monitoring-key"
        :disabled="isEmpty"
        :busy="call.busy.value"
        data-testid="add-monitoring-key"
        >Add key</Button
      >
    </template>
  </Dialog>
</template>

<style scoped>
.command {
  padding: var(--gap-1) var(--gap-1) var(--gap-1) var(--gap-3);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground);
}
</style>

<script setup lang="ts">
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import CopyButton from '../ui/CopyButton.vue';

/** Asks the user to verify a host key, on the first connection or after the key has changed. */
const {
  hostId,
  server,
  keyType,
  fingerprint,
  knownHostsLine = null,
} = defineProps<{
  hostId: string;
  /** The server that presents the key. It may be a jump host. */
  server: string;
  keyType: string;
  fingerprint: string;
  /** The known_hosts line with the other key; null on the first connection. */
  knownHostsLine?: string | null;
}>();
const approving = useCall();
const retrying = useCall();
/** `ssh-ed25519` is in ssh_host_ed25519_key.pub. */
const keyFile = (): string => {
  const kind = /ed25519|ecdsa|rsa|dsa/.exec(keyType)?.[0] ?? '*';
  return `/etc/ssh/ssh_host_${kind}_key.pub`;
};
</script>

<template>
  <div class="stack-2">
    <template v-if="knownHostsLine === null">
      <p>
        First connection to {{ server }}. Compare this fingerprint with the one the host prints on its own console:
        <code>ssh-keygen -lf {{ keyFile() }}</code>
      </p>
      <p class="row-2 wraps">
        <span class="muted">{{ keyType }}</span> <code class="hash">{{ fingerprint }}</code>
        <CopyButton :text="fingerprint" label="Copy fingerprint" />
      </p>
      <div>
        <Button
          variant="primary"
          :busy="approving.busy.value"
          @click="approving.run(() => backend.approveKey(hostId, fingerprint))"
        >
          Fingerprint matches: trust host
        </Button>
      </div>
    </template>
    <template v-else>
      <p>
        The host key of {{ server }} has changed. The host may have been reinstalled, or someone may be intercepting the
        connection. Ringmaster does not connect until this is resolved.
      </p>
      <p class="row-2 wraps">
        <span class="muted">{{ keyType }}</span> <code class="hash">{{ fingerprint }}</code>
        <CopyButton :text="fingerprint" label="Copy fingerprint" />
      </p>
      <p>
        If the new key is correct, remove the old one from known_hosts (<code>{{ knownHostsLine }}</code>) and try
        again.
      </p>
      <div>
        <Button :busy="retrying.busy.value" @click="retrying.run(() => backend.reconnect(hostId))">Try again</Button>
      </div>
    </template>
    <Banner v-if="approving.error.value !== null" tone="bad">{{ approving.error.value }}</Banner>
    <Banner v-if="retrying.error.value !== null" tone="bad">{{ retrying.error.value }}</Banner>
  </div>
</template>

<style scoped>
.hash {
  padding: 4px 8px;
  border: 1px solid var(--line);
  border-radius: var(--radius-1);
  background: var(--ground-sunken);
  overflow-wrap: anywhere;
}

code {
  overflow-wrap: anywhere;
}
</style>

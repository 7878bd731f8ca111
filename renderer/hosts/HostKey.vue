<script setup lang="ts">
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import CopyButton from '../ui/CopyButton.vue';
import { everywhere } from '../words/texts/everywhere.ts';
import { texts } from '../words/texts/hosts.ts';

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
        {{ texts.firstConnectionToCompare(server) }}
        <code>ssh-keygen -lf {{ keyFile() }}</code>
      </p>
      <p class="row-2 wraps">
        <span class="muted">{{ keyType }}</span> <code class="hash">{{ fingerprint }}</code>
        <CopyButton :text="fingerprint" :label="texts.copyFingerprint" />
      </p>
      <div>
        <Button
          variant="primary"
          :busy="approving.busy.value"
          @click="approving.run(() => backend.approveKey(hostId, fingerprint))"
        >
          {{ texts.fingerprintMatchesTrustHost }}
        </Button>
      </div>
    </template>
    <template v-else>
      <p>
        {{ texts.hostKeyOfHasChanged(server) }}
      </p>
      <p class="row-2 wraps">
        <span class="muted">{{ keyType }}</span> <code class="hash">{{ fingerprint }}</code>
        <CopyButton :text="fingerprint" :label="texts.copyFingerprint" />
      </p>
      <p>{{ texts.ifNewKeyIsCorrect }}<code>{{ knownHostsLine }}</code>{{ texts.andTryAgain }}</p>
      <div>
        <Button :busy="retrying.busy.value" @click="retrying.run(() => backend.reconnect(hostId))">{{
          everywhere.tryAgain
        }}</Button>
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

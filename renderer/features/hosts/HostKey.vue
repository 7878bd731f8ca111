<script setup lang="ts">
import { ref } from 'vue';
import type { KnownKey } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';

/** Asks the user to verify a host key, on the first connection or after the key has changed. */
const {
  hostId,
  server,
  keyType,
  fingerprint,
  knownHostsLine = null,
  knownKey = null,
  note = '',
} = defineProps<{
  hostId: string;
  /** The server that presents the key. It may be a jump host. */
  server: string;
  keyType: string;
  fingerprint: string;
  /** The known_hosts line with the other key; null on the first connection. */
  knownHostsLine?: string | null;
  /** The key on that line; null when it cannot be replaced. */
  knownKey?: KnownKey | null;
  /** Why a host certificate or an SSH setting has not made the key trusted. */
  note?: string | undefined;
}>();
const approving = useCall();
const retrying = useCall();
/** `ssh-ed25519` is in ssh_host_ed25519_key.pub. */
const keyFile = (): string => {
  const kind = /ed25519|ecdsa|rsa|dsa/.exec(keyType)?.[0] ?? '*';
  return `/etc/ssh/ssh_host_${kind}_key.pub`;
};
const toasts = useToasts();
const isVerified = ref(false);

async function replaceKey(): Promise<void> {
  const oldEntry = knownHostsLine;
  const { backup } = await backend.replaceKey(hostId, fingerprint);
  toasts.show(
    'good',
    `The new host key of ${server} is trusted`,
    backup === null
      ? `The old key is still in ${oldEntry}, which Ringmaster does not change. Remove it with ssh-keygen -R.`
      : `The previous known_hosts is saved as ${backup}.`,
  );
}
</script>

<template>
  <div class="stack-2">
    <p v-if="note !== ''">{{ note }}</p>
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
          Trust this host key
        </Button>
      </div>
    </template>
    <template v-else>
      <p>
        The host key of {{ server }} has changed. The host may have been reinstalled, or someone may be intercepting the
        connection. Ringmaster will not connect until this is resolved.
      </p>
      <p v-if="knownKey !== null" class="row-2 wraps" data-testid="old-key">
        <span class="muted">Old key, {{ knownKey.keyType }}</span> <code class="hash">{{ knownKey.fingerprint }}</code>
      </p>
      <p class="row-2 wraps" data-testid="new-key">
        <span class="muted">New key, {{ keyType }}</span> <code class="hash">{{ fingerprint }}</code>
        <CopyButton :text="fingerprint" label="Copy fingerprint" />
      </p>
      <template v-if="knownKey !== null">
        <p>
          The old key is recorded in <code>{{ knownHostsLine }}</code>. Compare the new fingerprint with the one the
          host prints on its own console:
          <code>ssh-keygen -lf {{ keyFile() }}</code>
        </p>
        <label class="row-2">
          <input v-model="isVerified" type="checkbox" data-testid="key-verified" />
          The new fingerprint matches the one on the host’s console
        </label>
      </template>
      <p v-else>This key is marked as revoked in <code>{{ knownHostsLine }}</code>. Generate new keys on the host.</p>
      <div class="row-2 wraps">
        <Button
          v-if="knownKey !== null"
          variant="danger"
          :disabled="!isVerified"
          :busy="approving.busy.value"
          @click="approving.run(replaceKey)"
        >
          Replace the host key
        </Button>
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

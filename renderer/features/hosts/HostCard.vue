<script setup lang="ts">
import { Download, Lock, RefreshCw } from '@lucide/vue';
import { computed, onMounted, useTemplateRef, watch } from 'vue';
import { whyOtherVersion } from '../../../agent/core/agent-version.ts';
import type { HostView } from '../../../electron/host/api.ts';
import { useNow } from '../../shared/design/environment.ts';
import { route } from '../../shared/routing/route.ts';
import { needsUser, useFleet } from '../../shared/stores/fleet.ts';
import { installAgent } from '../../shared/stores/install-agent.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';
import Menu from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import RowMenuButton from '../../shared/ui/RowMenuButton.vue';
import { isAdopted, programWords } from '../../shared/words/cluster-words.ts';
import { hostAddress, hostWords } from '../../shared/words/host-words.ts';
import { duration } from '../../shared/words/time.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { isHostReadOnly, setReadOnly } from '../color-and-read-only/mark-menu.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import HostKey from './HostKey.vue';
import SecretPrompt from './SecretPrompt.vue';
import { connectNow, hostEntries } from './host-menu.ts';

const { host } = defineProps<{ host: HostView }>();
const fleet = useFleet();
const now = useNow();
const card = useTemplateRef<HTMLElement>('card');

/** The address of the page names this host, for instance after a search. */
const isNamed = computed(() => route.value.rest === host.id);
const show = (): void => {
  if (isNamed.value) card.value?.scrollIntoView({ block: 'nearest' });
};
onMounted(show);
watch(isNamed, show);

const words = computed(() => hostWords(host));
const cluster = computed(() => fleet.clusters.find(({ id }) => id === host.clusterId) ?? null);
const connected = computed(() => host.connection.kind === 'connected');
const facts = computed(() => {
  const { report, agent } = host;
  const version = agent.kind === 'running' ? agent.version : null;
  return [
    cluster.value === null
      ? report === null
        ? null
        : 'Not in a cluster'
      : `${host.leftCluster ? 'No longer a node' : 'Node'} of ${cluster.value.name}`,
    report?.os ?? null,
    version === null ? null : `Agent ${version}`,
    host.adopted === null ? null : programWords(host.adopted),
  ].filter((fact) => fact !== null);
});
const failedServices = computed(() =>
  connected.value ? (host.report?.services.filter(({ state }) => state === 'failed') ?? []) : [],
);

const install = (): Promise<boolean> => installAgent(host);
const retry = (): Promise<boolean> => connectNow(host);

const otherVersion = computed(() => {
  const { agent } = host;
  return agent.kind === 'running' && agent.gap !== undefined
    ? whyOtherVersion([{ name: host.host.name, version: agent.version, gap: agent.gap }])
    : null;
});
</script>

<template>
  <li
    ref="card"
    class="host"
    :class="{ asks: needsUser(host), named: isNamed }"
    :data-testid="`host-${host.host.name}`"
  >
    <!-- Below it are fields with a menu of their own. -->
    <Menu opens="right-click" :entries="() => hostEntries(host)">
      <div class="head">
        <div class="about">
          <p class="row-2">
            <Name class="name" :text="host.host.name" />
            <Badge v-if="host.lab" tone="accent">{{ host.simulated ? 'Simulated' : 'Lab' }}</Badge>
          </p>
          <p class="address mono"><Name :text="hostAddress(host)" /></p>
        </div>
        <p class="muted fills">{{ facts.join(' · ') }}</p>
        <Badge :tone="words.tone" dot>{{ words.label }}</Badge>
        <Menu :entries="hostEntries(host)">
          <RowMenuButton :label="`Actions for ${host.host.name}`" />
        </Menu>
      </div>
    </Menu>

    <div v-if="isHostReadOnly(host)" class="next row-3" data-testid="host-read-only">
      <Lock class="icon icon-14" aria-hidden="true" />
      <p class="fills breaks">
        <strong>Read-only mode.</strong> <span class="muted"
          >Ringmaster on this computer blocks all changes to this host.</span
        >
      </p>
      <Button size="s" @click="setReadOnly(host.id, false)">Allow changes</Button>
    </div>
    <div v-if="host.connection.kind === 'unknown-key'" class="next">
      <HostKey
        :host-id="host.id"
        :server="host.connection.server"
        :key-type="host.connection.keyType"
        :fingerprint="host.connection.fingerprint"
        :note="host.connection.note"
      />
    </div>
    <div v-else-if="host.connection.kind === 'changed-key'" class="next">
      <!-- The confirmation is for one key only. -->
      <HostKey
        :key="host.connection.fingerprint"
        :host-id="host.id"
        :server="host.connection.server"
        :key-type="host.connection.keyType"
        :fingerprint="host.connection.fingerprint"
        :known-hosts-line="host.connection.knownHostsLine"
        :known-key="host.connection.knownKey ?? null"
        :note="host.connection.note"
      />
    </div>
    <div v-else-if="host.connection.kind === 'needs-credentials'" class="next">
      <!-- The text that was typed for one question is no answer to the next. -->
      <SecretPrompt
        :key="JSON.stringify(host.connection.question)"
        :host-id="host.id"
        :question="host.connection.question"
        :reason="host.connection.reason"
      />
    </div>
    <p
      v-else-if="host.connection.kind === 'connecting' && host.connection.hardwareKey !== undefined"
      class="next breaks"
      role="status"
    >
      Touch the hardware key {{ host.connection.hardwareKey }} to log in.
    </p>
    <div v-else-if="host.connection.kind === 'login-refused'" class="next row-3">
      <p class="fills breaks">
        {{ host.connection.reason }}
        <span v-if="host.connection.attended === undefined" class="muted"
          >Ringmaster will retry within five minutes.</span
        >
      </p>
      <Button size="s" :icon="RefreshCw" @click="retry()">Retry now</Button>
    </div>
    <div v-else-if="host.connection.kind === 'sudo-refused'" class="next row-3">
      <p class="fills breaks">{{ host.connection.reason }}</p>
      <Button size="s" :icon="RefreshCw" @click="retry()">Try again</Button>
    </div>
    <div v-else-if="host.connection.kind === 'unreachable'" class="next row-3">
      <p class="fills breaks">
        {{ host.connection.reason }}
        <span class="muted">Ringmaster has been retrying for {{ duration(now - host.connection.sinceMs) }}.</span>
      </p>
      <Button size="s" :icon="RefreshCw" @click="retry()">Retry now</Button>
    </div>
    <div v-else-if="connected && host.agent.kind === 'refused'" class="next">
      <p>{{ host.agent.reason }}</p>
    </div>
    <div v-else-if="connected && isAdopted(host)" class="next row-3" data-testid="adopted-host">
      <p class="fills breaks">
        Ringmaster uses the existing Corosync on this host and needs no agent. The Topology page lists the supported
        operations.
      </p>
    </div>
    <div
      v-else-if="connected && host.foreign !== null && host.agent.kind !== 'running'"
      class="next"
      data-testid="foreign-host"
    >
      <p>
        This host is managed by {{ host.foreign.owner }}, so the Ringmaster agent is never installed on it.
        <template v-if="host.filesOverSsh"
          >Build a cluster with this host, or join the host to a Proxmox VE cluster.</template
        >
      </p>
      <p class="muted">Detected: {{ host.foreign.found.join(', ') }}.</p>
    </div>
    <div v-else-if="connected && host.agent.kind === 'absent'" class="next row-3">
      <p class="fills breaks">The agent uses about 140 MB of disk space and needs no other packages.</p>
      <GuardedButton
        size="s"
        variant="primary"
        :icon="Download"
        data-testid="install-agent"
        :why="whyNotNow('install-agent', host.id)"
        @click="install()"
      >
        Install the agent
      </GuardedButton>
    </div>
    <div v-else-if="connected && host.agent.kind === 'failed'" class="next row-3">
      <p class="fills breaks">{{ host.agent.reason }}</p>
      <GuardedButton size="s" :icon="Download" :why="whyNotNow('install-agent', host.id)" @click="install()"
        >Reinstall the agent</GuardedButton
      >
    </div>
    <div v-else-if="connected && otherVersion !== null" class="next row-3" data-testid="other-version">
      <p class="fills breaks">{{ otherVersion }}</p>
      <Button v-if="host.agent.kind === 'running' && host.agent.upgrade" size="s" :icon="Download" @click="install()">
        Upgrade the agent
      </Button>
    </div>
    <div v-else-if="connected && host.agent.kind === 'installing'" class="next row-3">
      <p>{{ host.agent.doing }}</p>
      <progress class="bar fills breaks" max="1" :value="host.agent.fraction" :aria-label="host.agent.doing"></progress>
    </div>
    <div v-for="service in failedServices" :key="service.name" class="next">
      <p><strong>{{ service.name }} failed.</strong> {{ service.reason ?? 'No reason given.' }}</p>
    </div>
  </li>
</template>

<style scoped>
.host {
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
  background: var(--surface);
}

.asks {
  border-color: var(--warn-line);
}

.named {
  border-color: var(--accent);
}

.head {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  padding: var(--gap-3) var(--gap-3) var(--gap-3) var(--gap-4);
}

.about {
  flex: none;
  width: 220px;
}

.name {
  font-weight: 600;
}

.address {
  color: var(--text-muted);
}

.next {
  padding: var(--gap-3) var(--gap-4);
  border-top: 1px solid var(--line);
}

.bar {
  height: 6px;
  border: 0;
  border-radius: var(--radius-full);
  background: var(--surface-active);
  overflow: hidden;
}

.bar::-webkit-progress-bar {
  background: var(--surface-active);
}

.bar::-webkit-progress-value {
  background: var(--accent);
  transition: width var(--calm) var(--ease);
}

.bar::-moz-progress-bar {
  background: var(--accent);
}
</style>

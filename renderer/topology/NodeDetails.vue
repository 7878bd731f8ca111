<script setup lang="ts">
import { EllipsisVertical, ScrollText, SquareTerminal, Unlink, X } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { openConsole } from '../console/consoles.ts';
import { useNow } from '../design/environment.ts';
import NodeGuests from '../guests/NodeGuests.vue';
import { namesOf, runs } from '../words/guest-facts.ts';
import { useGuests } from '../stores/guests.ts';
import FindingList from '../health/FindingList.vue';
import LinkGraphs from '../link-history/LinkGraphs.vue';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import NodeIncidents from '../timeline/NodeIncidents.vue';
import Badge from '../ui/Badge.vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import Menu from '../ui/Menu.vue';
import Name from '../ui/Name.vue';
import { canRemove, ifItFailedWords } from '../words/cluster-words.ts';
import { hostWords } from '../words/host-words.ts';
import { bytes, clockTime, count, duration, shortDate } from '../words/time.ts';
import AdoptedFacts from './AdoptedFacts.vue';
import { linkWords } from '../words/member-links.ts';
import { downLabel } from '../ring/node-facts.ts';
import { nodeEntries } from './node-menu.ts';

const { cluster, member } = defineProps<{ cluster: ClusterView; member: ClusterMember }>();
const emit = defineEmits<{ close: [] }>();

const guests = useGuests();
/** The guests that run on it now. */
const running = computed(() => guests.on(member.name).filter(runs));
const fleet = useFleet();
const dialogs = useDialogs();
const now = useNow();
const host = computed(() => fleet.host(member.hostId));
const isConnected = computed(() => host.value?.connection.kind === 'connected');
const links = computed(() =>
  member.addresses.map((address) => ({
    ...address,
    peers: member.links.filter(({ link }) => link === address.link).flatMap((link) => linkWords(link, cluster.members)),
  })),
);

const section = useTemplateRef<HTMLElement>('section');
/** In a narrow window the details are below the ring. */
watch([section, () => member.nodeId], () => section.value?.scrollIntoView({ block: 'nearest' }), { flush: 'post' });

const DAY_MS = 86_400_000;
function sinceWords(sinceMs: number): string {
  const since = now.value - sinceMs > DAY_MS ? shortDate(sinceMs) : clockTime(sinceMs);
  return `${since}, for ${duration(Math.max(0, now.value - sinceMs))}`;
}
const state = computed(() => {
  const { down, trouble, maintenanceMs } = member;
  if (maintenanceMs !== null) return { tone: 'quiet', words: 'Standby' } as const;
  if (down !== null) return { tone: 'bad', words: downLabel(down, trouble) } as const;
  return { tone: member.state === 'member' ? 'good' : 'quiet', words: 'In the ring' } as const;
});

const versions = computed(() => {
  const { runningVersion, diskVersion } = member;
  if (runningVersion === null && diskVersion === null) return 'unknown (unreachable)';
  const differs = runningVersion !== null && runningVersion !== cluster.configVersion;
  const running = runningVersion === null ? 'not running' : `${runningVersion}`;
  const disk = diskVersion === runningVersion ? '' : `, ${diskVersion ?? 'none'} on disk`;
  return `${running}${disk}${differs ? `, the others ${cluster.configVersion}` : ''}`;
});
/** The node's present report. */
const report = computed(() => fleet.reportOf(member.hostId));
</script>

<template>
  <section ref="section" class="stack-3 side-section" :aria-label="`Details of ${member.name}`">
    <header class="head">
      <h2 class="name title-l"><Name :text="member.name" /></h2>
      <Badge :tone="state.tone" dot>{{ state.words }}</Badge>
      <span class="space"></span>
      <Menu :entries="() => nodeEntries(cluster, member)">
        <IconButton :label="`More actions for ${member.name}`" :icon="EllipsisVertical" data-testid="node-menu" />
      </Menu>
      <IconButton label="Close details" :icon="X" @click="emit('close')" />
    </header>

    <FindingList :findings="member.findings ?? []" data-testid="node-trouble" />

    <div class="actions">
      <Button
        v-if="host !== null"
        size="s"
        :icon="SquareTerminal"
        :disabled="!isConnected"
        @click="openConsole(host.id)"
      >
        Console
      </Button>
      <Button
        v-if="host !== null"
        size="s"
        :icon="ScrollText"
        @click="goTo({ screen: 'timeline', rest: 'events', query: { node: host.host.name } })"
      >
        Events
      </Button>
      <Button
        v-if="canRemove(cluster)"
        size="s"
        data-testid="remove-node"
        @click="dialogs.open({ kind: 'remove-node', clusterId: cluster.id, nodeId: member.nodeId })"
      >
        Remove…
      </Button>
    </div>

    <dl class="facts">
      <template v-if="member.maintenanceMs !== null">
        <dt>Standby</dt>
        <dd v-if="member.standby?.by === null">Set in the cluster’s HA</dd>
        <dd v-else>
          Since {{ sinceWords(member.maintenanceMs)
          }}<span class="sub">{{ member.standby ? `By ${member.standby.by}` : 'Only this app knows it.' }}</span>
        </dd>
      </template>
      <template v-if="member.down !== null">
        <template v-if="member.down.sinceMs !== null">
          <dt>Down since</dt>
          <dd data-testid="left-ring">{{ sinceWords(member.down.sinceMs) }}</dd>
        </template>
        <!-- A finding above says it with its remedy. -->
        <template v-if="!member.findings?.some(({ severity }) => severity === 'error')">
          <dt>Why</dt>
          <dd>
            {{ member.down.why
            }}<span v-if="member.left && member.left.reason !== member.down.why" class="sub"
              >The ring says: {{ member.left.reason }}</span
            >
          </dd></template
        >
      </template>
      <template v-if="member.guests !== null">
        <dt>Guests</dt>
        <dd>{{ member.guests }}<NodeGuests :node="member.name" /></dd>
      </template>
      <template v-if="report?.load">
        <dt>Memory</dt>
        <dd>{{ bytes(report.load.memoryUsed) }} of {{ bytes(report.load.memoryTotal) }}</dd>
      </template>
      <template v-for="{ link, address, peers } in links" :key="link">
        <dt>Link {{ link }}</dt>
        <dd :data-testid="`link-${link}`">
          <span class="mono">{{ address }}</span>
          <span v-for="{ peer, words, broken } in peers" :key="peer" class="sub peer" :class="{ bad: broken }">
            <span class="who"
              ><Unlink v-if="broken" class="icon icon-12" aria-hidden="true" /><Name :text="peer"
            /></span>
            <span class="words">{{ words }}</span>
          </span>
        </dd>
      </template>
      <dt>Configuration</dt>
      <dd>{{ versions }}</dd>
      <dt>Node id</dt>
      <dd>{{ member.nodeId }}<template v-if="member.votes !== 1">, {{ count(member.votes, 'vote') }}</template></dd>
      <template v-if="host === null || host.host.name !== member.name || !isConnected">
        <dt>Host</dt>
        <dd v-if="host !== null">{{ host.host.name }}<span class="sub">{{ hostWords(host).label }}</span></dd>
        <dd v-else>not added<span class="sub">Add it under Hosts to manage it.</span></dd>
      </template>
      <template v-for="service in report?.services" :key="service.name">
        <template v-if="service.state !== 'running' || service.restarts > 0">
          <dt>{{ service.name === 'engine' ? 'Engine' : service.name }}</dt>
          <dd>
            {{ service.state
            }}<template v-if="service.restarts > 0">, restarted {{ count(service.restarts, 'time') }}</template
            ><span v-if="service.reason !== null" class="sub bad">{{ service.reason }}</span>
          </dd>
        </template>
      </template>
    </dl>

    <NodeIncidents :cluster-id="cluster.id" :node="member.name" />

    <LinkGraphs v-if="cluster.members.length > 1" :cluster-id="cluster.id" :node="member.nodeId" />

    <AdoptedFacts
      v-if="host !== null && host.adopted !== null && host.connection.kind === 'connected'"
      :adopted="host.adopted"
      :members="cluster.members"
    />

    <Banner
      v-if="member.ifItFailed !== null"
      :tone="!cluster.quorum.quorate || member.ifItFailed.quorate ? 'quiet' : 'warn'"
    >
      <h3>If {{ member.name }} failed</h3>
      <p class="muted">{{ ifItFailedWords(cluster, member.ifItFailed) }}</p>
      <p v-if="running.length > 0" class="muted">These guests would stop: {{ namesOf(running, 6) }}.</p>
    </Banner>
  </section>
</template>

<style scoped>
.head {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  min-height: 28px;
}

.space {
  flex: 1;
}

.facts {
  display: grid;
  grid-template-columns: 84px minmax(0, 1fr);
  gap: 6px var(--gap-3);
}

dt {
  color: var(--text-faint);
}

dd {
  overflow-wrap: anywhere;
}

.sub {
  display: block;
  color: var(--text-muted);
  font: var(--type-s);
}

.bad,
.sub.bad {
  color: var(--bad);
}

/* A long text goes below the name of the node, which stays. */
.peer {
  display: flex;
  flex-wrap: wrap;
  gap: 0 var(--gap-2);
}

.who {
  display: flex;
  flex: 1 0 auto;
  align-items: center;
  gap: var(--gap-1);
  max-width: 100%;
}

.words {
  margin-left: auto;
  text-align: right;
}

.actions {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2);
}
</style>

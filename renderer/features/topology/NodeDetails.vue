<script setup lang="ts">
import { EllipsisVertical, Gauge, ScrollText, SquareTerminal, X } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import { openConsole } from '../console/consoles.ts';
import NodeGuests from '../guests/NodeGuests.vue';
import { formatGuestNames, runs } from '../../shared/words/guest-facts.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import FindingList from '../health/FindingList.vue';
import RemedyButtons from '../health/RemedyButtons.vue';
import LinkGraphs from '../link-history/LinkGraphs.vue';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import NodeIncidents from '../timeline/NodeIncidents.vue';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu from '../../shared/ui/Menu.vue';
import Name from '../../shared/ui/Name.vue';
import { ifItFailedWords } from '../../shared/words/cluster-words.ts';
import DialogButton from '../../shared/ui/DialogButton.vue';
import AdoptedFacts from './AdoptedFacts.vue';
import MemberFacts from './MemberFacts.vue';
import { describeStatus } from '../../shared/words/node-status.ts';
import { nodeEntries } from './node-menu.ts';
import { isOnTrial } from '../../shared/words/trial-words.ts';

const { cluster, member } = defineProps<{ cluster: ClusterView; member: ClusterMember }>();
const emit = defineEmits<{ close: [] }>();

const guests = useGuests();
/** The guests that run on it now. */
const running = computed(() => guests.on(member.name).filter(runs));
const fleet = useFleet();
const host = computed(() => fleet.host(member.hostId));
const isConnected = computed(() => host.value?.connection.kind === 'connected');

/** A demo offers only what it simulates. */
const offersRemoval = computed(
  () => cluster.capabilities.realMachines || cluster.capabilities.procedures.removal.unavailable === undefined,
);

const section = useTemplateRef<HTMLElement>('section');
/** In a narrow window the details are below the ring. */
watch([section, () => member.nodeId], () => section.value?.scrollIntoView({ block: 'nearest' }), { flush: 'post' });

const state = computed(() => describeStatus(member.status));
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

    <FindingList v-if="!isExplainedByTrial(cluster)" :findings="member.findings ?? []" data-testid="node-trouble"
      ><template #remedy="{ finding }"><RemedyButtons :cluster="cluster" :finding="finding" /></template
    ></FindingList>

    <div v-if="cluster.capabilities.isLive" class="actions">
      <Button size="s" :icon="Gauge" data-testid="open-node-page" @click="goTo({ screen: 'node', rest: member.name })">
        Open node page
      </Button>
      <Button
        v-if="host !== null && cluster.capabilities.realMachines"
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
        @click="goTo({ screen: 'timeline', rest: 'activity', query: { node: host.host.name } })"
      >
        Activity
      </Button>
      <DialogButton
        v-if="cluster.members.length > 1 && offersRemoval"
        size="s"
        data-testid="remove-node"
        :dialog="{ kind: 'remove-node', clusterId: cluster.id, nodeId: member.nodeId }"
      >
        Remove…
      </DialogButton>
    </div>

    <MemberFacts :cluster="cluster" :member="member"><NodeGuests :node="member.name" /></MemberFacts>

    <NodeIncidents v-if="cluster.capabilities.isLive" :cluster-id="cluster.id" :node="member.name" />

    <LinkGraphs
      v-if="cluster.capabilities.isLive && cluster.members.length > 1"
      :cluster-id="cluster.id"
      :node="member.nodeId"
    />

    <AdoptedFacts
      v-if="host !== null && host.adopted !== null && host.connection.kind === 'connected'"
      :adopted="host.adopted"
      :members="cluster.members"
    />

    <Banner
      v-if="member.ifItFailed !== null && !isOnTrial(cluster)"
      :tone="!cluster.quorum.quorate || member.ifItFailed.quorate ? 'quiet' : 'warn'"
    >
      <h3>If {{ member.name }} fails</h3>
      <p class="muted">{{ ifItFailedWords(cluster, member.ifItFailed) }}</p>
      <p v-if="running.length > 0" class="muted">These guests would stop: {{ formatGuestNames(running, 6) }}.</p>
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

.actions {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2);
}
</style>

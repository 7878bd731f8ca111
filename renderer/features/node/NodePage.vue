<script setup lang="ts">
import { ArrowLeft, EllipsisVertical, SquareTerminal } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import { openConsole } from '../console/consoles.ts';
import Part from '../guests/page/Part.vue';
import FindingList from '../health/FindingList.vue';
import RemedyButtons from '../health/RemedyButtons.vue';
import { SPAN_CHOICES, type Span } from '../link-history/graphs.ts';
import LinkGraphs from '../link-history/LinkGraphs.vue';
import { describeStatus } from '../../shared/words/node-status.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import NodeIncidents from '../timeline/NodeIncidents.vue';
import AdoptedFacts from '../topology/AdoptedFacts.vue';
import MemberFacts from '../topology/MemberFacts.vue';
import { nodeEntries } from '../topology/node-menu.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu from '../../shared/ui/Menu.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { momentWords } from '../../shared/words/time.ts';
import GuestsPart from './GuestsPart.vue';
import { useSoftware } from './software.ts';
import UpdatesPart from './UpdatesPart.vue';

const { cluster, member } = defineProps<{ cluster: ClusterView; member: ClusterMember }>();

const fleet = useFleet();
const host = computed(() => fleet.host(member.hostId));
const isConnected = computed(() => host.value?.connection.kind === 'connected');
const state = computed(() => describeStatus(member.status));
const span = ref<Span>('day');

const isReal = computed(() => cluster.capabilities.realMachines);
/** The id of the host while it can be asked for its packages. */
const askedId = computed(() => (isConnected.value && isReal.value ? member.hostId : null));
const { error, look, software } = useSoftware(
  () => askedId.value,
  // An update or a reboot takes the node through standby, or out of the ring.
  () => `${member.state} ${member.maintenanceMs}`,
);
/** Why the software is unknown or old; null when it is not. */
const gap = computed(() => {
  if (!isReal.value) return null;
  const absent = host.value === null ? 'This node has not been added as a host.' : 'The host is not connected.';
  const why = askedId.value === null ? absent : error.value;
  if (why === null || software.value === null) return why;
  return `${why} Showing data collected ${momentWords(software.value.seenMs)}.`;
});

const versions = computed(() => {
  const { kernel, versions: told } = software.value ?? {};
  const { agent, report } = host.value ?? {};
  const next = kernel?.next === kernel?.running && kernel?.isPinned !== true ? null : kernel?.next;
  return Object.entries({
    System: told?.system ?? report?.os,
    'Running kernel': kernel?.running,
    [kernel?.isPinned === true ? 'Pinned kernel' : 'Newest kernel']: next,
    'Proxmox VE': told?.proxmox,
    Corosync: cluster.engine === 'corosync' ? told?.corosync : null,
    Pacemaker: told?.pacemaker,
    QEMU: told?.qemu,
    Agent: agent?.kind === 'running' ? agent.version : null,
  }).filter(([, version]) => version);
});
</script>

<template>
  <ScreenFrame :title="member.name" :subtitle="`${isReal ? 'Node' : 'Simulated node'} of ${cluster.name}`">
    <template #actions>
      <Badge :tone="state.tone" dot data-testid="node-state">{{ state.words }}</Badge>
      <Button :icon="ArrowLeft" variant="ghost" @click="goTo({ screen: 'topology', rest: '' })">All nodes</Button>
      <Button v-if="askedId !== null" :icon="SquareTerminal" @click="askedId !== null && openConsole(askedId)">
        Console
      </Button>
      <Menu
        :entries="
          () => nodeEntries(cluster, member).filter((one) => one.kind !== 'item' || one.testId !== 'menu-node-page')
        "
      >
        <IconButton :label="`Actions for ${member.name}`" :icon="EllipsisVertical" data-testid="node-menu" />
      </Menu>
    </template>
    <div class="page" data-testid="node-page">
      <FindingList
        v-if="member.findings?.length && !isExplainedByTrial(cluster)"
        class="top"
        :findings="member.findings"
        ><template #remedy="{ finding }"><RemedyButtons :cluster="cluster" :finding="finding" /></template
      ></FindingList>
      <Banner v-if="software?.rebootReason && gap === null" class="top" tone="accent" data-testid="needs-reboot">
        <strong>{{ member.name }} needs a reboot.</strong> {{ software.rebootReason }}
      </Banner>

      <Part :title="cluster.members.length > 1 ? 'Load and link history' : 'Load history'">
        <template #action><SelectInput v-model="span" :options="SPAN_CHOICES" aria-label="Time range" /></template>
        <LinkGraphs
          :cluster-id="cluster.id"
          :node="member.nodeId"
          :span="span"
          :shows="cluster.members.length > 1 ? 'both' : 'load'"
          wide
        />
      </Part>

      <div class="columns">
        <Part title="State and links">
          <MemberFacts :cluster="cluster" :member="member" />
          <AdoptedFacts v-if="host?.adopted && isConnected" :adopted="host.adopted" :members="cluster.members" />
        </Part>
        <Part title="Versions">
          <dl class="versions" data-testid="node-versions">
            <template v-for="[name, version] in versions" :key="name">
              <dt class="faint">{{ name }}</dt>
              <dd class="breaks">{{ version }}</dd>
            </template>
            <template v-if="software !== null">
              <dt class="faint">Reboot</dt>
              <dd>{{ software.rebootReason === null ? 'not needed' : 'needed' }}</dd>
            </template>
          </dl>
          <p v-if="gap !== null" class="muted small-text breaks">{{ gap }}</p>
        </Part>
        <Part title="Past incidents"><NodeIncidents :cluster-id="cluster.id" :node="member.name" bare /></Part>
      </div>

      <GuestsPart v-if="cluster.capabilities.listGuests" :cluster="cluster" :member="member" />
      <UpdatesPart v-if="isReal" :software="software" :gap="gap" :host-id="askedId" :look="look" />
    </div>
  </ScreenFrame>
</template>

<style scoped>
.page {
  padding: 0 var(--gap-6) var(--gap-6);
}

.top {
  margin-top: var(--gap-4);
}

.columns {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(280px, 100%), 1fr));
  gap: 0 var(--gap-6);
}

.versions {
  display: grid;
  grid-template-columns: max-content minmax(0, 1fr);
  gap: 6px var(--gap-3);
}
</style>

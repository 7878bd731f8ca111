<script setup lang="ts">
import { EllipsisVertical } from '@lucide/vue';
import { computed } from 'vue';
import type { Place, Size } from '../../agent/core/conf/diagram/network-layout.ts';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { useHealth } from '../health/store.ts';
import type { Gain } from '../join/gain.ts';
import GhostCard from '../join/GhostCard.vue';
import type { Ghost } from '../join/ghosts.ts';
import ClusterDiagram from '../diagram/ClusterDiagram.vue';
import type { NodeFacts } from '../diagram/node-facts.ts';
import type { LinkState, NodeState } from '../diagram/parts.ts';
import { steady } from '../ui/steady.ts';
import { ghostKey, linkKey, listLiveNodes, listLivePorts, nodeKey, withProblems } from './live-parts.ts';
import NodeLines from './NodeLines.vue';
import type { Failure } from './outcome.ts';
import RemoteNodes from './RemoteNodes.vue';
import RingCentre from './RingCentre.vue';
import StoppedWorkloads from './StoppedWorkloads.vue';

/** The diagram of a running cluster, with what runs on its nodes and with the hosts that are joining it. */
const { cluster, nodes, links, selected, selectedLink, ghosts, failure } = defineProps<{
  cluster: ClusterView;
  nodes: readonly NodeFacts[];
  links: readonly LinkState[];
  /** The id of a node. */
  selected: number | null;
  selectedLink: number | null;
  /** Null outside of What if. */
  failure: Failure | null;
  ghosts: readonly Ghost[];
  /** What the cluster would gain by the ghosts. */
  gain: Gain | null;
}>();
const emit = defineEmits<{
  select: [nodeId: number, event: MouseEvent];
  selectLink: [link: number];
  press: [event: PointerEvent, member: ClusterMember];
  /** The button for the menu of a node was pressed. */
  more: [event: MouseEvent];
  ghost: [ghost: Ghost];
}>();
defineSlots<{ default?(shown: { cards: ReadonlyMap<string, Place>; size: Size }): unknown }>();

/** An alarm of one line takes this height from the page. */
const ALARM_HEIGHT = 46;

const health = useHealth();

// Unchanged nodes keep their identity, so that a report renders only what it changes.
const parts = computed<readonly NodeState[]>((former = []) =>
  listLiveNodes(cluster, nodes, ghosts, failure).map((live, place) => {
    const node = withProblems(live, health.problems, health.marks.nodes);
    const old = former[place];
    return old !== undefined && JSON.stringify(old) === JSON.stringify(node) ? old : node;
  }),
);
const ports = steady(() => listLivePorts(cluster, parts.value, links, failure));
const services = steady(() => cluster.topology.nodes.map(({ cabling: _, ...own }) => own));
const placeOf = (key: string): number => nodes.findIndex(({ nodeId }) => nodeKey(nodeId) === key);
const listContents = ({ key }: NodeState) => {
  const node = nodes[placeOf(key)];
  const own = services.value[placeOf(key)];
  return node === undefined || own === undefined ? [] : [{ node, services: own }];
};
const listGhosts = ({ key }: NodeState): Ghost[] => ghosts.filter((ghost) => ghostKey(ghost) === key);

const lit = steady(() =>
  selected !== null ? [nodeKey(selected)] : selectedLink === null ? [] : [linkKey(selectedLink)],
);
const summaryHeight = computed(() => (cluster.quorum.witness === undefined ? 100 : 146));
const mayJoin = computed(() => ghosts.every(({ state }) => state !== 'refused' && state !== 'failed'));

function pick(key: string, event?: MouseEvent): void {
  const member = cluster.members[placeOf(key)];
  const link = links.find((candidate) => candidate.key === key);
  if (member !== undefined && event !== undefined) emit('select', member.nodeId, event);
  else if (link !== undefined) emit('selectLink', link.link);
}

function press(key: string, event: PointerEvent): void {
  const member = cluster.members[placeOf(key)];
  if (member !== undefined) emit('press', event, member);
}
</script>

<template>
  <div
    class="live stack-0"
    data-testid="ring"
    role="group"
    :aria-label="`Topology of ${cluster.name}: ${cluster.summary}`"
  >
    <ClusterDiagram
      class="diagram fills-down"
      :nodes="parts"
      :links="links"
      :ports="ports"
      :summary-height="summaryHeight"
      :lit="lit"
      :marked-links="health.marks.links"
      link-test-id="legend-link"
      :max-lines="cluster.capabilities.runsWorkloads ? 3 : 1"
      :headroom="ALARM_HEIGHT"
      @pick="pick"
      @press="press"
    >
      <template #center="{ isFlat }">
        <RingCentre :cluster="cluster" :gain="mayJoin ? gain : null" :ghosts="ghosts" :is-flat="isFlat" />
      </template>
      <template #state="{ node, lines }">
        <NodeLines
          v-for="contents in listContents(node)"
          :key="contents.node.nodeId"
          v-bind="contents"
          :is-failed="node.status === 'failed'"
          :lines="lines"
        />
      </template>
      <template #corner="{ node }">
        <button
          type="button"
          class="more"
          tabindex="-1"
          :aria-label="`Actions for ${node.label}`"
          aria-haspopup="menu"
          @click.stop="emit('more', $event)"
        >
          <EllipsisVertical class="icon-16" aria-hidden="true" />
        </button>
      </template>
      <template #joining="{ node, lines }">
        <GhostCard
          v-for="ghost in listGhosts(node)"
          :key="ghost.hostId"
          :ghost="ghost"
          :shape="lines === null ? 'mark' : lines > 1 ? 'full' : 'compact'"
          @click="emit('ghost', ghost)"
        />
      </template>
      <template #default="shown"><slot v-bind="shown" /></template>
    </ClusterDiagram>
    <RemoteNodes v-if="cluster.topology.remoteNodes?.length" :nodes="cluster.topology.remoteNodes" />
    <div class="notes small-text" data-testid="ha-notes">
      <strong v-if="cluster.topology.pause !== null" class="note">{{ cluster.topology.pause }}</strong>
      <StoppedWorkloads :groups="health.down" is-down />
      <StoppedWorkloads :groups="cluster.topology.off ?? []" :is-folded="health.down.length > 0" />
    </div>
  </div>
</template>

<style scoped>
.live {
  position: relative;
  height: 100%;
  min-height: 420px;
}

/* The diagram leaves its upper corners free, so these notes move no node. */
.notes {
  position: absolute;
  top: var(--gap-3);
  left: var(--gap-4);
  display: flex;
  flex-direction: column;
  align-items: start;
  gap: var(--gap-1);
  max-width: calc(50% - 130px);
}

.note {
  max-width: 100%;
  padding: 2px var(--gap-2);
  border: 1px solid var(--warn-line);
  border-radius: var(--radius-2);
  background: var(--warn-soft);
  color: var(--warn);
}

/* The keyboard has the context menu key for it. */
.more {
  position: absolute;
  top: 6px;
  right: 4px;
  display: none;
  place-items: center;
  width: 24px;
  height: 24px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: var(--surface-active);
  color: var(--text-muted);
  cursor: pointer;
}

:hover > .more {
  display: grid;
}

@media (max-width: 760px) {
  .live {
    height: 420px;
  }
}
</style>

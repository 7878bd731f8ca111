<script setup lang="ts">
import { EllipsisVertical } from '@lucide/vue';
import { computed, useTemplateRef } from 'vue';
import type { Place, Size } from '../../../agent/core/conf/diagram/network-layout.ts';
import type { ClusterMember, ClusterView } from '../../../electron/host/api.ts';
import ClusterCanvas from '../configuration/canvas/ClusterCanvas.vue';
import { useDiagram, type CanvasDraft } from '../configuration/canvas/use-diagram.ts';
import { useHealth } from '../health/store.ts';
import type { Gain } from '../join/gain.ts';
import GhostCard from '../join/GhostCard.vue';
import type { Ghost } from '../join/ghosts.ts';
import ChangeTag from '../diagram/ChangeTag.vue';
import type { NodeFacts } from '../diagram/node-facts.ts';
import type { LinkState, NodeState } from '../diagram/parts.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { steady } from '../../shared/ui/steady.ts';
import {
  findLiveDevice,
  ghostKey,
  linkKey,
  listLiveNodes,
  listLivePorts,
  withDraft,
  withDraftLinks,
  withProblems,
} from './live-parts.ts';
import LiveVotes from './LiveVotes.vue';
import NodeLines from './NodeLines.vue';
import { QDEVICE_KEY } from './outcome.ts';
import RemoteNodes from './RemoteNodes.vue';
import StoppedWorkloads from './StoppedWorkloads.vue';
import { failLink, toggleFailed, togglePart, whatIf } from './what-if.ts';

/** The canvas of Topology: the running cluster with what runs on its nodes, the hosts that are joining it, and the edits of the draft. */
defineOptions({ inheritAttrs: false });
const { cluster, nodes, links, selected, selectedLink, ghosts, draft, hasDraft, litByText } = defineProps<{
  cluster: ClusterView;
  nodes: readonly NodeFacts[];
  links: readonly LinkState[];
  /** The id of a node. */
  selected: number | null;
  selectedLink: number | null;
  draft: CanvasDraft;
  hasDraft: boolean;
  /** The keys of the parts at the cursor of the text. */
  litByText: readonly string[];
  ghosts: readonly Ghost[];
  /** What the cluster would gain by the ghosts. */
  gain: Gain | null;
}>();
const emit = defineEmits<{
  /** Both are null for a click on anything else. */
  select: [nodeId: number | null, link: number | null];
  press: [event: PointerEvent, member: ClusterMember];
  /** The button for the menu of a node was pressed. */
  more: [event: MouseEvent];
  ghost: [ghost: Ghost];
}>();
defineSlots<{ default?(shown: { cards: ReadonlyMap<string, Place>; size: Size }): unknown }>();

/** An alarm of one line takes this height from the top of the page, and the bar of a draft that much from its bottom. */
const ALARM_HEIGHT = 46;
const BAR_HEIGHT = 84;

const fleet = useFleet();
const health = useHealth();
const drafted = useDiagram(draft);
/** What if on this page simulates the cluster as it runs. */
const showsEdits = computed(() => hasDraft && whatIf.value === null);

// Unchanged nodes keep their identity, so that a report renders only what it changes.
const live = computed(() =>
  listLiveNodes(cluster, nodes, ghosts, whatIf.value).map((node) =>
    withProblems(node, health.problems, health.marks.nodes),
  ),
);
const parts = computed<readonly NodeState[]>((former = []) =>
  withDraft(live.value, drafted.nodes.value, showsEdits.value).map((node, place) => {
    const old = former[place];
    return old !== undefined && JSON.stringify(old) === JSON.stringify(node) ? old : node;
  }),
);
const bars = computed(() =>
  showsEdits.value && draft.ring.links.some(({ mark }) => mark !== null)
    ? withDraftLinks(links, drafted.links.value)
    : links,
);
const ports = steady(() =>
  listLivePorts(cluster, parts.value, bars.value, whatIf.value, showsEdits.value ? draft.ring : null),
);
const device = steady(() => {
  const running = findLiveDevice(cluster, fleet.allHosts, whatIf.value);
  const mark = showsEdits.value ? (draft.ring.qdevice?.mark ?? null) : null;
  return mark === null ? running : running === null ? drafted.device.value : { ...running, mark };
});
const look = steady(() => ({
  summaryHeight: 100,
  linkTestId: 'legend-link',
  markedLinks: health.marks.links,
  maxLines: cluster.capabilities.runsWorkloads ? 3 : 1,
  headroom: ALARM_HEIGHT,
  footroom: BAR_HEIGHT,
}));
const services = steady(() => cluster.topology.nodes.map(({ cabling: _, ...own }) => own));
const findId = (key: string): number | null => parts.value.find((node) => node.key === key)?.nodeId ?? null;
const findLink = (key: string): number | null => links.find((link) => link.key === key)?.link ?? null;
const listContents = ({ nodeId }: NodeState) => {
  const place = nodes.findIndex((node) => node.nodeId === nodeId);
  const node = nodes[place];
  const own = services.value[place];
  return node === undefined || own === undefined ? [] : [{ node, services: own }];
};
const listGhosts = ({ key }: NodeState): Ghost[] => ghosts.filter((ghost) => ghostKey(ghost) === key);

const lit = steady(() => {
  if (litByText.length > 0) return litByText;
  return selectedLink === null
    ? parts.value.flatMap(({ key, nodeId }) => (nodeId === selected ? key : []))
    : [linkKey(selectedLink)];
});
const mayJoin = computed(() => ghosts.every(({ state }) => state !== 'refused' && state !== 'failed'));

function fail(key: string): void {
  const nodeId = findId(key);
  const link = findLink(key);
  if (nodeId !== null) toggleFailed(nodeId);
  else if (link !== null) failLink(whatIf.value?.link === link ? null : link);
  else if (key === 'qdevice') togglePart(QDEVICE_KEY);
}

function press(key: string, event: PointerEvent): void {
  const member = cluster.members.find(({ nodeId }) => nodeId === findId(key));
  if (member !== undefined) emit('press', event, member);
}
const canvas = useTemplateRef('canvas');
defineExpose({ canvas });
</script>

<template>
  <div
    class="live stack-0"
    data-testid="ring"
    role="group"
    :aria-label="`Topology of ${cluster.name}: ${cluster.summary}`"
  >
    <ClusterCanvas
      ref="canvas"
      v-bind="$attrs"
      :draft="draft"
      :nodes="parts"
      :links="bars"
      :ports="ports"
      :device="device"
      :look="look"
      :lit="lit"
      :what-if-hint="whatIf === null ? null : hasDraft ? 'This simulates the running cluster, without your draft.' : ''"
      :is-calm="!hasDraft"
      @choose="(key) => emit('select', findId(key), findLink(key))"
      @fail="fail"
      @end-what-if="whatIf = null"
      @press="press"
    >
      <template #center="{ isFlat, isSelected, pick }">
        <LiveVotes :cluster="cluster" :gain="mayJoin ? gain : null" :ghosts="ghosts" :is-flat="isFlat">
          <button
            v-if="whatIf === null"
            type="button"
            class="quorum"
            aria-label="Edit the quorum options"
            title="Edit the quorum options"
            :aria-pressed="isSelected"
            data-part="quorum"
            @click="pick"
          >
            <ChangeTag v-if="draft.ring.quorum.mark !== null" :mark="draft.ring.quorum.mark" />
          </button>
        </LiveVotes>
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
          v-if="node.nodeId !== undefined"
          type="button"
          class="more"
          tabindex="-1"
          :aria-label="`Actions for ${node.label}`"
          aria-haspopup="menu"
          @click.stop="emit('more', $event)"
          @dblclick.stop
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
    </ClusterCanvas>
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
  min-height: 340px;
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

.quorum {
  position: absolute;
  inset: -4px calc(-1 * var(--gap-3));
  display: grid;
  place-items: start end;
  padding: 0;
  border: 1px solid transparent;
  border-radius: var(--radius-3);
  background: none;
  cursor: pointer;
}

.quorum:hover,
.quorum[aria-pressed='true'] {
  border-color: var(--line-control);
}

.quorum > * {
  translate: 50% 0;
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

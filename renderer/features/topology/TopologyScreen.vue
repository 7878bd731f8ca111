<script setup lang="ts">
import { Cable, EllipsisVertical, List, Network, Plus, RefreshCw } from '@lucide/vue';
import { computed, shallowRef, useTemplateRef, watch } from 'vue';
import type { ClusterMember, HostView } from '../../../electron/host/api.ts';
import BuildPanel from '../configuration/build/BuildPanel.vue';
import DrillMark from '../drill/DrillMark.vue';
import DrillPanel from '../drill/DrillPanel.vue';
import { whyNotJoin, whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import { useGuestDrag } from './drag-guest.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import HealthPanel from '../health/HealthPanel.vue';
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import GhostCard from '../join/GhostCard.vue';
import type { Ghost } from '../join/ghosts.ts';
import JoinPanel from '../join/JoinPanel.vue';
import PlanPanel from '../rolling/PlanPanel.vue';
import { beginPlanning, planning } from '../rolling/planning.ts';
import { listOffline } from '../rolling/run-state.ts';
import RunPanel from '../rolling/RunPanel.vue';
import TurnMarks from '../rolling/TurnMarks.vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useJoining } from '../../shared/stores/joining.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { offerRepair } from '../../shared/stores/repair-offer.ts';
import Button from '../../shared/ui/Button.vue';
import { useHostDrag } from '../../shared/ui/drag-host.ts';
import DragLabel from '../../shared/ui/DragLabel.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import Views from '../../shared/ui/Views.vue';
import UpgradePanel from '../upgrade/UpgradePanel.vue';
import QDevicePanel from '../qdevice/QDevicePanel.vue';
import { namesOrCount } from '../../shared/words/host-words.ts';
import AdoptedPanel from './AdoptedPanel.vue';
import DraftBar from './DraftBar.vue';
import EngineSettings from './EngineSettings.vue';
import FailurePanel from './FailurePanel.vue';
import FirstSteps from './FirstSteps.vue';
import FreeHosts from './FreeHosts.vue';
import LabMenu from './LabMenu.vue';
import NodeDetails from './NodeDetails.vue';
import NodeList from './NodeList.vue';
import NodeMarks from './NodeMarks.vue';
import CablingView from './CablingView.vue';
import LinkDetails from './LinkDetails.vue';
import LiveDiagram from './LiveDiagram.vue';
import { listLiveLinks } from './live-parts.ts';
import { steady } from '../../shared/ui/steady.ts';
import { NO_FAILURE } from './outcome.ts';
import { formatSubtitle } from './subtitle.ts';
import ToleranceList from './ToleranceList.vue';
import TrialPanel from './TrialPanel.vue';
import { useArrivals } from './arrivals.ts';
import { addNodeEntries, clusterEntries } from './cluster-menu.ts';
import { EditorPane, useTopologyDraft } from './draft-on-topology.ts';
import { linkEntries } from './link-menu.ts';
import { brokenIn } from '../../shared/words/member-links.ts';
import { keepSame, nodeFacts, type NodeFacts } from '../diagram/node-facts.ts';
import { nodeEntries } from './node-menu.ts';
import { useSelectedNode } from './selected-node.ts';
import { useTopologyView } from './view-choice.ts';
import { toggleFailed, whatIf } from './what-if.ts';
import { isOnTrial } from '../../shared/words/trial-words.ts';

const fleet = useFleet();
const dialogs = useDialogs();
const drawer = useDrawer();
const joining = useJoining();

const cluster = computed(() => fleet.cluster);
const { select, selected, selectedId } = useSelectedNode(cluster);
/** Its panel takes the place of all advice. */
const trial = computed(() => (cluster.value !== null && isOnTrial(cluster.value) ? cluster.value.trial : undefined));
const failing = computed(() => whatIf.value?.nodeIds ?? []);
// No failure can be predicted without the votes.
watch(whatIf, () => cluster.value?.facts.lacksVotes && (whatIf.value = null), { flush: 'sync' });
watch(
  () => cluster.value?.id,
  () => (whatIf.value = null),
);

const notices = useNotices();
const isRunOpen = computed(() => cluster.value?.rolling?.run.outcome === null);
/** The marks of a run stay on the diagram as long as its result is in the bar. */
const run = computed(() => {
  const view = cluster.value?.rolling;
  return view !== undefined && (isRunOpen.value || notices.isCurrent(view.run.id)) ? view : null;
});
const planned = computed(() =>
  planning.value?.clusterId === cluster.value?.id && !isRunOpen.value ? planning.value : null,
);

const { view, choose } = useTopologyView(() => cluster.value?.members.length ?? 0);
const VIEWS = [
  { value: 'ring', text: 'Diagram', icon: Network },
  { value: 'cabling', text: 'Cabling', icon: Cable },
  { value: 'list', text: 'List', icon: List },
] as const;

const broken = computed(() => (cluster.value === null ? [] : brokenIn(cluster.value)));
const nodes = computed<readonly NodeFacts[]>((former) =>
  cluster.value === null ? [] : keepSame(former ?? [], nodeFacts(cluster.value, broken.value, fleet.reportOf)),
);
const linkStates = steady(() =>
  cluster.value === null ? [] : listLiveLinks(cluster.value, fleet.allHosts, broken.value, whatIf.value),
);
/** The address names the selected link too: `#/topology?link=1`. */
const selectedLink = computed(
  () => linkStates.value.find(({ link }) => `${link}` === route.value.query['link']) ?? null,
);

const subtitle = computed(() => (cluster.value === null ? '' : formatSubtitle(cluster.value)));

const left = useTemplateRef<HTMLElement>('left');
const { drag, press } = useHostDrag(left, (hostIds) => {
  if (cluster.value !== null) void joining.add(cluster.value.id, hostIds);
});
const { ghosts, gain } = useArrivals(() => drag.value?.ids);
const proposed = computed(() => (joining.proposed?.clusterId === cluster.value?.id ? joining.proposed : null));
const joinPanel = useTemplateRef<{ show(): void }>('joinPanel');
function showJoin({ hostId }: Ghost): void {
  if (proposed.value?.hostIds.includes(hostId) === true) joinPanel.value?.show();
  else drawer.show(fleet.operationOn(hostId)?.id ?? null);
}
const listed = computed(() => nodes.value.filter((one) => !ghosts.value.some(({ nodeId }) => nodeId === one.nodeId)));
const side = useTemplateRef<HTMLElement>('side');
const leaving = useHostDrag(side, ([nodeId]) => {
  if (cluster.value !== null)
    dialogs.open({ kind: 'remove-node', clusterId: cluster.value.id, nodeId: Number(nodeId) });
});
const pressNode = (event: PointerEvent, { nodeId, name }: ClusterMember): void => {
  if (cluster.value !== null && whyNotNow('remove-node', cluster.value.id) === null)
    leaving.press(event, [String(nodeId)], name);
};
const pressHosts = (event: PointerEvent, hosts: readonly HostView[]): void =>
  press(
    event,
    hosts.map(({ id }) => id),
    namesOrCount(hosts),
  );
/** The marks of guests change rarely, and this page is open all day. */
const GUESTS_EVERY_MS = 10_000;
useGuests().follow(GUESTS_EVERY_MS);
const moving = useGuestDrag(() => cluster.value, left);
// On the canvas, a node that is dragged is a cable with a label of its own.
const dragged = computed(() => drag.value ?? (leaving.drag.value?.over ? leaving.drag.value : moving.drag.value));

/** A click in the list. As on the canvas, it simulates the failure of the node with Alt, and during What if. */
function click(nodeId: number, { altKey }: MouseEvent): void {
  if (altKey || whatIf.value !== null) toggleFailed(nodeId);
  else select(nodeId === selectedId.value ? null : nodeId);
}

const { draft, canvas, whyLocked, showsText, cursorLine, litByText, pick, reveal, discard, pressKey } =
  useTopologyDraft();
// The text takes the place of the panels that these need.
watch([() => whatIf.value !== null, proposed, planned, trial], (now) => now.some(Boolean) && (showsText.value = false));

const memberAt = (target: EventTarget | null): ClusterMember | undefined => {
  const id = target instanceof Element ? target.closest('[data-node]')?.getAttribute('data-node') : null;
  return cluster.value?.members.find(({ nodeId }) => `${nodeId}` === id);
};

function openPage({ target }: MouseEvent): void {
  const member = memberAt(target);
  if (member !== undefined && cluster.value?.capabilities.isLive && whatIf.value === null)
    goTo({ screen: 'node', rest: member.name });
}

/** The canvas handles this key itself, unless it has no file to edit. */
function removeNode({ defaultPrevented, target }: KeyboardEvent): void {
  const member = defaultPrevented ? undefined : memberAt(target);
  if (member !== undefined && cluster.value?.capabilities.isLive)
    dialogs.open({ kind: 'remove-node', clusterId: cluster.value.id, nodeId: member.nodeId });
}

/** One menu serves all nodes of the list and the cabling: a hundred of them would cost more than the nodes. */
const aim = shallowRef<() => MenuEntry[]>(() => []);
function takeAim({ target }: Event): void {
  const shown = cluster.value;
  if (shown === null || !(target instanceof Element)) return;
  const member = memberAt(target);
  const link = target.closest('[data-link]')?.getAttribute('data-link');
  if (member !== undefined) aim.value = () => nodeEntries(shown, member);
  else if (link) aim.value = () => linkEntries(shown, Number(link));
  else aim.value = () => clusterEntries(shown);
}
/** Opens the same menu for a button. */
function openMenu({ currentTarget, target, clientX, clientY }: MouseEvent): void {
  const from = currentTarget instanceof Element ? currentTarget : target;
  const box = from instanceof Element ? from.getBoundingClientRect() : null;
  // A click by the keyboard has no place.
  const [x, y] = clientX === 0 && box !== null ? [box.left, box.bottom] : [clientX, clientY];
  target?.dispatchEvent(new MouseEvent('contextmenu', { bubbles: true, cancelable: true, clientX: x, clientY: y }));
}
</script>

<template>
  <ScreenFrame :title="cluster?.name ?? 'Topology'" :subtitle="subtitle">
    <template #actions>
      <template v-if="cluster !== null">
        <Views :model-value="view" :views="VIEWS" label="Node view" @update:model-value="choose" />
        <LabMenu v-if="fleet.lab !== null" :lab="fleet.lab" />
        <GuardedButton
          v-if="cluster.capabilities.rollingBy !== null && cluster.members.length > 1"
          :icon="RefreshCw"
          data-testid="plan-rolling"
          :why="whyNotNow('begin-rolling', cluster.id)"
          @click="cluster !== null && beginPlanning(cluster)"
        >
          Update…
        </GuardedButton>
        <Menu v-if="cluster.capabilities.isLive" :entries="() => (cluster === null ? [] : addNodeEntries(cluster))">
          <Button
            :variant="
              cluster.health.isSound && offerRepair(cluster) === null && whyNotJoin(cluster.id) === null
                ? 'primary'
                : 'secondary'
            "
            :icon="Plus"
            data-testid="add-node"
            >Add a node</Button
          >
        </Menu>
        <Menu v-if="cluster.capabilities.isLive" :entries="() => (cluster === null ? [] : clusterEntries(cluster))">
          <IconButton :label="`More actions for ${cluster.name}`" :icon="EllipsisVertical" data-testid="cluster-menu" />
        </Menu>
      </template>
      <LabMenu v-else-if="fleet.lab !== null" :lab="fleet.lab" />
    </template>
    <div class="stack-0 full-height">
      <div
        class="topology"
        :class="{ dragging: dragged !== null }"
        @keydown.esc="whatIf = null"
        @pointerdown.capture="moving.press"
      >
        <FirstSteps v-if="cluster === null" class="left" />
        <div v-else ref="left" class="left" @keydown.delete="removeNode" @keydown="pressKey">
          <LiveDiagram
            v-if="view === 'ring'"
            ref="diagram"
            :key="cluster.id"
            :cluster="cluster"
            :nodes="nodes"
            :selected="selectedId"
            :links="linkStates"
            :selected-link="selectedLink?.link ?? null"
            :draft="canvas"
            :has-draft="draft.isChanged"
            :why-locked="whyLocked"
            :lit-by-text="litByText"
            :ghosts="ghosts"
            :gain="gain"
            @ghost="showJoin"
            @select="select"
            @edit="draft.edit"
            @pick="pick"
            @reveal="reveal"
            @key="pressKey"
            @press="pressNode"
            @more="openMenu"
          >
            <template #default="{ cards, size }">
              <DrillMark v-if="cluster.drill?.last.outcome === null" :cards="cards" :drill="cluster.drill.last" />
              <TurnMarks
                v-if="planned || run"
                :cards="cards"
                :size="size"
                :planned="planned"
                :run="run?.run ?? null"
                :offline="cluster ? listOffline(cluster) : []"
              />
            </template>
          </LiveDiagram>
          <Menu v-else opens="right-click" :entries="() => aim()">
            <div class="full-height" @contextmenu.capture="takeAim" @dblclick="openPage">
              <CablingView v-if="view === 'cabling'" :cluster="cluster" :selected-link="selectedLink?.link ?? null" />
              <NodeList
                v-else
                :nodes="listed"
                :selected="selectedId"
                :failing="failing"
                @select="click"
                @more="openMenu"
              >
                <div v-if="ghosts.length > 0" class="arrivals stack-1">
                  <GhostCard v-for="one in ghosts" :key="one.hostId" :ghost="one" shape="row" @click="showJoin(one)" />
                  <p v-if="gain !== null && drag !== null" class="muted">{{ gain.votes }}: {{ gain.survives }}.</p>
                </div>
              </NodeList>
            </div>
          </Menu>
        </div>
        <section
          v-if="showsText && draft.opened !== null"
          class="text"
          aria-label="Text of the draft"
          @keydown.f6="pressKey"
        >
          <EditorPane
            ref="editor"
            :model-value="draft.text"
            :problems="draft.review.problems"
            :machines="draft.machines"
            :file-key="draft.opened.clusterId"
            :undo-key="draft.undoKey"
            :list-earlier="draft.listEarlier"
            :origin="draft.against"
            @update:model-value="draft.edit"
            @cursor="(line) => (cursorLine = line)"
            @review="draft.whyNotApply === null && draft.openReview()"
          />
        </section>
        <aside
          v-else-if="cluster !== null || (fleet.startingDemo === null ? fleet.hosts : fleet.freeHosts).length > 0"
          ref="side"
          class="side side-column"
          :class="{ wide: planned !== null || isRunOpen }"
          aria-label="Nodes and hosts"
        >
          <p v-if="leaving.drag.value !== null" class="drop" :class="{ over: leaving.drag.value.over }">
            Drop {{ leaving.drag.value.name }} here to remove it from {{ cluster?.name }}
          </p>
          <template v-if="cluster !== null">
            <BuildPanel :cluster="cluster" />
            <JoinPanel
              v-if="proposed !== null"
              ref="joinPanel"
              :key="proposed.hostIds.join()"
              :cluster="cluster"
              :proposed="proposed"
              :gain="drag === null ? gain : null"
            />
            <PlanPanel v-if="planned !== null" :key="planned.opened" :cluster="cluster" :planned="planned" />
            <RunPanel v-else-if="run !== null && isRunOpen" :key="run.run.id" :cluster="cluster" :view="run" />
            <TrialPanel v-if="trial" :cluster="cluster" :trial="trial" />
            <UpgradePanel v-else-if="cluster.capabilities.upgradeAgents" :cluster="cluster" />
            <FailurePanel v-if="whatIf !== null" :cluster="cluster" />
            <DrillPanel
              v-if="cluster.drill?.last.outcome === null"
              :key="cluster.drill.last.id"
              :cluster="cluster"
              :drill="cluster.drill.last"
            />
            <NodeDetails v-if="selected !== null" :cluster="cluster" :member="selected" @close="select(null)" />
            <LinkDetails
              v-else-if="selectedLink !== null"
              :key="`${cluster.id} ${selectedLink.link}`"
              :cluster="cluster"
              :link="selectedLink"
              :offers-cabling="view !== 'cabling'"
              @cabling="choose('cabling')"
              @close="select(null)"
            />
            <HealthPanel
              v-if="whatIf === null && !(trial && isExplainedByTrial(cluster))"
              :cluster="cluster"
              :is-folded="selected !== null || selectedLink !== null"
              @what-if="whatIf = NO_FAILURE"
            >
              <template #quorum><ToleranceList :cluster="cluster" :broken="broken" /></template>
            </HealthPanel>
            <Menu opens="right-click" :entries="() => aim()">
              <div @contextmenu.capture="takeAim">
                <section v-if="view === 'list'" class="stack-3 side-section" aria-label="All nodes">
                  <h2>All nodes</h2>
                  <NodeMarks
                    :cluster="cluster"
                    :nodes="nodes"
                    :selected="selectedId"
                    :failing="failing"
                    @select="click"
                  />
                </section>
              </div>
            </Menu>
            <QDevicePanel
              v-if="!cluster.capabilities.changeLive && cluster.quorum.witness !== undefined"
              :cluster="cluster"
            />
            <AdoptedPanel
              v-if="cluster.adopted !== null && fleet.capture === null"
              :cluster="cluster"
              :adopted="cluster.adopted"
            />
          </template>
          <FreeHosts
            v-if="!trial && fleet.capture === null"
            :cluster="cluster"
            :placed-ids="ghosts.map(({ hostId }) => hostId)"
            @press="pressHosts"
          />
          <EngineSettings v-if="cluster?.capabilities.changeEngine" :cluster="cluster" />
        </aside>
      </div>
      <DraftBar
        v-if="cluster !== null && (draft.isChanged || showsText)"
        v-model:shows-text="showsText"
        :cluster="cluster"
        @reveal="reveal"
        @discard="discard"
      />
    </div>
    <DragLabel v-if="dragged !== null" :drag="dragged" />
  </ScreenFrame>
</template>

<style scoped src="./topology-screen.css"></style>

<script setup lang="ts">
import { GripVertical, Network, Scale, Table2 } from '@lucide/vue';
import { computed, nextTick, ref, useTemplateRef, watch } from 'vue';
import type { ConfFacts, Diagnostic, Machine as HostFacts } from '../../../agent/core/conf/index.ts';
import { nextLink } from '../../../agent/core/conf/link-edits.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import ClusterDiagram from '../../diagram/ClusterDiagram.vue';
import { useToasts } from '../../stores/toasts.ts';
import Button from '../../ui/Button.vue';
import Menu, { type MenuEntry } from '../../ui/Menu.vue';
import { steady } from '../../ui/steady.ts';
import { count } from '../../words/time.ts';
import AddLinkDialog from '../AddLinkDialog.vue';
import { useProcedures } from '../membership/procedures.ts';
import AddSlot from './AddSlot.vue';
import DiagramDrag from './DiagramDrag.vue';
import DiagramHeader from './DiagramHeader.vue';
import type { DraftNode, DraftRing, RingPart } from './draft-ring.ts';
import { findKeyGesture, listUnconnected, type Gesture } from './gestures.ts';
import HostDropZone from './HostDropZone.vue';
import type { LinkFaults } from './live-links.ts';
import NetworkSplit from './NetworkSplit.vue';
import { listPartEntries } from './part-menu.ts';
import PartEditor from './PartEditor.vue';
import PartPopover from './PartPopover.vue';
import { useDiagram } from './use-diagram.ts';
import { useGestures } from './use-gestures.ts';
import { findFieldName, findPartKey, useSelection } from './use-selection.ts';
import VoteTotal from './VoteTotal.vue';

/** The diagram of a draft. A click selects a part, or lets it fail in What if. gestures.ts decides what the other gestures do. */
const props = defineProps<{
  ring: DraftRing;
  facts: ConfFacts;
  /** Null for a file that belongs to no cluster. */
  cluster: ClusterView | null;
  /** Another key ends What if. */
  fileKey: string;
  problems: readonly Diagnostic[];
  /** While there is one, `ring` is that of the last text that parsed. */
  syntaxError: Diagnostic | null;
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  /** They tell the addresses of host names. */
  hostFacts: readonly HostFacts[];
  /** The keys of the parts at the cursor of the text editor. */
  lit: readonly string[];
  faults: LinkFaults;
}>();
const emit = defineEmits<{
  edit: [text: string];
  /** Null when no part is selected any more. */
  pick: [part: RingPart | null];
  reveal: [line: number];
  /** A key was pressed in the popover. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{
  status(): unknown;
  link(shown: { link: number; close(): void }): unknown;
}>();

const { scenario, down, toggleFailure, nodes, links, ports, votes, deviceFault } = useDiagram(props);

const { context, askedLink, plan, carryOut } = useGestures(props, (text) => emit('edit', text));
const stage = useTemplateRef('stage');
const {
  selected,
  opened,
  listeners,
  findPart,
  focus: focusPart,
  select,
  open,
  close,
  leave,
} = useSelection(
  stage,
  () => props.ring,
  (part) => emit('pick', part),
);
const diagram = useTemplateRef('diagram');
const dragging = useTemplateRef('dragging');
const wantsTable = ref(false);

const SUMMARY_HEIGHT = 42;
const isEditable = computed(() => props.syntaxError === null && scenario.value === null);
watch(isEditable, close);
const shownLit = steady(() => (scenario.value !== null ? [] : selected.value === null ? props.lit : [selected.value]));
const canAddLink = computed(() => nodes.value.length > 0 && nextLink(props.ring.text, props.facts.dialect).ok);
/** The first link that some nodes are not connected to. */
const incomplete = computed(() =>
  props.ring.links.find(({ link, mark }) => mark !== 'removed' && listUnconnected(props.ring, link).length > 0),
);
const editorWidth = computed(() => {
  const node = props.ring.nodes.find(({ key }) => key === opened.value?.key);
  if (node === undefined) return 360;
  const longest = Math.max(node.label.length, ...node.addresses.map(({ address }) => address.length));
  return longest > 22 ? 360 : 220;
});
const hint = computed(() => {
  if (scenario.value === 'split') return 'Click a node to move it to the other side.';
  if (scenario.value === 'failures') {
    const { cutOff } = votes.value;
    return cutOff.length > 0
      ? `The largest partition cannot reach ${count(cutOff.length, 'other node')}.`
      : 'Click nodes or links to simulate their failure.';
  }
  if (props.syntaxError !== null) return '';
  if (incomplete.value !== undefined) return `Drag each node to link ${incomplete.value.link}.`;
  if (findPart(selected.value) !== null && selected.value !== 'quorum') return 'Double-click to edit. Delete removes.';
  return props.cluster === null ? 'Double-click to add a node or to edit.' : '';
});

function assignNics(): void {
  askedLink.value = null;
  carryOut({ kind: 'new-address', subject: { kind: 'new-link' } });
}

const refuse = (why: string): void => void useToasts().show('bad', 'Nothing was changed', why, 'diagram');

async function perform(gesture: Gesture): Promise<void> {
  if (props.syntaxError !== null) return refuse(`Fix the syntax error in line ${props.syntaxError.line} first.`);
  scenario.value = null;
  const planned = plan(gesture);
  if (!planned.ok) return refuse(planned.error);
  useToasts().withdraw('diagram');
  const effect = planned.value;
  if (effect.kind !== 'edit') {
    // A dialog returns the focus to the element that had it.
    leave();
    await nextTick();
    return carryOut(effect);
  }
  carryOut(effect);
  await nextTick();
  // The field keeps the focus, and the text shows the lines that have changed.
  if (gesture.kind === 'set') return emit('pick', findPart(selected.value));
  // After a removal the next node takes over the key, and a second Delete must not remove it too.
  select(effect.part ?? '');
  if (effect.part !== undefined && effect.field !== undefined) open(effect.part, effect.field);
}

function pick(key: string, event?: MouseEvent): void {
  // The focus must stay in the diagram. In the text, a Delete that is meant for the node would remove a character.
  if (props.syntaxError !== null || findPart(key) === null) return;
  if (scenario.value !== null) return void (key !== 'quorum' && toggleFailure(key));
  select(key);
  const field = findFieldName(event?.target ?? null);
  if (key === 'quorum' || field === 'votes') open(key, field);
}

function doubleClick({ target }: MouseEvent): void {
  if (!isEditable.value || opened.value !== null || !(target instanceof Element)) return;
  const key = findPartKey(target);
  if (key !== null) open(key, findFieldName(target) || (key.startsWith('link') ? 'subnet' : 'name'));
  else if (target.closest('button, table') === null) void perform({ kind: 'add-node' });
}

function press(event: KeyboardEvent): void {
  const { altKey, ctrlKey, key, metaKey, repeat, shiftKey, target } = event;
  if (!isEditable.value || altKey || ctrlKey || metaKey) return;
  const part = findPartKey(target);
  const gesture = findKeyGesture(key, shiftKey, part, props.ring);
  if (gesture !== null) void (repeat || perform(gesture));
  else if (part !== null && part !== 'quorum' && (key === 'Enter' || key === 'F2'))
    open(part, part.startsWith('link') ? 'subnet' : 'name');
  else return;
  event.preventDefault();
}

/** The part under the context menu; null for the background. */
let aimed: string | null = null;
function aim({ target }: Event): void {
  aimed = findPart(findPartKey(target))?.key ?? null;
  if (isEditable.value) select(aimed ?? '');
}

function listEntries(): MenuEntry[] {
  const { cluster, ring, syntaxError } = props;
  if (syntaxError !== null)
    return [{ kind: 'item', text: `Fix line ${syntaxError.line} first`, run: () => emit('reveal', syntaxError.line) }];
  if (scenario.value !== null) return [{ kind: 'item', text: 'End What if', run: () => (scenario.value = null) }];
  const join =
    cluster &&
    ((node: DraftNode) =>
      useProcedures().start(cluster, { kind: 'add-node', node: ring.conf.nodelist[node.index ?? -1] ?? node }));
  const standbyLinks = links.value.flatMap(({ link, priority, role }) =>
    priority !== null && role !== 'active' ? link : [],
  );
  return listPartEntries(aimed, { ring, standbyLinks, join, plan, perform, open });
}

function addLink(text: string): void {
  askedLink.value = null;
  emit('edit', text);
}

/** Focuses the highlighted part, or else the first node. */
const focus = (): void => focusPart(props.lit[0] ?? props.ring.nodes[0]?.key ?? '');
const failure = computed(() => (scenario.value === 'failures' ? { down: down.value, votes: votes.value } : null));
defineExpose({ focus, failure, perform });

// test/bench/editor.ts measures the time from a key to this mark. The browser would keep every mark forever.
watch(
  () => props.ring,
  () => performance.clearMarks(performance.mark('corosync.conf: ring').name),
  { flush: 'post' },
);
</script>

<template>
  <section class="picture stack-0" aria-label="Cluster diagram" data-testid="draft-ring" @keydown.esc="scenario = null">
    <DiagramHeader
      v-model="scenario"
      :syntax-error="syntaxError"
      :node-count="ring.nodes.length"
      @reveal="(line) => emit('reveal', line)"
    >
      <slot name="status" />
    </DiagramHeader>
    <div v-if="scenario === 'split'" class="split fills-down">
      <NetworkSplit :ring="ring" :reader="facts" :nodes="nodes" :is-device-down="deviceFault !== null" />
    </div>
    <Menu v-else opens="right-click" :entries="listEntries">
      <div
        ref="stage"
        class="canvas stack-0 fills-down"
        tabindex="-1"
        data-testid="diagram-canvas"
        v-on="listeners"
        @keydown="press"
        @dblclick="doubleClick"
        @contextmenu.capture="aim"
      >
        <ClusterDiagram
          ref="diagram"
          class="fills-down"
          :class="{ old: syntaxError !== null }"
          :nodes="nodes"
          :links="links"
          :ports="ports"
          :summary-height="SUMMARY_HEIGHT"
          :lit="shownLit"
          link-test-id="draft-link"
          is-editor
          :has-link-slot="canAddLink"
          :wants-table="wantsTable"
          @pick="pick"
          @press="(key, event) => isEditable && findPart(key) !== null && dragging?.pressNode(event, key)"
          @votes="(part, wanted) => isEditable && perform({ kind: 'set', part, field: 'votes', value: `${wanted}` })"
        >
          <template #center="{ isFlat }">
            <VoteTotal
              v-if="nodes.length > 0 || syntaxError === null"
              :ring="ring"
              :votes="votes"
              :has-failures="down.length > 0"
              :is-what-if="scenario !== null"
              :device-fault="deviceFault"
              :lit="shownLit"
              :is-flat="isFlat"
              @pick="pick"
            />
          </template>
          <template #add-node="{ isNarrow }">
            <AddSlot
              v-if="isEditable"
              label="Add node"
              keys="Shift+N"
              :is-narrow="isNarrow"
              data-testid="diagram-add-node"
              @click="perform({ kind: 'add-node' })"
            />
          </template>
          <template #add-link>
            <AddSlot
              v-if="isEditable"
              label="Add link"
              keys="Shift+L"
              is-bar
              data-new-link
              data-testid="draft-add-link"
              @click="perform({ kind: 'add-link' })"
            />
          </template>
        </ClusterDiagram>
      </div>
    </Menu>
    <footer class="tools row-2">
      <button
        v-if="isEditable && ring.conf.quorum.device === null && nodes.length > 1"
        type="button"
        class="piece row-1 small-text"
        aria-label="Add QDevice"
        aria-keyshortcuts="Shift+Q"
        title="Drag into the diagram, or click, to add a QDevice (Shift+Q)"
        data-testid="diagram-add-qdevice"
        @pointerdown="dragging?.pressQDevice($event)"
        @click="perform({ kind: 'add-qdevice' })"
      >
        <GripVertical class="icon-12" aria-hidden="true" /><Scale class="icon-14" aria-hidden="true" />QDevice
      </button>
      <HostDropZone v-if="cluster !== null && scenario === null" :cluster="cluster" />
      <p class="hint truncate faint small-text" :role="scenario === null ? undefined : 'status'">
        <span>{{ hint }}</span>
      </p>
      <Button
        v-if="isEditable && incomplete !== undefined"
        size="s"
        data-testid="connect-all"
        @click="incomplete && perform({ kind: 'connect-all', link: incomplete.link })"
      >
        Connect all
      </Button>
      <Button
        v-if="diagram?.fitsCards && nodes.length > 0"
        size="s"
        variant="ghost"
        :icon="wantsTable ? Network : Table2"
        :title="wantsTable ? 'Show the diagram' : 'Show every address in a table'"
        data-testid="draft-view"
        @click="wantsTable = !wantsTable"
      >
        {{ wantsTable ? 'Diagram' : 'Table' }}
      </Button>
    </footer>
    <DiagramDrag ref="dragging" :stage="stage" :context="context" @drop="perform" />
    <PartPopover
      v-if="opened !== null"
      :key="opened.key"
      :anchor="opened.anchor"
      :covers-anchor="opened.key.startsWith('node')"
      :field="opened.field"
      :width="editorWidth"
      @escape="leave()"
      @outside="close()"
      @key="(event) => emit('key', event)"
    >
      <PartEditor
        :context="context"
        :part="opened.key"
        :subnet="links.find(({ key }) => key === opened?.key)?.subnet.text ?? ''"
        :plan="plan"
        :perform="perform"
        @close="leave()"
        @edit="(text) => emit('edit', text)"
      >
        <template #link="{ link }"><slot name="link" :link="link" :close="close" /></template>
      </PartEditor>
    </PartPopover>
    <AddLinkDialog
      v-if="askedLink !== null"
      :text="ring.text"
      :link="askedLink"
      :machines="machines"
      :can-assign="context.live?.changesAddresses === true"
      @add="addLink"
      @assign="assignNics"
      @close="askedLink = null"
    />
  </section>
</template>

<style scoped>
.picture {
  position: relative;
  min-width: 0;
  min-height: 0;
}

.split {
  contain: strict;
}

.old {
  filter: grayscale(1);
}

.canvas {
  outline: none;
  user-select: none;
}

.canvas :deep(.node-box) {
  touch-action: none;
}

.tools {
  flex: none;
  height: 34px;
  padding: 0 var(--gap-3) 2px var(--gap-5);
}

.piece {
  flex: none;
  height: 24px;
  padding: 0 10px 0 6px;
  border: 1px dashed var(--line-control);
  border-radius: var(--radius-full);
  background: var(--surface);
  cursor: grab;
  touch-action: none;
}

.hint {
  flex: 1 1 0;
  container-type: inline-size;
}

@container (width < 200px) {
  .hint > span {
    display: none;
  }
}
</style>

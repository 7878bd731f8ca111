<script setup lang="ts">
import { computed, inject, nextTick, ref, useTemplateRef, watch } from 'vue';
import type { Place, Size } from '../../../../agent/core/conf/diagram/network-layout.ts';
import { nextLink } from '../../../../agent/core/conf/link-edits.ts';
import ClusterDiagram from '../../diagram/ClusterDiagram.vue';
import type { DeviceState, LinkState, NodeState } from '../../diagram/parts.ts';
import type { Port } from '../../diagram/ports.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import Menu, { type MenuEntry } from '../../../shared/ui/Menu.vue';
import { steady } from '../../../shared/ui/steady.ts';
import AddLinkDialog from '../AddLinkDialog.vue';
import AddSlot from './AddSlot.vue';
import CanvasTools from './CanvasTools.vue';
import DiagramDrag from './DiagramDrag.vue';
import type { RingPart } from './draft-ring.ts';
import { findKeyGesture, type Gesture } from './gestures.ts';
import { listPartEntries, LIVE_MENUS } from './part-menu.ts';
import PartEditor from './PartEditor.vue';
import PartPopover from './PartPopover.vue';
import type { CanvasDraft } from './use-diagram.ts';
import { useGestures } from './use-gestures.ts';
import { findFieldName, findPartKey, useSelection } from './use-selection.ts';

/** The one canvas of Topology, Configuration and a file: their gestures and menus. gestures.ts decides what each gesture does. */
const props = defineProps<{
  draft: CanvasDraft;
  /** A part that the draft has too has the same key there. */
  nodes: readonly NodeState[];
  links: readonly LinkState[];
  ports: readonly Port[];
  device: DeviceState | null;
  /** Further properties of the diagram. */
  look: { readonly summaryHeight: number; readonly isEditor?: boolean };
  /** The keys of the parts that stand out while none is selected. */
  lit: readonly string[];
  /** Null outside of What if. */
  whatIfHint: string | null;
  /** Why there is no file to edit. */
  whyLocked?: string | undefined;
  /** The place for another link appears only with the pointer or the focus. */
  isCalm?: boolean;
}>();
const emit = defineEmits<{
  edit: [text: string];
  /** The part that the text should show; null when no part is selected any more. */
  pick: [part: RingPart | null];
  /** A click has chosen this part alone; '' for the background. */
  choose: [key: string];
  /** The part fails in What if, or works again. */
  fail: [key: string];
  endWhatIf: [];
  /** A drag of this node may begin. */
  press: [key: string, event: PointerEvent];
  reveal: [line: number];
  /** A key was pressed in the popover. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{
  center(shown: { isFlat: boolean; isSelected: boolean; pick(): void }): unknown;
  state?(shown: { node: NodeState; lines: number }): unknown;
  corner?(shown: { node: NodeState }): unknown;
  joining?(shown: { node: NodeState; lines: number | null }): unknown;
  default?(shown: { cards: ReadonlyMap<string, Place>; size: Size }): unknown;
  tools?(): unknown;
}>();

const ring = computed(() => props.draft.ring);
const live = inject(LIVE_MENUS);
const { context, askedLink, plan, carryOut } = useGestures(props.draft, (text) => emit('edit', text));
const stage = useTemplateRef('stage');
const selection = useSelection(
  stage,
  () => ring.value,
  (part) => emit('pick', part),
);
const { selected, group, opened, listeners, findPart, listOthers, select, selectNodes, open, close, leave } = selection;
const diagram = useTemplateRef('diagram');
const dragging = useTemplateRef('dragging');
const wantsTable = ref(false);

const isWhatIf = computed(() => props.whatIfHint !== null);
const whyNotEdit = computed(() => {
  const line = props.draft.syntaxError?.line;
  return props.whyLocked ?? (line === undefined ? null : `Fix the syntax error in line ${line} first.`);
});
const isEditable = computed(() => whyNotEdit.value === null && !isWhatIf.value);
watch(isEditable, () => (close(), (group.value = [])));
const shownLit = steady(() =>
  isWhatIf.value ? [] : group.value.length > 0 ? group.value : selected.value ? [selected.value] : props.lit,
);
const canAddLink = computed(
  () => ring.value.nodes.length > 0 && nextLink(ring.value.text, props.draft.facts.dialect).ok,
);
const editorWidth = computed(() => {
  const node = ring.value.nodes.find(({ key }) => key === opened.value?.key);
  if (node === undefined) return 360;
  const longest = Math.max(node.label.length, ...node.addresses.map(({ address }) => address.length));
  return longest > 22 ? 360 : 220;
});

function assignNics(): void {
  askedLink.value = null;
  carryOut({ kind: 'new-address', subject: { kind: 'new-link' } });
}

const refuse = (why: string): void => void useToasts().show('bad', 'Nothing was changed', why, 'diagram');

async function perform(gesture: Gesture): Promise<void> {
  if (whyNotEdit.value !== null) return refuse(whyNotEdit.value);
  emit('endWhatIf');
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
  if (gesture.kind === 'set' || gesture.kind === 'add-votes') return emit('pick', findPart(selected.value));
  // After a removal the next node takes over the key, and a second Delete must not remove it too.
  select(effect.part ?? '');
  if (effect.part === undefined || effect.field === undefined) return;
  group.value = [];
  open(effect.part, effect.field);
}

function pick(key: string, event?: MouseEvent): void {
  if (isWhatIf.value || event?.altKey) return void (key !== 'quorum' && emit('fail', key));
  if (isEditable.value && key.startsWith('node') && (event?.shiftKey || event?.ctrlKey || event?.metaKey)) {
    const before = group.value.length > 0 ? group.value : litAtPress;
    return selectNodes(before.includes(key) ? before.filter((other) => other !== key) : [...before, key], key);
  }
  const field = findFieldName(event?.target ?? null);
  if (field !== 'votes') group.value = [];
  emit('choose', key);
  // The focus must stay in the diagram. In the text, a Delete that is meant for the node would remove a character.
  if (!isEditable.value || findPart(key) === null) return;
  select(key);
  if (key === 'quorum' || field === 'votes') open(key, field);
}

/** The press of a click moves the focus, and with it the selection. */
let litAtPress: readonly string[] = [];
const isBackground = ({ target }: Event): boolean =>
  target instanceof Element && target.closest('button, table, [data-part]') === null;

function pressPointer(event: PointerEvent): void {
  litAtPress = selected.value ? [selected.value] : props.look.isEditor ? [] : props.lit;
  if (event.button !== 0 || !isBackground(event) || isWhatIf.value) return;
  group.value = [];
  emit('choose', '');
  if (isEditable.value) dragging.value?.pressBackground(event);
}

function pressNode(key: string, event: PointerEvent): void {
  if (isEditable.value && findPart(key) !== null) dragging.value?.pressNode(event, key, listOthers(key));
  if (listOthers(key).length === 0) emit('press', key, event);
}

function doubleClick(event: MouseEvent): void {
  const { altKey, ctrlKey, metaKey, shiftKey, target } = event;
  if (isWhatIf.value || opened.value !== null || altKey || ctrlKey || metaKey || shiftKey) return;
  if (whyNotEdit.value !== null) return refuse(whyNotEdit.value);
  const key = findPartKey(target);
  if (key !== null) open(key, findFieldName(target) || (key.startsWith('link') ? 'subnet' : 'name'));
  else if (isBackground(event)) void perform({ kind: 'add-node' });
}

function press(event: KeyboardEvent): void {
  const { altKey, ctrlKey, key, metaKey, repeat, shiftKey, target } = event;
  const part = findPartKey(target);
  if (!isEditable.value || altKey) return;
  // The list of nodes has moved the focus already.
  if (/^(Arrow|Home|End|Escape)/.test(key) && !shiftKey) return void (group.value = []);
  if (key.startsWith('Arrow') && selected.value)
    return selectNodes([...group.value, part ?? '', selected.value], selected.value);
  const gesture = ctrlKey || metaKey ? null : findKeyGesture(key, shiftKey, part, ring.value);
  if ((ctrlKey || metaKey) && key.toLowerCase() === 'a') selectNodes('all', part ?? '');
  else if (part !== null && findPart(part) === null) return;
  else if (gesture !== null)
    void (repeat || perform('part' in gesture ? { ...gesture, others: listOthers(gesture.part) } : gesture));
  else if (part !== null && part !== 'quorum' && (key === 'Enter' || key === 'F2') && !ctrlKey && !metaKey)
    open(part, part.startsWith('link') ? 'subnet' : 'name');
  else return;
  event.preventDefault();
}

/** The parts under the context menu; none for the background. */
let aimed: readonly string[] = [];
/** A member gets another key when the file is read, which may happen while its menu is open. */
let aimedId: number | undefined;
function aim({ target }: Event): void {
  const key = findPartKey(target);
  aimed = key === null || key === 'quorum' ? [] : [key, ...listOthers(key)];
  aimedId = aimed.length === 1 ? props.nodes.find((node) => node.key === key)?.nodeId : undefined;
  if (isEditable.value) select(key ?? '');
}

function listEntries(): MenuEntry[] {
  const { draft, links, nodes, whyLocked } = props;
  const line = draft.syntaxError?.line;
  let instead: MenuEntry[] | null = null;
  if (isWhatIf.value) instead = [{ kind: 'item', text: 'End What if', run: () => emit('endWhatIf') }];
  else if (whyLocked !== undefined) instead = [];
  else if (line !== undefined)
    instead = [{ kind: 'item', text: `Fix line ${line} first`, run: () => emit('reveal', line) }];
  const fail = (keys: readonly string[]): void => keys.forEach((key) => emit('fail', key));
  const member = nodes.find(({ nodeId }) => draft.cluster !== null && nodeId !== undefined && nodeId === aimedId);
  return listPartEntries(member === undefined ? aimed : [member.key], {
    draft,
    nodes,
    links,
    live,
    instead,
    plan,
    perform,
    open,
    fail,
  });
}

function addLink(text: string): void {
  askedLink.value = null;
  emit('edit', text);
}

/** Focuses the highlighted part, or else the first node. */
const focus = (): void => selection.focus(props.lit[0] ?? props.nodes[0]?.key ?? '');
defineExpose({ focus, perform });
</script>

<template>
  <div class="stack-0 fills-down" :class="{ calm: isCalm && !isWhatIf && opened === null && !dragging?.isDragging }">
    <Menu opens="right-click" :entries="listEntries">
      <div
        ref="stage"
        class="canvas stack-0 fills-down"
        tabindex="-1"
        data-testid="diagram-canvas"
        v-on="listeners"
        @keydown="press"
        @pointerdown.capture="pressPointer"
        @dblclick="doubleClick"
        @contextmenu.capture="aim"
      >
        <ClusterDiagram
          ref="diagram"
          class="fills-down"
          v-bind="look"
          :nodes="nodes"
          :links="links"
          :ports="ports"
          :device="device"
          :lit="shownLit"
          :has-link-slot="canAddLink || !look.isEditor"
          :wants-table="wantsTable"
          @pick="pick"
          @press="pressNode"
        >
          <template #center="{ isFlat }">
            <slot
              name="center"
              :is-flat="isFlat"
              :is-selected="shownLit.includes('quorum')"
              :pick="() => pick('quorum')"
            />
          </template>
          <template #state="shown"><slot name="state" v-bind="shown" /></template>
          <template #corner="shown"><slot name="corner" v-bind="shown" /></template>
          <template #joining="shown"><slot name="joining" v-bind="shown" /></template>
          <template #default="shown"><slot v-bind="shown" /></template>
          <template #add-node>
            <AddSlot
              v-if="isEditable"
              label="Add node"
              keys="Shift+N"
              data-testid="diagram-add-node"
              @click="perform({ kind: 'add-node' })"
            />
          </template>
          <template #add-link>
            <AddSlot
              v-if="isEditable && canAddLink"
              class="tool"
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
    <CanvasTools
      v-model:wants-table="wantsTable"
      :draft="draft"
      :is-editable="isEditable"
      :what-if-hint="whatIfHint"
      :selected-nodes="group.length || Number(selected?.startsWith('node') === true)"
      :adds-node="look.isEditor === true && diagram?.hasNodeSlot === false"
      :has-table="diagram?.fitsCards === true && nodes.length > 0"
      @perform="perform"
      @press-device="(event) => dragging?.pressQDevice(event)"
    >
      <slot name="tools" />
    </CanvasTools>
    <DiagramDrag ref="dragging" :stage="stage" :context="context" @drop="perform" @frame="selectNodes" />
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
        :cluster="draft.cluster"
        :part="opened.key"
        :others="listOthers(opened.key)"
        :subnet="links.find(({ key }) => key === opened?.key)?.subnet.text ?? ''"
        :plan="plan"
        :perform="perform"
        @close="leave()"
        @edit="(text) => emit('edit', text)"
      />
    </PartPopover>
    <AddLinkDialog
      v-if="askedLink !== null"
      :text="ring.text"
      :link="askedLink"
      :machines="draft.machines"
      :can-assign="context.live?.changesAddresses === true"
      @add="addLink"
      @assign="assignNics"
      @close="askedLink = null"
    />
  </div>
</template>

<style scoped>
.calm:not(:hover, :focus-within) .tool {
  opacity: 0;
}

.canvas {
  outline: none;
  user-select: none;
}

.canvas :deep(.node-box) {
  touch-action: none;
}
</style>

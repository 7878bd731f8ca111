<script setup lang="ts">
import { CircleDashed, Plus, Table2 } from '@lucide/vue';
import { computed, nextTick, onDeactivated, ref, useTemplateRef, watch } from 'vue';
import type { ConfFacts, Diagnostic, Machine as HostFacts } from '../../../agent/core/conf/index.ts';
import { nodeSetting, withSetting } from '../../../agent/core/conf/setting-edits.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import Button from '../../ui/Button.vue';
import { count } from '../../words/time.ts';
import ClusterDiagram from '../../ring/ClusterDiagram.vue';
import { measureTotal } from '../../ring/card-styles.ts';
import DiagramHeader from './DiagramHeader.vue';
import type { DraftRing, RingPart } from './draft-ring.ts';
import LinkList from '../../ring/LinkList.vue';
import type { LinkFaults } from './live-links.ts';
import NetworkSplit from './NetworkSplit.vue';
import PartEditor from './PartEditor.vue';
import PartPopover from './PartPopover.vue';
import { useDiagram } from './use-diagram.ts';
import VoteTotal from './VoteTotal.vue';

/** The diagram of a draft. A click on a part opens its settings, or lets it fail in What if. */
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
  /** Null when the popover was closed. */
  pick: [part: RingPart | null];
  addLink: [];
  reveal: [line: number];
  /** A key was pressed in the popover. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{
  status(): unknown;
  tools(state: { disabled: boolean }): unknown;
  /** This slot is positioned relative to the whole diagram, so its content can cover the diagram with a drop zone. */
  hosts(): unknown;
  link(shown: { link: number; close(): void }): unknown;
}>();

const { scenario, down, toggleFailure, nodes, links, segments, votes, deviceFault } = useDiagram(props);

const root = useTemplateRef('root');
const diagram = useTemplateRef('diagram');
const wantsTable = ref(false);

/** The key of the part whose popover is open. */
const opened = ref<string | null>(null);
const hovered = ref<string | null>(null);
const shownLit = computed(() => (scenario.value !== null ? [] : opened.value === null ? props.lit : [opened.value]));
const litLink = computed(() => hovered.value ?? shownLit.value.find((key) => key.startsWith('link')) ?? null);
const parts = computed((): RingPart[] => {
  const { ring } = props;
  return [...ring.nodes, ...ring.links, ring.quorum, ...(ring.witness === null ? [] : [ring.witness])];
});
/** The longest address that fits into a field of the popover at its usual width. */
const MAX_SHORT_ADDRESS = 26;
const hasLongAddresses = computed(() =>
  props.ring.nodes.some(({ addresses }) => addresses.some(({ address }) => address.length > MAX_SHORT_ADDRESS)),
);
const hint = computed(() => {
  if (scenario.value === 'split') return 'Click a node to move it to the other side.';
  const { cutOff } = votes.value;
  return cutOff.length > 0
    ? `The largest partition cannot reach ${count(cutOff.length, 'other node')}.`
    : 'Click nodes or links to simulate their failure.';
});

const findElement = (key: string): HTMLElement | null =>
  root.value?.querySelector<HTMLElement>(`[data-part="${key}"]`) ?? null;
const findButton = (key: string): HTMLElement | null => findElement(key)?.querySelector('button') ?? findElement(key);

function pick(key: string): void {
  const part = parts.value.find((candidate) => candidate.key === key);
  if (props.syntaxError !== null) return emit('reveal', props.syntaxError.line);
  if (part === undefined || part.mark === 'removed') return;
  if (scenario.value === null) {
    opened.value = key;
    emit('pick', part);
  } else if (key !== 'quorum') toggleFailure(key);
}

function close(): void {
  if (opened.value === null) return;
  opened.value = null;
  emit('pick', null);
}
onDeactivated(close);
const openPart = computed(() => parts.value.find(({ key, mark }) => key === opened.value && mark !== 'removed'));
watch(
  () => opened.value !== null && (openPart.value === undefined || props.syntaxError !== null),
  (isGone) => isGone && leave(),
);

/** Closes the popover, and returns the focus to the diagram. */
function leave(): void {
  const key = opened.value ?? '';
  close();
  void nextTick(() => (findButton(key) ?? findButton('quorum'))?.focus());
}

function setVotes(key: string, wanted: number): void {
  const node = props.ring.nodes.find((candidate) => candidate.key === key);
  if (node === undefined || node.index === null || props.syntaxError !== null || scenario.value !== null) return;
  emit('pick', node);
  emit('edit', withSetting(props.ring.text, nodeSetting(node.index, 'quorum_votes'), String(wanted)));
}

/** Focuses the highlighted part, or else the first node. */
const focus = (): void => (findButton(props.lit[0] ?? '') ?? findButton(props.ring.nodes[0]?.key ?? 'quorum'))?.focus();
const failure = computed(() => (scenario.value === 'failures' ? { down: down.value, votes: votes.value } : null));
defineExpose({ focus, failure });

// test/bench/editor.ts measures the time from a key to this mark. The browser would keep every mark forever.
watch(
  () => props.ring,
  () => performance.clearMarks(performance.mark('corosync.conf: ring').name),
  { flush: 'post' },
);
</script>

<template>
  <section
    ref="root"
    class="picture stack-0"
    aria-label="Cluster diagram"
    data-testid="draft-ring"
    @keydown.esc="scenario = null"
  >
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
    <ClusterDiagram
      v-else
      ref="diagram"
      class="fills-down"
      :class="{ old: syntaxError !== null }"
      :nodes="nodes"
      :links="links"
      :segments="segments"
      :total="measureTotal(nodes.length, ring.witness !== null)"
      :lit="shownLit"
      :lit-link="litLink"
      :wants-table="wantsTable"
      @pick="pick"
      @votes="setVotes"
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
    </ClusterDiagram>

    <LinkList
      v-if="scenario !== 'split'"
      :class="{ old: syntaxError !== null }"
      :links="links"
      :lit="shownLit"
      :width="diagram?.width ?? 0"
      test-id="draft-link"
      @pick="pick"
      @hover="(key) => (hovered = key)"
    />
    <slot v-if="scenario === null" name="hosts" />
    <footer class="tools row-1">
      <p v-if="scenario !== null" class="hint truncate muted small-text" role="status">{{ hint }}</p>
      <div v-show="scenario === null" class="row-1">
        <Button
          size="s"
          variant="ghost"
          :icon="Plus"
          :disabled="syntaxError !== null || nodes.length === 0"
          data-testid="draft-add-link"
          @click="emit('addLink')"
        >
          Add link
        </Button>
        <slot name="tools" :disabled="syntaxError !== null || scenario !== null" />
      </div>
      <Button
        v-if="diagram?.fitsRing && nodes.length > 0"
        class="view"
        size="s"
        variant="ghost"
        :icon="wantsTable ? CircleDashed : Table2"
        :title="wantsTable ? 'Show the ring' : 'Show every address in a table'"
        data-testid="draft-view"
        @click="wantsTable = !wantsTable"
      >
        {{ wantsTable ? 'Ring' : 'Table' }}
      </Button>
    </footer>
    <PartPopover
      v-if="openPart !== undefined && root !== null"
      :key="openPart.key"
      :anchor="findElement(openPart.key) ?? root"
      :diagram="root"
      :is-wide="hasLongAddresses"
      @escape="leave()"
      @outside="close()"
      @key="(event) => emit('key', event)"
    >
      <PartEditor
        :ring="ring"
        :part="openPart.key"
        :cluster="cluster"
        :machines="machines"
        :facts="facts"
        @close="leave()"
        @edit="(text) => emit('edit', text)"
      >
        <template #link="{ link }"><slot name="link" :link="link" :close="close" /></template>
      </PartEditor>
    </PartPopover>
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

.tools {
  flex: none;
  flex-wrap: wrap;
  min-height: 32px;
  padding: 0 var(--gap-3) var(--gap-1) 9px;
}

.hint {
  flex: 1;
  padding-left: 11px;
}

.view {
  margin-left: auto;
}
</style>

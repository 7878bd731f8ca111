<script setup lang="ts">
import { FlaskConical, TriangleAlert } from '@lucide/vue';
import { PopoverAnchor, PopoverContent, PopoverPortal, PopoverRoot } from 'reka-ui';
import {
  computed,
  nextTick,
  onBeforeUnmount,
  onDeactivated,
  onMounted,
  ref,
  shallowRef,
  useTemplateRef,
  watch,
} from 'vue';
import type { ConfFacts, Diagnostic } from '../../../agent/conf/index.ts';
import { nodeSetting, withSetting } from '../../../agent/conf/setting-edits.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Machine } from '../../addresses/address-offers.ts';
import { layOut, voteBars, type Size } from '../../ring/geometry.ts';
import RingLines from '../../ring/RingLines.vue';
import VoteSummary from '../../ring/VoteSummary.vue';
import WitnessMark from '../../ring/WitnessMark.vue';
import Button from '../../ui/Button.vue';
import { steady } from '../../ui/steady.ts';
import { count } from '../../words/time.ts';
import ChangeTag from './ChangeTag.vue';
import type { DraftNode, DraftRing, RingPart } from './draft-ring.ts';
import LinkChips from './LinkChips.vue';
import type { LinkFaults } from './live-links.ts';
import NodePlaces from './NodePlaces.vue';
import PartEditor from './PartEditor.vue';
import { votesWithout } from './what-if.ts';

/** The ring that a draft would make. A click on a part opens its fields, or lets it fail in thought. */
const { ring, facts, syntaxError, lit } = defineProps<{
  ring: DraftRing;
  facts: ConfFacts;
  /** Null for a file that belongs to no cluster. */
  cluster: ClusterView | null;
  problems: readonly Diagnostic[];
  /** While there is one, `ring` is that of the last text that parsed. */
  syntaxError: Diagnostic | null;
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  /** The keys of the parts in which the text's cursor stands. */
  lit: readonly string[];
  faults: LinkFaults;
}>();
const emit = defineEmits<{
  edit: [text: string];
  /** Null when its fields were closed. */
  pick: [part: RingPart | null];
  addLink: [];
  reveal: [line: number];
  /** A key was pressed in the fields, which are outside of this component in the DOM. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{
  status(): unknown;
  tools(state: { disabled: boolean }): unknown;
  /** Lies over the stage, which is its positioned parent. */
  overlay(): unknown;
  link(shown: { link: number; close(): void }): unknown;
}>();

/** Half the size of the votes in the centre. */
const MIDDLE: Size = { width: 56, height: 36 };
/** The header and the legend are margin enough, so the ring may take this much of its own. */
const BLEED = 8;

const root = useTemplateRef('root');
const stage = useTemplateRef('stage');
const size = shallowRef<Size>({ width: 0, height: 0 });
const observer = new ResizeObserver(([entry]) => {
  // A hidden pane has no size, and keeps its layout.
  if (entry !== undefined && entry.contentRect.width > 0)
    size.value = { width: entry.contentRect.width, height: entry.contentRect.height };
});
onMounted(() => stage.value !== null && observer.observe(stage.value));
onBeforeUnmount(() => observer.disconnect());

/** The keys of the parts that fail in thought; null while nobody asks. */
const failed = ref<readonly string[] | null>(null);
/** The key of the part whose fields are open. */
const opened = ref<string | null>(null);
const shownLit = computed(() => (failed.value !== null ? [] : opened.value === null ? lit : [opened.value]));
const parts = computed((): RingPart[] => [
  ...ring.nodes,
  ...ring.links,
  ring.quorum,
  ...(ring.witness === null ? [] : [ring.witness]),
]);
const isFailed = ({ key }: RingPart): boolean => failed.value?.includes(key) === true;

// The lines of a large ring take long to draw, so their inputs stay the same objects while one types.
const places = steady(() => ring.nodes.map((_, place) => place));
const layout = computed(() => {
  const { width, height } = size.value;
  return layOut(places.value.length, { x: 0, y: -BLEED, width, height: height + 2 * BLEED }, ['compact'], MIDDLE);
});
const living = steady(() =>
  ring.nodes.flatMap((node, place) => (node.mark === 'removed' || isFailed(node) ? [] : place)),
);
const live = computed(() => new Set(living.value));
const links = steady(() => ring.links.map(({ link }) => link));
const markedLinks = steady(() =>
  ring.links.flatMap(({ link, mark }) => (mark === null ? [] : [[link, mark] as const])),
);
const marks = computed(() => new Map(markedLinks.value));
const pickLink = (link: number): void => pick(`link ${link}`);
const inRing = steady(
  () => facts.ring?.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])) ?? [],
);

const votes = computed(() => votesWithout(ring, facts, failed.value ?? []));
const centre = computed(() => {
  const { expectedVotes, isCounted, quorate, quorum, totalVotes } = votes.value;
  const isAsked = (failed.value?.length ?? 0) > 0;
  return {
    tone: quorate ? ('good' as const) : ('bad' as const),
    state: !isCounted ? null : !quorate ? 'No quorum' : isAsked ? 'Stays quorate' : null,
    votes: totalVotes === expectedVotes ? count(totalVotes, 'vote') : `${totalVotes} of ${expectedVotes}`,
    needed: isCounted ? `${quorum} needed` : 'not counted',
  };
});
const whatIfWords = computed(() => {
  const { cutOff } = votes.value;
  return cutOff > 0
    ? `The largest part does not hear ${count(cutOff, 'other node')}.`
    : 'Click the nodes or the link that fail. Nothing is changed.';
});

const elementOf = (key: string): HTMLElement | null =>
  root.value?.querySelector<HTMLElement>(`[data-part="${key}"]`) ?? null;
const buttonOf = (key: string): HTMLElement | null => elementOf(key)?.querySelector('button') ?? elementOf(key);
const anchor = shallowRef<HTMLElement | null>(null);
/** The fields open upwards where there is room, so that the consequences below the ring stay in sight. */
const side = ref<'top' | 'bottom'>('bottom');

function pick(key: string): void {
  const part = parts.value.find((one) => one.key === key);
  if (syntaxError !== null) return emit('reveal', syntaxError.line);
  if (part === undefined || part.mark === 'removed') return;
  if (failed.value !== null) {
    // The ring draws one failed link at a time.
    const others = failed.value.filter((one) => one !== key && !(one.startsWith('link') && key.startsWith('link')));
    if (part !== ring.quorum) failed.value = isFailed(part) ? others : [...others, key];
    return;
  }
  anchor.value = elementOf(key);
  const top = (anchor.value?.getBoundingClientRect().top ?? 0) - (stage.value?.getBoundingClientRect().top ?? 0);
  side.value = top > size.value.height / 4 ? 'top' : 'bottom';
  opened.value = key;
  emit('pick', part);
}

function close(): void {
  if (opened.value === null) return;
  opened.value = null;
  emit('pick', null);
}
onDeactivated(close);
const openPart = computed(() => parts.value.find(({ key, mark }) => key === opened.value && mark !== 'removed'));
watch(
  () => opened.value !== null && (openPart.value === undefined || syntaxError !== null),
  (isGone) => isGone && leave(),
);

/** Closes the fields, and gives the focus back to the ring. */
function leave(): void {
  const key = opened.value ?? '';
  close();
  void nextTick(() => (buttonOf(key) ?? buttonOf('quorum'))?.focus());
}

function focusFirst(event: Event): void {
  const first = event.target instanceof HTMLElement ? event.target.querySelector<HTMLElement>('[data-first]') : null;
  if (first === null) return;
  event.preventDefault();
  first.focus({ preventScroll: true });
  if (first instanceof HTMLInputElement) first.select();
}

function setVotes(node: DraftNode, wanted: number): void {
  if (node.index === null || syntaxError !== null || failed.value !== null) return;
  emit('pick', node);
  emit('edit', withSetting(ring.text, nodeSetting(node.index, 'quorum_votes'), String(wanted)));
}

/** Puts the focus on the part that is lit, or else on the first node. */
const focus = (): void => (buttonOf(lit[0] ?? '') ?? buttonOf(ring.nodes[0]?.key ?? 'quorum'))?.focus();
defineExpose({ focus });

// test/bench/editor.ts measures the time from a key to this mark. The browser would keep every mark for ever.
watch(
  () => ring,
  () => performance.clearMarks(performance.mark('corosync.conf: ring').name),
  { flush: 'post' },
);
</script>

<template>
  <section
    ref="root"
    class="picture stack-0"
    aria-label="The ring of this file"
    data-testid="draft-ring"
    @keydown.esc="failed = null"
  >
    <header class="head row-2">
      <button
        v-if="syntaxError !== null"
        type="button"
        class="stale row-2 fills"
        data-testid="ring-stale"
        @click="emit('reveal', syntaxError.line)"
      >
        <TriangleAlert class="icon-14" aria-hidden="true" />
        <span class="truncate"
          >Line {{ syntaxError.line }} does not parse.{{
            ring.nodes.length > 0 ? ' The ring keeps its last state.' : ''
          }}</span
        >
      </button>
      <p v-else-if="failed !== null" class="fills truncate muted small-text" role="status">{{ whatIfWords }}</p>
      <div v-else class="fills"><slot name="status" /></div>
      <slot name="tools" :disabled="syntaxError !== null || failed !== null" />
      <Button
        v-if="syntaxError === null && ring.nodes.length > 0"
        size="s"
        :variant="failed === null ? 'ghost' : 'secondary'"
        :icon="FlaskConical"
        :aria-pressed="failed !== null"
        data-testid="draft-what-if"
        @click="failed = failed === null ? [] : null"
      >
        {{ failed === null ? 'What if…' : 'Done' }}
      </Button>
    </header>
    <div ref="stage" class="stage fills-down" :class="{ old: syntaxError !== null }">
      <template v-if="size.width > 0">
        <RingLines
          :layout="layout"
          :node-ids="places"
          :live="live"
          :links="links"
          :broken="faults.pairs"
          :size="size"
          :tone="votes.quorate ? 'well' : 'warn'"
          :turning="false"
          still
          :failing="ring.links.find(isFailed)?.link ?? null"
          :lit="ring.links.find(({ key }) => shownLit.includes(key))?.link ?? null"
          :marks="marks"
          @pick="pickLink"
        />
        <button
          v-if="ring.nodes.length > 0 || syntaxError === null"
          type="button"
          class="centre"
          :style="{ transform: `translate(${layout.text.x}px, ${layout.text.y}px) translate(-50%, -50%)` }"
          :aria-pressed="shownLit.includes('quorum')"
          :title="failed === null ? 'Change the rule of quorum' : undefined"
          data-part="quorum"
          data-testid="draft-quorum"
          @click="pick('quorum')"
        >
          <VoteSummary
            v-if="ring.nodes.length + votes.totalVotes > 0"
            :words="centre"
            :bars="voteBars(votes)"
            :quorate="votes.quorate"
            aria-live="polite"
          />
          <span v-if="ring.nodes.length === 0" class="muted small-text">The file lists no nodes.</span>
          <ChangeTag v-if="ring.quorum.mark !== null" class="tag" :mark="ring.quorum.mark" />
        </button>
        <WitnessMark
          v-if="ring.witness !== null"
          :words="{
            name: ring.witness.host,
            tone: ring.witness.mark === 'removed' || isFailed(ring.witness) ? 'quiet' : 'good',
            label: ring.witness.mark === 'removed' ? 'witness' : 'witness, failed',
            sentence: 'The witness of this file',
          }"
          :votes="ring.witness.votes"
          :layout="layout"
          :size="size"
        >
          <button
            type="button"
            class="witness"
            :aria-label="`Witness ${ring.witness.host}`"
            :aria-pressed="shownLit.includes('witness')"
            data-part="witness"
            @click="pick('witness')"
          ></button>
          <ChangeTag v-if="ring.witness.mark !== null" class="tag" :mark="ring.witness.mark" />
        </WitnessMark>
        <NodePlaces
          :nodes="ring.nodes"
          :layout="layout"
          :problems="syntaxError === null ? problems : []"
          :lit="shownLit"
          :failed="failed ?? []"
          :in-ring="inRing"
          @pick="pick"
          @votes="setVotes"
        />
      </template>
      <slot name="overlay" />
    </div>
    <LinkChips
      :class="{ old: syntaxError !== null }"
      :links="ring.links"
      :faults="faults.links"
      :lit="shownLit"
      :failed="failed ?? []"
      :can-add="syntaxError === null && failed === null && ring.nodes.length > 0"
      @pick="pick"
      @add="emit('addLink')"
    />
    <PopoverRoot v-if="openPart !== undefined && anchor !== null" :key="openPart.key" open>
      <PopoverAnchor :reference="anchor" />
      <PopoverPortal>
        <PopoverContent
          class="ringmaster-part-editor"
          :side="side"
          :side-offset="12"
          :side-flip="false"
          prioritize-position
          :collision-padding="8"
          aria-label="Edit the ring"
          :aria-labelledby="undefined"
          data-testid="part-editor"
          v-bind="{ onKeydown: (event: KeyboardEvent) => emit('key', event) }"
          @open-auto-focus="focusFirst"
          @close-auto-focus.prevent
          @escape-key-down="leave()"
          @interact-outside="close()"
        >
          <PartEditor
            :ring="ring"
            :part="openPart.key"
            :cluster="cluster"
            :machines="machines"
            :dialect="facts.dialect"
            @edit="(text) => emit('edit', text)"
          >
            <template #link="{ link }"><slot name="link" :link="link" :close="close" /></template>
          </PartEditor>
        </PopoverContent>
      </PopoverPortal>
    </PopoverRoot>
  </section>
</template>

<style scoped>
.picture {
  min-width: 0;
  min-height: 0;
}

.head {
  flex: none;
  height: 36px;
  padding: 0 var(--gap-3) 0 var(--gap-5);
}

.stale {
  padding: 0;
  border: 0;
  background: none;
  color: var(--warn);
  font: var(--type-s);
  cursor: pointer;
}

.stage {
  position: relative;
  overflow: hidden;
}

.old {
  filter: grayscale(1);
}

.centre {
  position: absolute;
  top: 0;
  left: 0;
  padding: 2px 10px 6px;
  border: 1px solid transparent;
  border-radius: var(--radius-3);
  background: none;
  white-space: nowrap;
  cursor: pointer;
}

.centre:hover {
  background: var(--surface-hover);
}

.witness {
  position: absolute;
  inset: -1px;
  border: 1px solid transparent;
  border-radius: inherit;
  background: none;
  cursor: pointer;
}

.centre[aria-pressed='true'],
.witness[aria-pressed='true'] {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.tag {
  position: absolute;
  top: -9px;
  left: 50%;
  translate: -50%;
}
</style>

<!-- The portal renders this outside the component, where scoped styles do not apply. -->
<style>
.ringmaster-part-editor {
  z-index: 30;
  width: min(360px, 100vw - 16px);
  max-height: calc(100vh - 16px);
  padding: var(--gap-3) var(--gap-4) var(--gap-4);
  overflow-y: auto;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
}
</style>

<script setup lang="ts">
import { computed, nextTick, ref, shallowRef, useTemplateRef, watch } from 'vue';
import type { ProposedChange } from '../../../agent/core/conf/change-report/change-report.ts';
import { applyEdits, setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { Diagnostic, Machine, Review, ReviewFacts } from '../../../agent/core/conf/index.ts';
import { PROFILE_IDS, PROFILES, type ProfileId } from '../../../agent/core/conf/profiles.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import ChangeList from '../apply/ChangeList.vue';
import ConsequenceList from '../apply/ConsequenceList.vue';
import ExportPlanMenu from '../apply/ExportPlanMenu.vue';
import FailureTimeline from '../apply/FailureTimeline.vue';
import EditorPane from '../../shared/editor/EditorPane.vue';
import ProblemList from '../../shared/editor/ProblemList.vue';
import { route } from '../../shared/routing/route.ts';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { steady } from '../../shared/ui/steady.ts';
import Tabs from '../../shared/ui/Tabs.vue';
import { offersQDevice } from '../../shared/words/qdevice-words.ts';
import { isOnTrial } from '../../shared/words/trial-words.ts';
import AdviceList from './AdviceList.vue';
import { useDraftAnalysis } from './draft-analysis.ts';
import EditorPanes from './EditorPanes.vue';
import FormPane from './form/FormPane.vue';
import { partsAt, type RingPart } from './canvas/draft-ring.ts';
import DraftEffects from './canvas/DraftEffects.vue';
import DraftCanvas from './canvas/DraftCanvas.vue';
import { versionNotes, type VersionStep } from './version-note.ts';

/** A corosync.conf as text or form, next to its diagram, above its problems and consequences. All of them edit the same text. */
const {
  origin,
  originName = null,
  facts,
  review,
  undoKey = '',
  listEarlier = undefined,
  cluster = null,
  machines = [],
  version = null,
} = defineProps<{
  /** The file that the text was made from. */
  origin: string;
  /** Set when that is another file or a cluster. */
  originName?: string | null;
  facts: ReviewFacts;
  review: Review;
  /** These three go to EditorPane. */
  fileKey: string;
  undoKey?: string;
  listEarlier?: (() => readonly string[]) | undefined;
  /** Null for a file that belongs to no cluster. */
  cluster?: ClusterView | null;
  machines?: readonly Machine[];
  /** Null while the text keeps its config_version. */
  version?: VersionStep | null;
}>();
const text = defineModel<string>({ required: true });
const profile = defineModel<ProfileId | ''>('profile', { required: true });
/** `undo`: Ctrl+Z was pressed, and the editor has no earlier text. */
const emit = defineEmits<{ undo: [] }>();
defineSlots<{
  compare(): unknown;
  procedures(): unknown;
  status(): unknown;
}>();

/** The text, the form or the diagram alone, as this user left it. */
const EDITS_AS = 'ringmaster.edits-corosync-conf-as';
const editsAs = () => (['form', 'diagram'] as const).find((view) => view === localStorage.getItem(EDITS_AS)) ?? 'edit';
const tab = ref<'edit' | 'form' | 'diagram' | 'review'>(editsAs());
watch(tab, (shown) => {
  if (shown !== 'review' && route.value.screen === 'configuration') localStorage.setItem(EDITS_AS, shown);
});
// Without a cluster, Topology shows the open file.
watch(
  () => cluster === null && route.value.screen === 'topology',
  (isTopology) => (tab.value = isTopology ? 'diagram' : editsAs()),
  { immediate: true },
);

const editor = useTemplateRef('editor');
const form = useTemplateRef('form');
const picture = useTemplateRef('picture');
// Scroll to the What if effects when they appear. Otherwise the browser's scroll anchoring leaves them above the visible rows.
watch(useTemplateRef('effects'), (effects) => effects?.parentElement?.scrollTo({ top: 0 }), { flush: 'post' });

const problems = computed(() => review.problems);
const { canvas, undrawable, ring, consequences, timeline, advice, hasWeaknesses, differences } = useDraftAnalysis({
  text: () => text.value,
  origin: () => origin,
  facts: () => facts,
  review: () => review,
  cluster: () => cluster,
  hostFacts: () => machines,
});
const isChanged = computed(() => text.value !== origin);
const isTimelineLeading = computed(
  () =>
    consequences.value.some(({ topic, trend }) => topic === 'outage' && trend !== 'same') &&
    shownConsequences.value.every(({ trend }) => trend !== 'worse'),
);
/** An unchanged file restarts nothing, and the timeline shows the stall. */
const shownConsequences = computed(() =>
  consequences.value.filter(({ topic }) =>
    topic === 'restart' ? isChanged.value : topic !== 'outage' || timeline.value === null,
  ),
);
const PLATFORMS = [
  { value: '' as const, text: 'None' },
  ...PROFILE_IDS.map((value) => ({ value, text: PROFILES[value].name })),
];
/** The platforms prescribe their values for Pacemaker. */
const offersPlatforms = computed(() => profile.value !== '' || (!facts.hasTree && facts.proxmox !== true));
/** The list of changes says how each one is applied, which is untrue of a draft that cannot be. */
const canApply = computed(
  () => cluster?.writability !== 'read-only' && problems.value.every(({ severity }) => severity !== 'error'),
);
/** The trial bar reports the fault. "No problems found" below it would contradict that. */
const isBreaking = computed(
  () => cluster !== null && isOnTrial(cluster) && absent.value + canvas.faults.links.length > 0,
);
const absent = computed(
  () => cluster?.members.filter(({ offMark, state }) => state !== 'member' && !offMark?.isOff).length ?? 0,
);
const notes = computed(() => (version === null || undrawable.value !== null ? [] : versionNotes(text.value, version)));
const tabs = computed(() => [
  { value: 'edit' as const, text: 'Text', testId: 'edit-tab' },
  { value: 'form' as const, text: 'Form', testId: 'form-tab' },
  { value: 'diagram' as const, text: 'Diagram', testId: 'diagram-tab' },
  {
    value: 'review' as const,
    text: 'Compare',
    testId: 'review-tab',
    ...(differences.value === null ? {} : { note: String(differences.value.length || 1) }),
  },
]);

const describeChange = (): ProposedChange => ({
  before: origin,
  after: version === null ? text.value : setConfigVersion(text.value, version.to),
  names: [originName ?? (cluster === null ? 'the baseline' : 'the current file'), 'the draft'],
  facts: { ...facts, machines },
});

const cursorLine = ref(0);
const lit = steady(() =>
  tab.value === 'edit' && undrawable.value === null ? partsAt(ring.value, cursorLine.value) : [],
);
/** The key of the part that is selected in the diagram. */
const picked = shallowRef<string | null>(null);
/** A link has lines in every node. The selection shows only its first block. */
const litBlocks = steady(() => ring.value.links.find(({ key }) => key === picked.value)?.blocks ?? []);

function pick(part: RingPart | null): void {
  picked.value = part?.key ?? null;
  const [block] = part?.blocks ?? [];
  if (block !== undefined) editor.value?.select(block.from, block.to);
  const index = ring.value.nodes.find((node) => node === part)?.index ?? null;
  if (tab.value === 'form' && index !== null) void form.value?.show(`node#${index}`, false);
}

const remedies = computed(() => ({
  'add-link': () => void picture.value?.canvas?.perform({ kind: 'add-link' }),
  'add-node': () => void picture.value?.canvas?.perform({ kind: 'add-node' }),
  ...(offersQDevice(cluster) && { 'add-qdevice': () => void picture.value?.canvas?.perform({ kind: 'add-qdevice' }) }),
}));

function fix({ fix: found }: Pick<Diagnostic, 'fix'>): void {
  if (found !== null) text.value = applyEdits(text.value, found.edits);
}

function reveal(problem: Diagnostic): void {
  if (tab.value === 'form') form.value?.showProblem(problem);
  else void revealLine(problem.line, problem.column);
}

async function revealLine(line: number, column = 1): Promise<void> {
  tab.value = 'edit';
  // A hidden editor takes no focus.
  await nextTick();
  editor.value?.reveal(line, column);
}

/** Shows `text`, `form`, `diagram`, `compare`, a line by its number, or a setting such as `totem.token`. */
async function show(place: string): Promise<void> {
  if (/^\d+$/.test(place)) return revealLine(Number(place));
  tab.value = place === 'text' ? 'edit' : place === 'compare' ? 'review' : place === 'diagram' ? place : 'form';
  await nextTick();
  if (tab.value === 'form' && place !== 'form') await form.value?.show(place);
}

function leaveComparison(): void {
  if (tab.value === 'review') tab.value = editsAs();
}
const focus = (): void => (tab.value === 'diagram' ? picture.value?.canvas?.focus() : editor.value?.focus());
defineExpose({ focus, show, leaveComparison });

/** F6 switches between the text and the diagram. Undo in the diagram and the form reverts edits of the text, not of one field. */
function press(event: KeyboardEvent): void {
  const { altKey, ctrlKey, metaKey, shiftKey, target } = event;
  const key = event.key.toLowerCase();
  const isIn = (selector: string): boolean => target instanceof Element && target.closest(selector) !== null;
  if (key === 'f6' && tab.value === 'edit') {
    if (isIn('.monaco-editor')) picture.value?.canvas?.focus();
    else editor.value?.focus();
  } else if ((ctrlKey || metaKey) && !altKey && /^[yz]$/.test(key) && !isIn('.monaco-editor, [type=search]')) {
    if (key === 'y' || shiftKey) editor.value?.redo();
    else editor.value?.undo();
  } else return;
  event.preventDefault();
}

/** Listens in the capture phase, because Monaco stops the propagation of the keys that it handles. */
function passUndoOn({ altKey, ctrlKey, key, metaKey, shiftKey, target }: KeyboardEvent): void {
  if (target instanceof HTMLInputElement && target.type === 'search') return;
  const isUndo = (ctrlKey || metaKey) && !altKey && !shiftKey && key.toLowerCase() === 'z';
  if (isUndo && editor.value?.undoable.undo === false) emit('undo');
}
</script>

<template>
  <EditorPanes
    :view="tab"
    :has-problems-pane="problems.length > 0 || !isBreaking"
    @keydown.capture="passUndoOn"
    @keydown="press"
  >
    <template #source>
      <Tabs v-model="tab" :tabs="tabs" :keep="['edit']" label="View" class="views">
        <template #edit>
          <EditorPane
            ref="editor"
            v-model="text"
            :problems="problems"
            :machines="machines"
            :builds="facts.builds"
            :file-key="fileKey"
            :undo-key="undoKey"
            :list-earlier="listEarlier"
            :origin="origin"
            :notes="notes"
            :lit-blocks="litBlocks"
            :address-of="cluster === null ? null : undefined"
            @cursor="(line) => (cursorLine = line)"
          />
        </template>
        <template #form>
          <FormPane
            ref="form"
            v-model="text"
            :problems="problems"
            :facts="facts"
            :machines="canvas.machines"
            :undoable="editor?.undoable ?? { undo: false, redo: false }"
            @fix="fix"
            @reveal="(line) => revealLine(line)"
            @add-link="remedies['add-link']"
            @undo="editor?.undo()"
            @redo="editor?.redo()"
          />
        </template>
        <template v-if="isChanged && tab !== 'diagram'" #tools><ExportPlanMenu :describe="describeChange" /></template>
        <template #review><slot name="compare" /></template>
      </Tabs>
    </template>
    <template #problems>
      <div class="heading row-2 spread wraps">
        <h2>Problems<span v-if="originName !== null" class="faint"> compared with {{ originName }}</span></h2>
        <label v-if="offersPlatforms" class="row-2 muted small-text">
          Platform
          <SelectInput v-model="profile" :options="PLATFORMS" class="platform" data-testid="conf-platform" />
        </label>
      </div>
      <slot name="procedures" />
      <ProblemList
        :problems="problems"
        :brief="tab === 'form'"
        :has-weaknesses="hasWeaknesses"
        @reveal="reveal"
        @fix="fix"
      />
      <template v-if="differences !== null && canApply">
        <h2 class="later">Changes</h2>
        <ChangeList :differences="differences" />
      </template>
      <AdviceList
        v-if="advice.length > 0"
        :advice="advice"
        :actions="remedies"
        @reveal="(line) => revealLine(line)"
        @fix="fix"
      />
    </template>
    <template #diagram>
      <DraftCanvas
        ref="picture"
        :draft="canvas"
        :file-key="fileKey"
        :lit="lit"
        @edit="(made) => (text = made)"
        @pick="pick"
        @reveal="(line) => revealLine(line)"
        @key="press"
      >
        <template #status><slot name="status" /></template>
      </DraftCanvas>
    </template>
    <template #consequences>
      <div
        v-if="picture?.failure && cluster?.capabilities.runsWorkloads"
        ref="effects"
        class="column wide leading stack-1"
        data-testid="draft-effects"
      >
        <h2>What stops or moves</h2>
        <DraftEffects v-bind="picture.failure" :cluster="cluster" :ring="ring" />
      </div>
      <div class="column stack-1">
        <h2>
          Consequences
          <span v-if="undrawable !== null && consequences.length > 0" class="faint"
            >based on the last valid version of the file</span
          >
        </h2>
        <ConsequenceList :rows="shownConsequences" @reveal="(line) => revealLine(line)" />
      </div>
      <div v-if="timeline !== null" class="column wide stack-1" :class="{ leading: isTimelineLeading }">
        <h2>After a node failure</h2>
        <FailureTimeline :timeline="timeline" />
      </div>
    </template>
  </EditorPanes>
</template>

<style scoped>
.views :deep(> [role='tablist']) {
  gap: var(--gap-4);
  padding: 0 var(--gap-6);
}

h2 {
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

h2 span {
  font-weight: 400;
}

.heading :deep(.platform) {
  height: 24px;
  border-color: var(--line-strong);
  font: var(--type-s);
}

.heading :deep(.select > svg) {
  top: 5px;
}

.column {
  flex: 1 1 220px;
  min-width: 0;
}

.wide {
  flex: 1.4 1 300px;
}

/* Only one column is in sight, so the one that the edit changes comes first. */
@container consequences (width < 544px) {
  .leading {
    order: -1;
  }
}

.later {
  margin-top: var(--gap-2);
}
</style>

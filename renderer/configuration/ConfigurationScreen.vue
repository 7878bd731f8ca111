<script setup lang="ts">
import { FileCog, FileX, History, RefreshCw, RotateCcw, Send } from '@lucide/vue';
import { computed, nextTick, onBeforeUnmount, ref, shallowRef, useTemplateRef, watch } from 'vue';
import { BUNDLED } from '../../agent/conf/engines.ts';
import { applyEdits, isOldDialect, outline, type Diagnostic } from '../../agent/conf/index.ts';
import type { OpenedConf } from '../../electron/host/api.ts';
import ApplyDialog from '../apply/ApplyDialog.vue';
import EmergencyDialog from '../apply/EmergencyDialog.vue';
import ConfHistoryDialog from '../apply/ConfHistoryDialog.vue';
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import { goTo, route } from '../routing/route.ts';
import { useFleet, onTreeChanged } from '../stores/fleet.ts';
import NextStep from '../ui/NextStep.vue';
import Badge from '../ui/Badge.vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import Loading from '../ui/Loading.vue';
import ScreenFrame from '../ui/ScreenFrame.vue';
import Tabs from '../ui/Tabs.vue';
import { count } from '../words/time.ts';
import ChangeList from '../apply/ChangeList.vue';
import ComparePane from './ComparePane.vue';
import EarlierDraft from '../drafts/EarlierDraft.vue';
import { useDrafts } from '../drafts/store.ts';
import DropArea from './DropArea.vue';
import EditorLayout from '../editor/EditorLayout.vue';
import { dialectOf, useDraft, externalChange } from './draft.ts';
import EditorPane from '../editor/EditorPane.vue';
import FormPane from './form/FormPane.vue';
import { followMachines } from './machines.ts';
import RejectedConf from './RejectedConf.vue';
import NodeVersions from './NodeVersions.vue';
import { useOwnApply } from '../apply/own-apply.ts';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';
import Outline from '../editor/Outline.vue';
import ProblemList from '../editor/ProblemList.vue';

defineOptions({ name: 'ConfigurationScreen' });

/** The text that the apply dialog applies, and the file it was made from. */
interface Applying {
  readonly text: string;
  readonly digest: string;
}

const fleet = useFleet();
const cluster = computed(() => fleet.cluster);
const draft = useDraft(
  useDrafts(),
  () => (cluster.value === null ? 'bundled' : dialectOf(cluster.value)),
  () => cluster.value?.capabilities.proxmoxConfRules === true,
  () => (cluster.value?.adopted ?? null) === null,
);
const { applied, changed, dialect, differences, earlier, edition, errors, opened, problems, raised, text } = draft;
followMachines(draft.machines, () => ({
  clusterId: opened.value?.clusterId ?? null,
  text: text.value,
  isChanged: changed.value,
}));
/** The form or the text, as this user left it. */
const EDITS_AS = 'ringmaster.edits-corosync-conf-as';
const editsAs = (): 'edit' | 'form' => (localStorage.getItem(EDITS_AS) === 'edit' ? 'edit' : 'form');
const tab = ref<'edit' | 'form' | 'review'>(editsAs());
const opening = useCall();
const reading = useCall();
/** False while the file of another cluster is still here. */
const isOpen = computed(() => opened.value !== null && opened.value.clusterId === cluster.value?.id);
/** The cluster's file after somebody else changed it during an edit; null otherwise. */
const theirs = shallowRef<OpenedConf | null>(null);
let changedWhileOpening = false;
const conflicts = ref(0);
const applying = shallowRef<Applying | null>(null);
const { isApplying, begin } = useOwnApply('apply-conf');
/** Part of the address, so that other pages lead to it. */
const showHistory = computed({
  get: () => route.value.screen === 'configuration' && route.value.query['history'] !== undefined,
  set: (shown) => {
    const { history: _, ...query } = route.value.query;
    goTo({ ...route.value, query: shown ? { ...query, history: 'yes' } : query }, true);
  },
});
const showEmergency = ref(false);
const editor = useTemplateRef<InstanceType<typeof EditorPane>>('editor');
const form = useTemplateRef<InstanceType<typeof FormPane>>('form');

const version = computed(() => opened.value?.file.configVersion ?? null);
const readOnly = computed(() => cluster.value?.writability === 'read-only');
const whyNotApply = computed(() => {
  if (!changed.value) return 'No changes to apply.';
  if (errors.value > 0) return 'Fix the errors first.';
  if (readOnly.value) return 'The cluster is read-only.';
  if (theirs.value !== null) return 'Somebody else changed the file. Merge or discard your edit first.';
  if (cluster.value !== null && cluster.value.apply !== null)
    return 'Another version is on trial. Keep it or roll it back first.';
  return null;
});
const rejectedConf = computed(() => cluster.value?.rejectedConf ?? null);
/** The line of the error; null unless the editor shows the rejected file. */
const rejectedLine = computed(() =>
  rejectedConf.value !== null && rejectedConf.value.version === version.value && !changed.value
    ? rejectedConf.value.line
    : null,
);
/** The older file that the nodes run; null once there is an edit, and where the cluster has that file. */
const working = computed(() => {
  const runs = rejectedConf.value?.runs ?? null;
  const file = opened.value?.nodes.find(({ local }) => runs !== null && local?.configVersion === runs)?.local ?? null;
  return file === null || changed.value || file.text === opened.value?.file.text ? null : file;
});
/** The bundled engine reads redundant rings, so a cluster that has them may keep them. */
const keepsRings = computed(() => cluster.value?.engine === BUNDLED && isOldDialect(opened.value?.file.text ?? ''));
const tabs = computed(() => [
  { value: 'form' as const, text: 'Form', testId: 'form-tab' },
  { value: 'edit' as const, text: 'Text', testId: 'edit-tab' },
  {
    value: 'review' as const,
    text: 'Compare',
    testId: 'review-tab',
    ...(changed.value ? { note: String(differences.value.length || 1) } : {}),
  },
]);

async function open(): Promise<void> {
  const id = cluster.value?.id;
  if (id === undefined) return;
  changedWhileOpening = false;
  await opening.runLatest(async () => {
    const fresh = await backend.openConf(id);
    if (cluster.value?.id !== id) return;
    theirs.value = null;
    draft.open(fresh);
  });
  // The page may have been closed during an apply that has ended since.
  if (changedWhileOpening || applied.value !== null) void refresh();
}

/** To be called when the file has changed. If it is being read already, it is read once more afterwards. */
const refresh = (): Promise<void> => reading.runLatest(look);
async function look(): Promise<void> {
  await readAgain();
  if (!isApplying.value && applying.value === null && opened.value?.clusterId === cluster.value?.id) draft.endApply();
}

/** Reads the cluster's file again, and loads it unless that would lose an edit. */
async function readAgain(): Promise<void> {
  const present = opened.value;
  changedWhileOpening ||= opening.busy.value;
  if (present === null || applying.value !== null || opening.busy.value) return;
  // Null while the cluster is unreachable; the next change calls this again.
  const fresh = await backend.openConf(present.clusterId).catch(() => null);
  if (fresh === null || fresh.file.digest === present.file.digest || present !== opened.value) return;
  conflicts.value = 0;
  const change = externalChange([present.file.text, applied.value?.text], text.value, fresh.file.text);
  if (change === 'ours' && tab.value === 'review') tab.value = editsAs();
  if (!changed.value || change === 'ours') draft.open(fresh);
  else if (change === 'renumbered') draft.renumber(fresh);
  else theirs.value = fresh;
}

function merge(): void {
  if (theirs.value === null) return;
  conflicts.value = draft.merge(theirs.value);
  if (conflicts.value === 0) theirs.value = null;
}

function fix({ fix: found }: Diagnostic): void {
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

/** Loads an old version into the editor. */
function loadVersion(old: string): void {
  text.value = old;
  showHistory.value = false;
  tab.value = 'review';
}

function apply(): void {
  const present = opened.value;
  if (present === null || whyNotApply.value !== null) return;
  applying.value = {
    text: raised.value.text,
    digest: present.file.digest,
  };
}

function closeApply(): void {
  applying.value = null;
  // Changes of the file were ignored while the dialog was open.
  void refresh();
}

function started(operation: string): void {
  begin(operation);
  draft.beginApply();
  closeApply();
}
watch(isApplying, (now) => !now && void refresh());
onBeforeUnmount(useDrafts().onOtherWindow(() => draft.follow()));

/** An address can name a setting, `#/configuration/totem.token`, a line, or a view. A file that is read again changes no view. */
watch(
  [route, () => opened.value !== null] as const,
  async ([{ screen, rest }, isOpen]) => {
    if (screen !== 'configuration' || rest === '' || !isOpen) return;
    if (/^\d+$/.test(rest)) return revealLine(Number(rest));
    tab.value = rest === 'text' ? 'edit' : rest === 'compare' ? 'review' : 'form';
    await nextTick();
    if (tab.value === 'form' && rest !== 'form') await form.value?.show(rest);
  },
  { immediate: true },
);
watch(tab, (shown) => {
  if (shown !== 'review') localStorage.setItem(EDITS_AS, shown);
});
watch(
  () => cluster.value?.id,
  () => void open(),
  { immediate: true },
);
const stop = onTreeChanged((clusterId, path) => {
  if (clusterId === cluster.value?.id && (path === 'corosync.conf' || path === '')) void refresh();
});
onBeforeUnmount(stop);
</script>

<template>
  <ScreenFrame title="Configuration" :subtitle="cluster === null ? '' : `/etc/pve/corosync.conf of ${cluster.name}`">
    <template v-if="opened !== null" #actions>
      <span class="version" data-testid="conf-version">
        config_version
        <Badge>{{ version ?? 'none' }}</Badge>
        <template v-if="changed">→ <Badge tone="accent">{{ raised.version }}</Badge></template>
      </span>
      <OpenMenu @take="(other) => (text = other)" />
      <Button variant="ghost" :icon="History" data-testid="conf-history" @click="showHistory = true">History</Button>
      <Button variant="ghost" :icon="RotateCcw" :disabled="!changed" @click="draft.discard()">Discard changes</Button>
      <Button
        variant="primary"
        :icon="Send"
        :disabled="whyNotApply !== null"
        :title="whyNotApply ?? 'Review the plan before anything is written'"
        data-testid="apply"
        @click="apply()"
      >
        Apply…
      </Button>
    </template>

    <EmptyState v-if="cluster === null" :icon="FileCog" title="No cluster yet">
      Create a cluster, or add a host that already belongs to one, to edit its corosync.conf here.
      <template #action><NextStep /></template>
    </EmptyState>
    <Loading v-else-if="!isOpen && opening.error.value === null" text="Opening corosync.conf" />
    <EmptyState
      v-else-if="!isOpen || opened === null"
      :icon="FileX"
      title="corosync.conf could not be opened"
      tone="bad"
    >
      {{ opening.error.value }}
      <template #action><Button :icon="RefreshCw" @click="open()">Try again</Button></template>
    </EmptyState>
    <EditorLayout v-else side-label="About this file">
      <DropArea @take="(other) => (text = other)">
        <OldDialect v-if="!keepsRings" v-model="text" :engine="cluster?.engine ?? BUNDLED" class="banner" />
        <Banner v-if="readOnly" tone="quiet" class="banner" data-testid="emergency-banner">
          Start the absent nodes to apply changes. Break the glass only if they are gone for good.
          <template #action>
            <Button size="s" data-testid="break-glass" @click="showEmergency = true">Break glass</Button>
          </template>
        </Banner>
        <RejectedConf v-if="rejectedConf !== null" :conf="rejectedConf" class="banner">
          <Button v-if="rejectedLine !== null" size="s" @click="revealLine(rejectedLine)">
            Show line {{ rejectedLine }}
          </Button>
          <Button v-if="working !== null" size="s" data-testid="take-working" @click="loadVersion(working.text)">
            Restore version {{ working.configVersion ?? '?' }}
          </Button>
        </RejectedConf>
        <div v-if="earlier !== null && theirs === null" class="banner">
          <EarlierDraft
            :draft="earlier"
            :present="opened.file.text"
            @take="theirs = draft.resume()"
            @discard="draft.forgetEarlier()"
          />
        </div>
        <Banner v-if="theirs !== null" tone="warn" class="banner" data-testid="conf-overtaken">
          <template v-if="conflicts > 0">
            Your edit conflicts with theirs in {{ count(conflicts, 'place') }}. Copy what you need, then open their
            version and edit it.
          </template>
          <template v-else>
            Somebody changed the file while you were editing it (now version
            {{ theirs.file.configVersion ?? '?' }}).
          </template>
          <template #action>
            <Button v-if="conflicts === 0" size="s" data-testid="conf-merge" @click="merge()">
              Merge into my edit
            </Button>
            <Button size="s" @click="(draft.discard(), open())">Discard my edit, open theirs</Button>
          </template>
        </Banner>
        <Tabs v-model="tab" :tabs="tabs" :keep="['edit']" label="View" class="tabs">
          <template #edit>
            <EditorPane
              ref="editor"
              v-model="text"
              :problems="problems"
              :machines="draft.machines.value"
              :file-key="`${opened.clusterId} ${edition}`"
              @review="tab = 'review'"
            />
          </template>
          <template #form>
            <FormPane
              ref="form"
              v-model="text"
              :problems="problems"
              :dialect="dialect"
              :undoable="editor?.undoable ?? { undo: false, redo: false }"
              @fix="fix"
              @reveal="(line) => revealLine(line)"
              @undo="editor?.undo()"
              @redo="editor?.redo()"
            />
          </template>
          <template #review>
            <ComparePane :opened="opened" :edit="changed ? raised.text : null" />
          </template>
        </Tabs>
      </DropArea>
      <template #side>
        <section v-if="changed && errors === 0">
          <h2>What changes</h2>
          <ChangeList :differences="differences" :from-version="version ?? 0" :to-version="raised.version" />
        </section>
        <section v-if="tab === 'edit'">
          <h2>Outline</h2>
          <Outline :items="outline(text)" @reveal="(line) => editor?.reveal(line, 1)" />
        </section>
        <section>
          <h2>Problems</h2>
          <ProblemList :problems="problems" :brief="tab === 'form'" @reveal="reveal" @fix="fix" />
        </section>
        <section v-if="cluster !== null">
          <h2>Nodes</h2>
          <NodeVersions :cluster="cluster" :version="version" :read-only="readOnly" :changed="changed" />
        </section>
      </template>
    </EditorLayout>
    <ApplyDialog
      v-if="applying !== null && cluster !== null"
      :cluster="cluster"
      :text="applying.text"
      :digest="applying.digest"
      @started="started"
      @close="closeApply()"
    />
    <ConfHistoryDialog
      v-if="showHistory && cluster !== null"
      :cluster-id="cluster.id"
      :cluster-name="cluster.name"
      @take="loadVersion"
      @close="showHistory = false"
    />
    <EmergencyDialog
      v-if="showEmergency && cluster !== null"
      :cluster="cluster"
      :text="raised.text"
      :changed="changed"
      :errors="errors"
      @close="showEmergency = false"
    />
  </ScreenFrame>
</template>

<style scoped>
.version {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  margin-right: var(--gap-2);
  color: var(--text-muted);
  font: var(--type-s);
  white-space: nowrap;
}

.banner {
  margin: var(--gap-3) var(--gap-6) var(--gap-1);
}

.tabs {
  flex: 1;
  min-height: 0;
}

.tabs :deep(> [role='tablist']) {
  padding: 0 var(--gap-6);
}

@media (max-width: 900px) {
  .version {
    display: none;
  }
}
</style>

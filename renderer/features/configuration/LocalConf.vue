<script setup lang="ts">
import { FileCog, FilePlus, Plus, RotateCcw, Save } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import { configVersionOf, detectProgram, diagnose, reviewChange } from '../../../agent/core/conf/index.ts';
import type { ReviewFacts } from '../../../agent/core/conf/index.ts';
import type { ProfileId } from '../../../agent/core/conf/profiles.ts';
import { cannotRun, findFatalError } from '../../../agent/core/conf/review.ts';
import UndoButton from '../../shared/drafts/UndoButton.vue';
import DiffPane from '../../shared/editor/DiffPane.vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import NextStep from '../../shared/ui/NextStep.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { keyCaps } from '../../shared/ui/shortcuts.ts';
import { steady } from '../../shared/ui/steady.ts';
import BuildButton from './build/BuildButton.vue';
import { useBuilding } from './build/building.ts';
import FitNotice from './build/FitNotice.vue';
import ConfEditor from './ConfEditor.vue';
import { useComparison } from './document/comparison.ts';
import { canUndoDiscard, changedTextOf, isModified, textToSave } from './document/document-state.ts';
import type { DocumentEvent, ValidationTarget } from './document/document-state.ts';
import { runFileCommand } from './document/file-commands.ts';
import { isSameFormat } from './document/file-format.ts';
import FileNotices from './document/FileNotices.vue';
import { readerOf } from './document/validation-target.ts';
import { useLocalConf } from './local-file.ts';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';

/** Edits one corosync.conf without a cluster. The file never leaves this computer. */
const { documentId } = defineProps<{ documentId: string }>();
const fleet = useFleet();
const local = useLocalConf();
const building = useBuilding();
const document = computed(() => local.documents.find(({ id }) => id === documentId) ?? null);
const send = (event: DocumentEvent): void => local.send(event, documentId);
const saved = computed(() => document.value?.saved.text ?? '');
const text = computed({ get: () => document.value?.text ?? '', set: (typed) => send({ kind: 'typed', text: typed }) });
const isConverted = computed(
  () => document.value !== null && !isSameFormat(document.value.format, document.value.saved.format),
);
const canDiscard = computed(() => text.value !== saved.value || isConverted.value);
const isUnsaved = computed(() => document.value !== null && isModified(document.value));
const { against, chosen: comparedWith, clusterFacts, options: comparisons } = useComparison(() => document.value);
const profile = computed({
  get: () => document.value?.profile ?? '',
  set: (id: ProfileId | '') => send({ kind: 'profile-chosen', profile: id }),
});

const PROGRAMS = {
  corosync3: 'Corosync 3',
  'corosync3.2': 'Corosync 3.2',
  proxmox: 'Proxmox VE',
  corosync2: 'Corosync 2',
  bundled: 'Ringmaster agent',
} as const;
const chosen = computed({
  get: () => document.value?.target ?? '',
  set: (target: ValidationTarget) => send({ kind: 'target-chosen', target }),
});
const detected = computed(() => detectProgram(document.value?.baseline ?? '', text.value));
const program = computed(() => chosen.value || detected.value);
const programs = computed(() => [
  { value: '' as const, text: `${PROGRAMS[detected.value]} (detected)` },
  ...(Object.keys(PROGRAMS) as (keyof typeof PROGRAMS)[]).map((value) => ({ value, text: PROGRAMS[value] })),
]);
const reader = computed(() => readerOf(program.value));
const dialect = computed(() => reader.value.dialect);
/** No cluster runs an empty file or a baseline that Corosync rejects, so neither is a basis for a comparison. */
const running = computed(() => {
  const other = against.value.text;
  if (other.trim() === '' || findFatalError(diagnose(other, { dialect: dialect.value })) !== null) return null;
  return comparedWith.value === '' && cannotRun(other) ? null : other;
});
const toSave = computed(() => (document.value === null ? '' : textToSave(document.value)));
const facts = steady((): ReviewFacts => ({
  ...(clusterFacts.value ?? {
    ...reader.value,
    hasTree: dialect.value === 'bundled',
    proxmox: program.value === 'proxmox',
    isInferred: chosen.value === '',
    isDesign: document.value?.onlyCopy === 'new' && comparedWith.value === '',
  }),
  running: running.value,
  raisesVersion:
    document.value?.onlyCopy === 'new' ||
    (configVersionOf(toSave.value) ?? -1) > (configVersionOf(against.value.text) ?? -1),
  profile: profile.value || undefined,
}));
const awaitsHosts = computed(
  () => text.value.trim() === '' && document.value !== null && building.isOffered(document.value),
);
const review = computed(() => ({
  ...reviewChange(text.value, facts.value),
  ...(awaitsHosts.value && { problems: [] }),
}));

const versionStep = computed(() => {
  const from = configVersionOf(saved.value);
  const to = configVersionOf(toSave.value);
  return to === null || (to === from && toSave.value === text.value) ? null : { from, to, why: null };
});
const onDisk = computed(() => (document.value === null ? null : changedTextOf(document.value)));
const subtitle = computed(() => {
  if (document.value === null) return '';
  const { file, name } = document.value;
  return `${file?.path || name}${isUnsaved.value ? ' (unsaved)' : ''}`;
});

const editor = useTemplateRef('editor');
watch(
  () => local.wantsFocus && local.document?.id === documentId && editor.value,
  (shown) => {
    if (!shown) return;
    local.wantsFocus = false;
    if (building.takeWishForDiagram()) void shown.show('diagram');
    else shown.leaveComparison();
    shown.focus();
    // A dialog that has just closed gives the focus back to its opener in a timer.
    setTimeout(() => setTimeout(shown.focus));
  },
  { flush: 'post' },
);
</script>

<template>
  <ScreenFrame :title="local.isOnTopology ? 'Topology' : 'Configuration'" :subtitle="subtitle">
    <template v-if="document !== null" #actions>
      <Button v-if="local.isOnTopology" variant="ghost" :icon="Plus" @click="useDialogs().open({ kind: 'add-host' })"
        >Add a host</Button
      >
      <OpenMenu />
      <UndoButton v-if="canUndoDiscard(document)" @click="send({ kind: 'discard-undone' })" />
      <Button variant="ghost" :icon="RotateCcw" :disabled="!canDiscard" @click="send({ kind: 'discarded' })"
        >Discard changes</Button
      >
      <Button
        :variant="isUnsaved && !building.isPlaced(document) ? 'primary' : 'secondary'"
        :icon="Save"
        :title="keyCaps('Mod+S').join('+')"
        data-testid="save-file"
        @click="runFileCommand('save')"
        >Save</Button
      >
      <BuildButton v-if="building.isOffered(document)" :document="document" />
    </template>
    <div class="stack-0 full-height">
      <EmptyState v-if="document === null" :icon="FileCog" title="Design or review a corosync.conf">
        Drop a file here, or paste its text with {{ keyCaps('Mod+V').join('+') }}, to validate it and see the cluster's
        topology and fault tolerance. No cluster is needed, and the file stays on this computer.
        <template #action>
          <OpenMenu is-primary />
          <Button :icon="FilePlus" data-testid="new-conf-file" @click="runFileCommand('new')">New…</Button>
          <NextStep v-if="fleet.cluster === null && fleet.hosts.length > 0" />
        </template>
      </EmptyState>
      <template v-else>
        <FileNotices :document="document" @compare="editor?.show('compare')" />
        <Banner v-if="awaitsHosts" tone="accent" class="banner">
          Drag the hosts from below the diagram into it, or click them. The app drafts the file from their networks.
        </Banner>
        <FitNotice v-if="building.hasDrops(document)" :document="document" class="banner" />
        <OldDialect v-if="dialect === 'corosync3'" v-model="text" engine="corosync" class="banner" />
        <ConfEditor
          ref="editor"
          v-model="text"
          v-model:profile="profile"
          :origin="against.text"
          :origin-name="against.name"
          :facts="facts"
          :review="review"
          :file-key="document.id"
          :version="versionStep"
        >
          <template v-if="clusterFacts === null" #status>
            <label class="row-2 muted small-text">
              Validate for
              <SelectInput v-model="chosen" :options="programs" class="program" data-testid="file-dialect" />
            </label>
          </template>
          <template #compare>
            <div class="stack-0 full-height">
              <div v-if="onDisk === null" class="bar row-2">
                <label class="row-2 muted">
                  Compare with
                  <SelectInput v-model="comparedWith" :options="comparisons" data-testid="compare-with" />
                </label>
                <Button
                  v-if="comparedWith === '' && document.baseline !== saved"
                  size="s"
                  title="Review only the changes since the last save"
                  data-testid="reset-baseline"
                  @click="send({ kind: 'baseline-reset' })"
                  >Reset baseline</Button
                >
              </div>
              <div class="diff">
                <DiffPane
                  :before="onDisk ?? against.text"
                  :after="toSave"
                  :names="[onDisk === null ? (against.name ?? 'Baseline') : 'Changed on disk', local.labelOf(document)]"
                />
              </div>
            </div>
          </template>
        </ConfEditor>
      </template>
    </div>
  </ScreenFrame>
</template>

<style scoped>
.banner {
  margin: var(--gap-3) var(--gap-6) var(--gap-1);
}

.bar {
  flex: none;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--line);
}

.diff {
  flex: 1;
  min-height: 0;
}

label :deep(.program) {
  height: 26px;
  border-color: var(--line-strong);
  font: var(--type-s);
}

label :deep(.select > svg) {
  top: 6px;
}
</style>

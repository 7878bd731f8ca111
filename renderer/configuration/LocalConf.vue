<script setup lang="ts">
import { FileCog, FilePlus, RotateCcw, Save, X } from '@lucide/vue';
import { computed, useTemplateRef, watch } from 'vue';
import {
  configVersionOf,
  dialectWarning,
  editProblems,
  isFromProxmox,
  recogniseDialect,
  syntaxErrorOf,
  type ConfFacts,
  type Dialect,
} from '../../agent/conf/index.ts';
import DiffPane from '../editor/DiffPane.vue';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import NextStep from '../ui/NextStep.vue';
import ScreenFrame from '../ui/ScreenFrame.vue';
import SelectInput from '../ui/SelectInput.vue';
import { keyCaps } from '../ui/shortcuts.ts';
import ConfEditor from './ConfEditor.vue';
import { changedTextOf, textToSave, type ValidationTarget } from './document/document-state.ts';
import { claimDropped } from './document/file-access.ts';
import { runFileCommand } from './document/file-commands.ts';
import { isSameFormat } from './document/file-format.ts';
import FileNotices from './document/FileNotices.vue';
import DropArea from './DropArea.vue';
import { useLocalConf } from './local-file.ts';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';

/** Edits a corosync.conf without a cluster. The file never leaves this computer. */
const fleet = useFleet();
const local = useLocalConf();
const origin = computed(() => local.document?.saved.text ?? '');
const text = computed({
  get: () => local.document?.text ?? '',
  set: (typed) => local.send({ kind: 'typed', text: typed }),
});
const isConverted = computed(
  () => local.document !== null && !isSameFormat(local.document.format, local.document.saved.format),
);
const canDiscard = computed(() => text.value !== origin.value || isConverted.value);

const PROGRAMS = {
  corosync3: 'Corosync 3',
  proxmox: 'Proxmox VE',
  corosync2: 'Corosync 2',
  bundled: 'Ringmaster agent',
} as const;
const chosen = computed({
  get: () => local.document?.target ?? '',
  set: (target: ValidationTarget) => local.send({ kind: 'target-chosen', target }),
});
const detected = computed(() => {
  const found = recogniseDialect(text.value).dialect;
  return found === 'corosync3' && isFromProxmox(text.value) ? 'proxmox' : found;
});
const program = computed(() => chosen.value || detected.value);
const programs = computed(() => [
  { value: '' as const, text: `${PROGRAMS[detected.value]} (detected)` },
  ...(Object.keys(PROGRAMS) as (keyof typeof PROGRAMS)[]).map((value) => ({ value, text: PROGRAMS[value] })),
]);
const dialect = computed((): Dialect => (program.value === 'proxmox' ? 'corosync3' : program.value));
/** A file that was opened with broken syntax is no basis for a comparison. */
const running = computed(() => {
  const alone = editProblems(origin.value, { running: null, dialect: dialect.value, hasTree: false });
  return syntaxErrorOf(alone) === null ? origin.value : null;
});
const facts = computed((): ConfFacts => ({
  running: running.value,
  dialect: dialect.value,
  hasTree: dialect.value === 'bundled',
  proxmox: program.value === 'proxmox',
}));
const problems = computed(() => {
  const found = editProblems(text.value, facts.value);
  const inferred = chosen.value === '' && syntaxErrorOf(found) === null ? dialectWarning(text.value) : null;
  return inferred === null ? found : [inferred, ...found];
});

const toSave = computed(() => (local.document === null ? '' : textToSave(local.document)));
const versionStep = computed(() => {
  const from = configVersionOf(origin.value);
  const to = configVersionOf(toSave.value);
  return to === null || (to === from && toSave.value === text.value) ? null : { from, to, why: null };
});
const onDisk = computed(() => (local.document === null ? null : changedTextOf(local.document)));
const subtitle = computed(() => {
  if (local.document === null) return '';
  const { file, name } = local.document;
  return `${file?.path || name}${local.isModified ? ' (unsaved)' : ''}`;
});

const editor = useTemplateRef('editor');
watch(
  () => local.wantsFocus && editor.value,
  (shown) => {
    if (!shown) return;
    local.wantsFocus = false;
    shown.leaveComparison();
    shown.focus();
    // A dialog that has just closed gives the focus back to its opener in a timer.
    setTimeout(() => setTimeout(shown.focus));
  },
  { flush: 'post' },
);
</script>

<template>
  <ScreenFrame title="Configuration" :subtitle="subtitle">
    <template v-if="local.document !== null" #actions>
      <OpenMenu />
      <Button variant="ghost" :icon="RotateCcw" :disabled="!canDiscard" @click="local.send({ kind: 'discarded' })"
        >Discard changes</Button
      >
      <Button variant="ghost" :icon="X" data-testid="close-file" @click="void runFileCommand('close')">Close</Button>
      <Button
        :variant="local.isModified ? 'primary' : 'secondary'"
        :icon="Save"
        :title="keyCaps('Mod+S').join('+')"
        data-testid="save-file"
        @click="runFileCommand('save')"
        >Save</Button
      >
    </template>
    <DropArea
      hint="Drop to open this file. It stays on this computer."
      @take="(file, transfer) => local.open(claimDropped(file, transfer))"
    >
      <EmptyState v-if="local.document === null" :icon="FileCog" title="Design or review a corosync.conf">
        Drop a file here, or paste its text with {{ keyCaps('Mod+V').join('+') }}, to validate it and see the cluster's
        topology and fault tolerance. No cluster is needed, and the file stays on this computer.
        <template #action>
          <OpenMenu is-primary />
          <Button :icon="FilePlus" data-testid="new-conf-file" @click="runFileCommand('new')">New…</Button>
          <NextStep v-if="fleet.cluster === null && fleet.hosts.length > 0" />
        </template>
      </EmptyState>
      <template v-else>
        <FileNotices :document="local.document" @compare="editor?.show('compare')" />
        <OldDialect v-if="dialect === 'corosync3'" v-model="text" engine="corosync" class="banner" />
        <ConfEditor
          ref="editor"
          v-model="text"
          :origin="origin"
          :facts="facts"
          :problems="problems"
          :file-key="local.document.id"
          :version="versionStep"
        >
          <template #status>
            <label class="row-2 muted small-text">
              Validate for
              <SelectInput v-model="chosen" :options="programs" class="program" data-testid="file-dialect" />
            </label>
          </template>
          <template #compare
            ><DiffPane
              :before="onDisk ?? origin"
              :after="toSave"
              :names="[onDisk === null ? local.document.name : 'Changed on disk', 'Your changes']"
          /></template>
        </ConfEditor>
      </template>
    </DropArea>
  </ScreenFrame>
</template>

<style scoped>
.banner {
  margin: var(--gap-3) var(--gap-6) var(--gap-1);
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

<script setup lang="ts">
import { Download, FileCog, RotateCcw, X } from '@lucide/vue';
import { computed, ref } from 'vue';
import {
  configVersionOf,
  dialectWarning,
  editProblems,
  raiseConfigVersion,
  recogniseDialect,
  syntaxErrorOf,
  withoutVersion,
  type ConfFacts,
  type Dialect,
} from '../../agent/conf/index.ts';
import DiffPane from '../editor/DiffPane.vue';
import { goTo } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import ActionDialog from '../ui/ActionDialog.vue';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import NextStep from '../ui/NextStep.vue';
import { saveFile } from '../ui/save-file.ts';
import ScreenFrame from '../ui/ScreenFrame.vue';
import SelectInput from '../ui/SelectInput.vue';
import { keyCaps } from '../ui/shortcuts.ts';
import ConfEditor from './ConfEditor.vue';
import DropArea from './DropArea.vue';
import { useLocalConf } from './local-file.ts';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';

/** Edits a corosync.conf without a cluster. The file stays in this page: the back end never sees it. */
const fleet = useFleet();
const local = useLocalConf();
const origin = computed(() => local.file?.origin ?? '');
const text = computed({ get: () => local.file?.text ?? '', set: local.edit });
const isChanged = computed(() => text.value !== origin.value);

const PROGRAMS = {
  corosync3: 'Corosync 3',
  proxmox: 'Proxmox VE',
  corosync2: 'Corosync 2',
  bundled: 'the bundled engine',
} as const;
/** The program that is to read the file; '' lets the file tell. */
const chosen = ref<keyof typeof PROGRAMS | ''>('');
const recognised = computed(() => recogniseDialect(text.value).dialect);
const programs = computed(() => [
  { value: '' as const, text: `${PROGRAMS[recognised.value]} (by its keys)` },
  ...(Object.keys(PROGRAMS) as (keyof typeof PROGRAMS)[]).map((value) => ({ value, text: PROGRAMS[value] })),
]);
const dialect = computed((): Dialect => (chosen.value === 'proxmox' ? 'corosync3' : chosen.value || recognised.value));
/** A file that was opened with broken syntax is nothing to compare with. */
const running = computed(() => {
  const alone = editProblems(origin.value, { running: null, dialect: dialect.value, hasTree: false });
  return syntaxErrorOf(alone) === null ? origin.value : null;
});
const facts = computed((): ConfFacts => ({
  running: running.value,
  dialect: dialect.value,
  hasTree: dialect.value === 'bundled',
  proxmox: chosen.value === 'proxmox',
}));
const problems = computed(() => {
  const found = editProblems(text.value, facts.value);
  const inferred = chosen.value === '' && syntaxErrorOf(found) === null ? dialectWarning(text.value) : null;
  return inferred === null ? found : [inferred, ...found];
});

/** The text as it is saved. Proxmox VE installs a changed file only with a higher config_version. */
const raised = computed(() => {
  const from = configVersionOf(origin.value);
  if (from === null || withoutVersion(text.value) === withoutVersion(origin.value))
    return { text: text.value, step: null };
  const made = raiseConfigVersion(text.value, from);
  return { text: made.text, step: { from, to: made.version, why: null } };
});

const saved = ref<string | null>(null);
function save(): void {
  saved.value = text.value;
  saveFile(local.file?.name ?? '', new Blob([raised.value.text]));
}

const isClosing = ref(false);
async function close(): Promise<void> {
  local.close();
  goTo({ screen: 'configuration', rest: '' });
}
</script>

<template>
  <ScreenFrame
    title="Configuration"
    :subtitle="local.file === undefined ? '' : `${local.file.name}, without a cluster`"
  >
    <template v-if="local.file !== undefined" #actions>
      <OpenMenu @take="local.open" />
      <Button variant="ghost" :icon="RotateCcw" :disabled="!isChanged" @click="text = origin">Discard changes</Button>
      <Button
        variant="ghost"
        :icon="X"
        data-testid="close-file"
        @click="isChanged && saved !== text ? (isClosing = true) : close()"
        >Close</Button
      >
      <Button variant="primary" :icon="Download" data-testid="save-as" @click="save()">Save as…</Button>
    </template>
    <DropArea hint="Drop to open this file. It stays on this computer." @take="local.open">
      <EmptyState v-if="local.file === undefined" :icon="FileCog" title="See any corosync.conf as a ring">
        Drop a file here, or paste its text with {{ keyCaps('Mod+V').join('+') }}. You get its problems, the failures
        that it survives, and an editor. That needs no cluster, and nothing leaves this window.
        <template #action>
          <OpenMenu is-primary @take="local.open" />
          <NextStep v-if="fleet.cluster === null && fleet.hosts.length > 0" />
        </template>
      </EmptyState>
      <template v-else>
        <OldDialect v-if="dialect === 'corosync3'" v-model="text" engine="corosync" class="banner" />
        <ConfEditor
          v-model="text"
          :origin="origin"
          :facts="facts"
          :problems="problems"
          file-key="local"
          :version="raised.step"
        >
          <template #status>
            <label class="row-2 muted small-text">
              Read by <SelectInput v-model="chosen" :options="programs" class="program" data-testid="file-dialect" />
            </label>
          </template>
          <template #compare
            ><DiffPane :before="origin" :after="raised.text" :names="[local.file.name, 'Your edit']"
          /></template>
        </ConfEditor>
      </template>
    </DropArea>
    <ActionDialog
      v-if="isClosing"
      title="Close without saving?"
      action="Close the file"
      variant="danger"
      :act="close"
      @close="isClosing = false"
    >
      <p>Your changes of {{ local.file?.name }} are not saved, and would be lost.</p>
    </ActionDialog>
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

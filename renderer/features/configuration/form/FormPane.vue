<script setup lang="ts">
import { Plus, Redo2, Undo2 } from '@lucide/vue';
import { computed, nextTick, ref, useTemplateRef } from 'vue';
import { requiresEncryption } from '../../../../agent/core/conf/builds.ts';
import {
  addNode,
  protect,
  protectionOf,
  whyNotValue,
  type Diagnostic,
  type ConfFacts,
  type Protection,
} from '../../../../agent/core/conf/index.ts';
import { fitQuorum } from '../../../../agent/core/conf/fit-quorum.ts';
import { suggestNode } from '../../../../agent/core/conf/node-edits.ts';
import { withSetting } from '../../../../agent/core/conf/setting-edits.ts';
import { withoutFullStop } from '../../../../agent/core/typography.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import IconButton from '../../../shared/ui/IconButton.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import TextInput from '../../../shared/ui/TextInput.vue';
import ProblemList from '../../../shared/editor/ProblemList.vue';
import type { Machine } from '../../addresses/address-offers.ts';
import { showQuorumChanges } from '../canvas/quorum-notice.ts';
import NodeTable from './NodeTable.vue';
import { nameOfSetting, situationOf } from './setting-words.ts';
import SettingRow from './SettingRow.vue';
import { placeProblems, searchSettings, settingsOf, type Setting } from './settings.ts';

/** The file as a form. Every field changes only its own line of the text. */
const text = defineModel<string>({ required: true });
const { problems, facts, machines, undoable } = defineProps<{
  problems: readonly Diagnostic[];
  facts: ConfFacts;
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  undoable: { readonly undo: boolean; readonly redo: boolean };
}>();
const emit = defineEmits<{ fix: [problem: Diagnostic]; reveal: [line: number]; addLink: []; undo: []; redo: [] }>();

/** Most clusters need no other settings. */
const COMMON = ['totem.token', 'totem.secauth', 'quorum.two_node', 'quorum.wait_for_all'];
/** Shown only with a problem: nobody chooses them. */
const AUTOMATIC = ['totem.version', 'totem.config_version'];
const PROTECTIONS: readonly { readonly value: Protection; readonly text: string }[] = [
  { value: 'encrypted', text: 'Encrypted and signed' },
  { value: 'signed', text: 'Signed only' },
  { value: 'none', text: 'Off' },
];

const form = useTemplateRef('form');
/** Why the last change could not be made. */
const refusal = ref<string | null>(null);
const search = ref('');

const settings = computed(() => settingsOf(text.value, facts.dialect));
const situation = computed(() => situationOf(text.value, facts.dialect, facts.builds));
const protection = computed(() => protectionOf(text.value, facts.builds));
const protections = computed(() =>
  PROTECTIONS.filter(
    ({ value }) => value === 'encrypted' || value === protection.value || !facts.builds?.some(requiresEncryption),
  ),
);
const placed = computed(() => placeProblems(text.value, settings.value, problems));
const problemsOf = ({ id }: Setting): readonly Diagnostic[] => placed.value.ofSetting.get(id) ?? [];
const common = computed(() => COMMON.flatMap((id) => settings.value.find((one) => one.id === id) ?? []));
const others = computed(() =>
  settings.value.filter((setting) => {
    const { id, path, name, value } = setting;
    if (path === 'nodelist.node' || COMMON.includes(id)) return false;
    if (problemsOf(setting).length > 0) return true;
    return value !== null && !AUTOMATIC.includes(id) && name !== 'linknumber';
  }),
);
const found = computed(() =>
  searchSettings(
    settings.value.filter(({ path }) => path !== 'nodelist.node'),
    search.value,
    nameOfSetting,
  ),
);
const searching = computed(() => search.value.trim() !== '');

function set(setting: Pick<Setting, 'id' | 'path' | 'name'>, value: string | null): void {
  refusal.value = value === null ? null : whyNotValue(value);
  if (refusal.value === null) text.value = withSetting(text.value, setting, value);
}

function newNode(): void {
  const { name, nodeId } = suggestNode(text.value, facts);
  // The user chooses its addresses; until then they are reported as missing.
  const added = addNode(text.value, { nodeId: Number(nodeId), name, votes: 1, addresses: [] });
  refusal.value = added.ok ? null : added.error;
  if (!added.ok) return;
  const fitted = fitQuorum(added.value, facts);
  showQuorumChanges(text.value, fitted);
  text.value = fitted;
}

/** Shows the field of a setting and puts the cursor there if `withFocus`. `id`: `totem.token`, or `node#0` for the first node. */
async function show(id: string, withFocus = true): Promise<void> {
  const find = (): HTMLElement | null =>
    form.value?.querySelector<HTMLElement>(`[data-setting="${CSS.escape(id)}"]`) ?? null;
  search.value = '';
  await nextTick();
  if (find() === null) {
    // The file does not have it: the search shows all settings.
    search.value = id.replace(/#.*/, '');
    await nextTick();
  }
  const field = find();
  field?.scrollIntoView({ block: 'center' });
  if (withFocus)
    field?.querySelector<HTMLElement>('input, select, button[role=switch]')?.focus({ preventScroll: true });
}

/** Shows the field that a problem is about. */
function showProblem(problem: Diagnostic): void {
  const { ofSetting, ofNode } = placed.value;
  const [setting] = [...ofSetting].find(([, list]) => list.includes(problem)) ?? [];
  const [node] = [...ofNode].find(([, list]) => list.includes(problem)) ?? [];
  if (setting !== undefined) void show(setting);
  else if (node !== undefined) void show(`node#${node}`);
  else form.value?.scrollTo({ top: 0 });
}
defineExpose({ show, showProblem });
</script>

<template>
  <div ref="form" class="form" data-testid="conf-form">
    <div class="row-1">
      <TextInput
        v-model="search"
        type="search"
        class="search"
        placeholder="Search all settings"
        aria-label="Search all settings"
        data-testid="form-search"
      />
      <IconButton label="Undo" :icon="Undo2" :disabled="!undoable.undo" data-testid="form-undo" @click="emit('undo')" />
      <IconButton label="Redo" :icon="Redo2" :disabled="!undoable.redo" data-testid="form-redo" @click="emit('redo')" />
    </div>
    <Banner v-if="refusal !== null" tone="bad">Not changed: {{ withoutFullStop(refusal) }}.</Banner>
    <div v-if="placed.others.length > 0" class="card whole" data-testid="form-problems">
      <ProblemList
        :problems="placed.others"
        @fix="(problem) => emit('fix', problem)"
        @reveal="({ line }) => emit('reveal', line)"
      />
    </div>

    <section v-if="searching" aria-label="Settings found">
      <p v-if="found.length === 0" class="muted">No setting matches "{{ search }}".</p>
      <div v-else class="card">
        <SettingRow
          v-for="setting in found"
          :key="setting.id"
          :setting="setting"
          :situation="situation"
          :problems="problemsOf(setting)"
          @set="(value) => set(setting, value)"
          @fix="(problem) => emit('fix', problem)"
          @reveal="(line) => emit('reveal', line)"
        />
      </div>
    </section>
    <template v-else>
      <section aria-label="Common settings">
        <div class="card">
          <template v-for="setting in common" :key="setting.id">
            <SettingRow
              :setting="setting"
              :situation="situation"
              :problems="problemsOf(setting)"
              @set="(value) => set(setting, value)"
              @fix="(problem) => emit('fix', problem)"
              @reveal="(line) => emit('reveal', line)"
            >
              <template v-if="setting.id === 'totem.secauth'" #default="{ id, describedBy }">
                <SelectInput
                  :id="id"
                  :model-value="protection"
                  :options="protections"
                  :aria-describedby="describedBy"
                  data-testid="form-encryption"
                  @update:model-value="(wanted) => (text = protect(text, wanted))"
                />
              </template>
            </SettingRow>
          </template>
        </div>
      </section>

      <section>
        <header class="head">
          <h2>Nodes</h2>
          <span class="row-2">
            <Button size="s" :icon="Plus" data-testid="form-add-link" @click="emit('addLink')">Add link</Button>
            <Button size="s" :icon="Plus" data-testid="form-add-node" @click="newNode()">Add node</Button>
          </span>
        </header>
        <NodeTable
          v-model="text"
          :facts="facts"
          :links="situation.links"
          :machines="machines"
          :problems="placed.ofNode"
          @refuse="(reason) => (refusal = reason)"
          @fix="(problem) => emit('fix', problem)"
          @reveal="(line) => emit('reveal', line)"
        />
      </section>

      <section>
        <header class="head">
          <h2>Other settings in this file</h2>
        </header>
        <div v-if="others.length > 0" class="card">
          <SettingRow
            v-for="setting in others"
            :key="setting.id"
            :setting="setting"
            :situation="situation"
            :problems="problemsOf(setting)"
            @set="(value) => set(setting, value)"
            @fix="(problem) => emit('fix', problem)"
            @reveal="(line) => emit('reveal', line)"
          />
        </div>
        <p class="muted after">All other settings have their defaults. Search to find and change them.</p>
      </section>
    </template>
  </div>
</template>

<style scoped>
.form {
  container: form / inline-size;
  display: flex;
  flex-direction: column;
  gap: var(--gap-5);
  height: 100%;
  padding: var(--gap-4) var(--gap-6) var(--gap-10);
  overflow-y: auto;
}

.form > * {
  flex: none;
  width: 100%;
  max-width: 960px;
}

.search {
  flex: 1;
  max-width: 360px;
  margin-right: auto;
}

.card {
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
  background: var(--surface);
}

.whole {
  padding: var(--gap-3) var(--gap-4);
}

.head {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: 28px;
  margin-bottom: var(--gap-2);
}

h2 {
  font: var(--type-l);
  font-weight: 600;
}

.after {
  margin-top: var(--gap-3);
}
</style>

<script setup lang="ts">
import { BrickWallShield, FileX, RefreshCw, RotateCcw, Send } from '@lucide/vue';
import { computed, nextTick, ref, shallowRef, useTemplateRef, watch } from 'vue';
import { applyEdits, type Diagnostic } from '../../../agent/core/conf/index.ts';
import {
  diagnoseFirewall,
  firewallOutline,
  guestFile,
  guestOfFile,
  kindOfFile as kindOf,
} from '../../../agent/core/firewall/conf/index.ts';
import type { ClusterView, FirewallState } from '../../../electron/host/api.ts';
import UndoButton from '../../shared/drafts/UndoButton.vue';
import DiffPane from '../../shared/editor/DiffPane.vue';
import EditorPane from '../../shared/editor/EditorPane.vue';
import EditorLayout from '../../shared/editor/EditorLayout.vue';
import Outline from '../../shared/editor/Outline.vue';
import ProblemList from '../../shared/editor/ProblemList.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useRegularLook } from '../../shared/design/environment.ts';
import ConflictDialog from '../files/ConflictDialog.vue';
import { goTo, route, type Target } from '../../shared/routing/route.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Tabs from '../../shared/ui/Tabs.vue';
import {
  ALWAYS_LET_THROUGH,
  CLUSTER_FILE,
  fileOfNode,
  guestWords,
  nodeOfFile,
  ownerOfFile,
} from '../../shared/words/firewall-words.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import ApplyFirewall from './ApplyFirewall.vue';
import AskLine from './AskLine.vue';
import { firstFile } from './edit-text.ts';
import FirewallWarnings from './FirewallWarnings.vue';
import { givenRules, givenWarnings, tellingNode, transitionWarnings } from './given-rules.ts';
import NodeStates from './NodeStates.vue';
import { useFirewallFiles } from './open-files.ts';
import { useOwnApply } from './own-apply.ts';
import RulesPane from './RulesPane.vue';

/** The firewall of one cluster: the question, the file of all nodes and those of single ones. */
const { cluster, hostId, onProxmox } = defineProps<{ cluster: ClusterView; hostId: string; onProxmox: boolean }>();

const toasts = useToasts();
const files = useFirewallFiles(cluster.id, () => hostId);
const names = computed(() => cluster.members.map(({ name }) => name));
const state = shallowRef<FirewallState | null>(null);
const guests = computed(() => state.value?.guests ?? []);
const guestStates = computed(() =>
  guests.value.filter(({ hasFile }) => hasFile).map((one) => ({ ...one, node: guestWords(one.vmid) })),
);
const held = computed(() => guests.value.filter(({ isHeld }) => isHeld === true).map(({ vmid }) => vmid));

// --- the file that is shown ---

/** Null for the rules of all nodes. */
const node = computed(() => {
  const { rest, screen } = route.value;
  return screen === 'firewall' && names.value.includes(rest) ? rest : null;
});
/** The number of the guest whose rules are shown. */
const guest = computed(() => {
  const { rest, screen } = route.value;
  return screen === 'firewall' && node.value === null && !onProxmox ? guestOfFile(`firewall/${rest}.fw`) : null;
});
const path = computed(() => {
  if (guest.value !== null) return guestFile(guest.value);
  return node.value === null ? CLUSTER_FILE : fileOfNode(node.value);
});
const clusterFile = files.open(CLUSTER_FILE);
const file = shallowRef(clusterFile);
watch(path, (now) => (file.value = files.open(now)), { immediate: true, flush: 'sync' });
const shownNode = computed({
  get: () => ownerOfFile(path.value),
  set: (name) => goTo({ screen: 'firewall', rest: name }),
});
const switchedStates = computed(() =>
  (guest.value === null
    ? (state.value?.nodes ?? []).filter((one) => node.value === null || one.node === node.value)
    : guests.value.filter(({ vmid }) => vmid === guest.value)
  ).map((one) => one.state),
);
const markOf = (of: string): string => (files.edits.value.some((one) => one.path === of) ? ' (edited)' : '');
/** A file may be there before its guest, or after it. */
const guestNumbers = computed(() => [...new Set([...guests.value.map(({ vmid }) => vmid), guest.value ?? []].flat())]);
const places = computed(() => [
  { value: '', text: 'all nodes' + markOf(CLUSTER_FILE) },
  ...names.value.map((name) => ({ value: name, text: `only ${name}` + markOf(fileOfNode(name)) })),
  ...guestNumbers.value.map((vmid) => ({
    value: String(vmid),
    text: guestWords(vmid, guests.value.find((one) => one.vmid === vmid)?.name) + markOf(guestFile(vmid)),
  })),
]);
const text = computed({
  get: () => file.value.text.value,
  set: (next) => {
    // An empty file would be written where there is none.
    if (next === '' && file.value.present.value?.digest === null) file.value.discard();
    else file.value.text.value = next;
  },
});
const clusterText = computed(() => clusterFile.text.value);
const problems = computed(() => problemsOf(path.value, text.value));
const before = computed(() => {
  const contents = file.value.present.value?.contents;
  return contents?.kind === 'text' ? contents.text : '';
});
const isText = computed(() => file.value.present.value?.contents.kind === 'text');

const AS_TEXT = 'ringmaster.edits-firewall-as-text';
const tab = ref<'rules' | 'text' | 'compare'>(localStorage.getItem(AS_TEXT) === 'yes' ? 'text' : 'rules');
watch(tab, (now) => {
  if (now !== 'compare') localStorage.setItem(AS_TEXT, now === 'text' ? 'yes' : 'no');
});
const tabs = computed(() => [
  { value: 'rules' as const, text: 'Rules', testId: 'firewall-rules-tab' },
  { value: 'text' as const, text: 'Text', testId: 'firewall-text-tab' },
  {
    value: 'compare' as const,
    text: 'Compare',
    testId: 'firewall-compare-tab',
    ...(file.value.changed.value && { note: 'edited' }),
  },
]);
/** Somebody wants to write the first file alone. */
const writesAlone = ref(false);
const isEmpty = computed(
  () =>
    path.value === CLUSTER_FILE &&
    isText.value &&
    text.value.trim() === '' &&
    !file.value.changed.value &&
    !writesAlone.value,
);

// --- a line that is to be shown, once its file is there ---

const editor = useTemplateRef<InstanceType<typeof EditorPane>>('editor');
const wanted = shallowRef<{ readonly path: string; readonly line: number } | null>(null);
function reveal(where: string, line: number): void {
  if (where !== path.value) goTo({ screen: 'firewall', rest: ownerOfFile(where) });
  tab.value = 'text';
  wanted.value = { path: where, line };
}
watch(
  [wanted, editor, () => file.value.present.value],
  async () => {
    if (wanted.value?.path !== path.value || editor.value === null || file.value.present.value === null) return;
    const { line } = wanted.value;
    wanted.value = null;
    // A new editor has its text after this.
    await nextTick();
    editor.value.reveal(line, 1);
  },
  { flush: 'post' },
);
/** The address can name a line: `#/firewall/pve2?line=4`. */
watch(
  () => route.value,
  ({ query: { line }, screen }) => {
    if (screen === 'firewall' && /^[1-9][0-9]*$/.test(line ?? '')) reveal(path.value, Number(line));
  },
  { immediate: true },
);
const addressOf = (line: number): Target => ({
  screen: 'firewall',
  rest: ownerOfFile(path.value),
  query: { line: String(line) },
});

// --- the nodes, and a change that is on trial ---

const looking = useCall();
const { begin, isApplying } = useOwnApply();
const look = (): Promise<void> =>
  looking.runLatest(async () => {
    state.value = await backend.firewall(cluster.id);
  });
watch(
  isApplying,
  (now) => {
    void look();
    // The cluster has the files now, or the old ones.
    if (!now) void files.load();
  },
  { immediate: true },
);
/** Proxmox VE compiles all rules to tell its state. */
const TURNS_ON_PROXMOX = 8;
let turns = 0;
useRegularLook(async () => {
  turns += 1;
  if (!onProxmox || turns % TURNS_ON_PROXMOX === 0) await look();
  // Nobody tells of changes there. During a trial the files hold the edit, which must outlive a rollback.
  if (onProxmox && !isApplying.value) await files.load();
});

// --- what the texts mean on the nodes ---

/** A text, so that a look at the nodes that finds the same ports does not check the files again. */
const sshPorts = computed(() =>
  [...new Set(state.value?.nodes.flatMap(({ surroundings }) => surroundings?.sshPorts ?? []))].join(),
);
// The file of any node may let a needed flow through, or block it.
const hasFlows = computed(() => onProxmox || (state.value?.flows ?? []).length > 0);
watch([names, hasFlows], ([all, has]) => has && all.forEach((name) => files.open(fileOfNode(name))), {
  immediate: true,
});
/** Keeps its identity while the nodes say the same, for the same reason. */
const network = computed<Pick<FirewallState, 'flows' | 'nodes'>>((before) => {
  const now = { flows: state.value?.flows ?? [], nodes: state.value?.nodes ?? [] };
  return before !== undefined && JSON.stringify(before) === JSON.stringify(now) ? before : now;
});
function problemsOf(of: string, written: string): Diagnostic[] {
  const found = diagnoseFirewall(written, {
    file: kindOf(of),
    cluster: clusterText.value,
    onProxmox,
    ...(sshPorts.value !== '' && { sshPorts: sshPorts.value.split(',').map(Number) }),
  });
  if (kindOf(of) === 'guest.fw') return found;
  const textOf = (one: string): string => (one === of ? written : files.open(one).text.value);
  const textsOf = (name: string | null) => ({
    cluster: textOf(CLUSTER_FILE),
    host: name === null ? '' : textOf(fileOfNode(name)),
  });
  return [...found, ...givenWarnings(nodeOfFile(of), textsOf, cluster, network.value)].sort((a, b) => a.line - b.line);
}
const given = computed(() => {
  if (guest.value !== null) return null;
  const shown = { cluster: clusterText.value, host: node.value === null ? '' : text.value };
  return givenRules(shown, cluster, tellingNode(state.value?.nodes ?? [], node.value));
});
function presentText(of: string): string {
  const contents = files.open(of).present.value?.contents;
  return contents?.kind === 'text' ? contents.text : '';
}
/** cluster.fw is in force also when only the file of a node changes. */
const warnings = computed(() => [
  ...transitionWarnings({ before: presentText, after: (of) => files.open(of).text.value }, cluster, network.value).map(
    (problem) => ({ path: CLUSTER_FILE, problem }),
  ),
  ...[...new Set([CLUSTER_FILE, ...files.edits.value.map((edit) => edit.path)])].flatMap((of) =>
    problemsOf(of, files.open(of).text.value)
      .filter(({ severity }) => severity === 'warning')
      .map((problem) => ({ path: of, problem })),
  ),
]);

function fix(of: string, problem: Diagnostic): void {
  if (problem.fix === null) return;
  if (readOnly.value !== null) return void toasts.show('warn', readOnly.value);
  const { text: written } = files.open(of);
  written.value = applyEdits(written.value, problem.fix.edits);
}

// --- applying ---

const applying = ref(false);
const comparing = ref(false);
const readOnly = computed(() => {
  if (isApplying.value) return 'New rules are waiting for confirmation. Keep them or roll them back first.';
  return whyNotNow('apply-firewall', cluster.id);
});
/** The edits. Without any, a file that a node or guest does not follow since an upgrade can be applied as it is. */
const toApply = computed(() => {
  const isRefused = [...(state.value?.nodes ?? []), ...guests.value].some((one) => one.refusal?.path === path.value);
  const seen = file.value.present.value?.digest ?? null;
  if (files.edits.value.length > 0 || onProxmox || !isRefused || seen === null) return files.edits.value;
  return [{ path: path.value, text: text.value, seen }];
});
const faulty = computed(
  () =>
    toApply.value.find(({ path: edited, text: written }) =>
      diagnoseFirewall(written, { file: kindOf(edited), cluster: clusterText.value }).some(
        ({ severity }) => severity === 'error',
      ),
    )?.path ?? null,
);
const changedByOthers = (path: string): string => `Someone else has changed ${path} since you started editing it.`;
const whyNotApply = computed(() => {
  if (readOnly.value !== null) return readOnly.value;
  if (toApply.value.length === 0) return 'There are no changes to apply';
  if (files.overtaken.value !== null) return changedByOthers(files.overtaken.value);
  return faulty.value === null ? null : `Fix the errors in ${faulty.value} first`;
});
const edits = computed(() => toApply.value.map((edit) => ({ ...edit, before: presentText(edit.path) })));

function started(operation: string): void {
  begin(operation);
  applying.value = false;
}

function compareTheirs(): void {
  const theirs = files.overtaken.value;
  if (theirs !== null && theirs !== path.value) goTo({ screen: 'firewall', rest: ownerOfFile(theirs) });
  comparing.value = true;
}
</script>

<template>
  <ScreenFrame title="Firewall" :subtitle="`Cluster-wide firewall of ${cluster.name}`">
    <template #actions>
      <label class="of">
        <span class="muted">Rules for</span>
        <SelectInput v-model="shownNode" :options="places" data-testid="firewall-file" />
      </label>
      <UndoButton v-if="file.canUndoDiscard.value && !isApplying" @click="file.undoDiscard()" />
      <Button
        variant="ghost"
        :icon="RotateCcw"
        :disabled="!file.changed.value || isApplying"
        data-testid="firewall-discard"
        @click="file.discard()"
      >
        Discard changes
      </Button>
      <Button
        variant="primary"
        :icon="Send"
        :disabled="whyNotApply !== null"
        :title="whyNotApply ?? 'Review the changes before they are applied'"
        data-testid="firewall-apply"
        @click="applying = true"
      >
        Apply…
      </Button>
    </template>

    <Loading v-if="clusterFile.present.value === null && clusterFile.failure.value === null" />
    <EmptyState v-else-if="isEmpty" :icon="BrickWallShield" title="No firewall yet">
      Start with rules that block all incoming traffic except
      {{ onProxmox ? 'SSH, ping and the Proxmox VE web interface' : 'SSH and ping' }}. Nothing changes on the nodes
      until you apply them. {{ onProxmox ? '' : ALWAYS_LET_THROUGH }}
      <template #action>
        <Button
          variant="primary"
          :disabled="readOnly !== null"
          :title="readOnly ?? undefined"
          data-testid="first-firewall"
          @click="text = firstFile(onProxmox)"
        >
          Create initial rules
        </Button>
        <Button variant="ghost" @click="((writesAlone = true), (tab = 'text'))">Start with an empty file</Button>
      </template>
    </EmptyState>
    <EditorLayout v-else side-label="Firewall status">
      <AskLine
        :about="path === CLUSTER_FILE ? null : shownNode"
        :guests="guestNumbers.map(String)"
        :cluster-id="cluster.id"
        :nodes="names"
        :files="files.edits.value"
        @reveal="reveal"
      />
      <Banner v-if="onProxmox" class="banner">
        The Proxmox VE firewall enforces these rules. Ringmaster applies changes with automatic rollback.
      </Banner>
      <Banner v-if="held.length > 0" tone="warn" class="banner" data-testid="firewall-held">
        The rules for {{ held.map((vmid) => guestWords(vmid)).join(', ') }} are not active: they were written before an
        upgrade, and the previous agent ignored them. Review them, then apply them.
        <template v-if="guest === null || !held.includes(guest)" #action>
          <Button size="s" @click="shownNode = String(held[0])">Show guest {{ held[0] }}</Button>
        </template>
      </Banner>
      <Banner v-if="files.overtaken.value !== null" tone="warn" class="banner" data-testid="firewall-overtaken">
        {{ changedByOthers(files.overtaken.value) }}
        <template #action><Button size="s" @click="compareTheirs()">Compare…</Button></template>
      </Banner>
      <Loading v-if="file.present.value === null && file.failure.value === null" />
      <EmptyState v-else-if="file.present.value === null" :icon="FileX" title="Could not read the file" tone="bad">
        {{ file.failure.value }}
        <template #action><Button :icon="RefreshCw" @click="file.load()">Try again</Button></template>
      </EmptyState>
      <EmptyState v-else-if="!isText" :icon="FileX" title="Could not read the file" tone="bad">
        /etc/pve/{{ path }} is not a text file.
      </EmptyState>
      <Tabs v-else v-model="tab" :tabs="tabs" :keep="['text']" label="View" class="tabs">
        <template #rules>
          <RulesPane
            v-model="text"
            :cluster="clusterText"
            :node="node"
            :guest="guest === null ? null : (guests.find(({ vmid }) => vmid === guest) ?? { vmid: guest, cards: [] })"
            :on-proxmox="onProxmox"
            :given="given"
            :problems="problems"
            :disabled="readOnly !== null"
            :is-edited="markOf(path) !== ''"
            :states="switchedStates"
            @reveal="(line) => reveal(path, line)"
          />
        </template>
        <template #text>
          <EditorPane
            ref="editor"
            :key="path"
            v-model="text"
            :problems="problems"
            :file-key="path"
            :name="path"
            :language="kindOf(path)"
            :companion="path === CLUSTER_FILE ? '' : clusterText"
            :address-of="addressOf"
            :read-only="readOnly"
            @review="tab = 'compare'"
          />
        </template>
        <template #compare>
          <DiffPane :before="before" :after="text" :language="kindOf(path)" :names="['Current', 'Your changes']" />
        </template>
      </Tabs>
      <template #side>
        <section v-if="tab === 'text'">
          <h2>Outline</h2>
          <Outline :items="firewallOutline(text)" @reveal="(line) => reveal(path, line)" />
        </section>
        <section>
          <h2>Problems</h2>
          <ProblemList :problems="problems" @reveal="({ line }) => reveal(path, line)" @fix="(one) => fix(path, one)" />
        </section>
        <section>
          <h2>Nodes</h2>
          <NodeStates v-if="state !== null" :nodes="state.nodes" :on-proxmox="onProxmox" @reveal="reveal" />
          <p v-else class="muted">{{ looking.error.value ?? 'Checking…' }}</p>
        </section>
        <section v-if="guestStates.length > 0">
          <h2>Guests</h2>
          <NodeStates :nodes="guestStates" :on-proxmox="false" data-testid="firewall-guests" @reveal="reveal" />
        </section>
      </template>
    </EditorLayout>
    <ApplyFirewall
      v-if="applying"
      :cluster="cluster"
      :edits="edits"
      :on-proxmox="onProxmox"
      @started="started"
      @close="applying = false"
    >
      <FirewallWarnings :warnings="warnings" @fix="fix" />
    </ApplyFirewall>
    <ConflictDialog
      v-if="comparing"
      :name="path"
      :present="file.present.value?.digest === null ? null : before"
      :edit="text"
      :language="kindOf(path)"
      @close="comparing = false"
      @keep="(file.keepEdit(), (comparing = false))"
      @discard="(file.discard(), (comparing = false))"
    />
  </ScreenFrame>
</template>

<style scoped>
.of {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  white-space: nowrap;
}

.banner {
  margin: var(--gap-2) var(--gap-6);
}

.tabs {
  flex: 1;
  min-height: 0;
}

.tabs :deep(> [role='tablist']) {
  padding: 0 var(--gap-6);
}
</style>

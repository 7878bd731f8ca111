<script setup lang="ts">
import { FileX, History, RotateCcw, Send } from '@lucide/vue';
import { computed, ref, shallowRef, useTemplateRef, watch } from 'vue';
import { BUNDLED } from '../../agent/core/conf/engines.ts';
import {
  isOldDialect,
  reviewChange,
  withoutVersion,
  type Machine,
  type ReviewFacts,
} from '../../agent/core/conf/index.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import ApplyDialog from '../apply/ApplyDialog.vue';
import ConfHistoryDialog from '../apply/ConfHistoryDialog.vue';
import { knownFactsOf } from '../apply/known-facts.ts';
import { describeRollbacks, rollbackCause, whyVersionSkips } from '../apply/last-rollback.ts';
import EarlierDraft from '../drafts/EarlierDraft.vue';
import { goTo, onAsked, route } from '../routing/route.ts';
import { onOfferedConf } from '../routing/set-aside-link.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { canRepair, offerRepair, openRepair } from '../stores/repair-offer.ts';
import Badge from '../ui/Badge.vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import Loading from '../ui/Loading.vue';
import ScreenFrame from '../ui/ScreenFrame.vue';
import { steady } from '../ui/steady.ts';
import { isOnTrial } from '../words/trial-words.ts';
import ComparePane from './ComparePane.vue';
import ConfEditor from './ConfEditor.vue';
import { useClusterFiles } from './document/cluster-files.ts';
import { announced } from './edit-state.ts';
import { followHistory } from './history.ts';
import { LOCAL_FILE } from './local-file.ts';
import { followMachines } from './machines.ts';
import JoinNodeDialog from './membership/JoinNodeDialog.vue';
import ProcedureButtons from './membership/ProcedureButtons.vue';
import { useProcedures } from './membership/procedures.ts';
import NodeVersions from './NodeVersions.vue';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';
import OvertakenEdit from './OvertakenEdit.vue';
import { useClusterProfile } from './profile.ts';
import RejectedConf from './RejectedConf.vue';
import { useConfEditor } from './store.ts';

/** Edits the corosync.conf of a cluster, and applies it. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const dialogs = useDialogs();
const store = useConfEditor();
const procedures = useProcedures();
const { send } = store;
const view = computed(() => store.view);
const opened = computed(() => view.value?.opened ?? null);
const text = computed({ get: () => view.value?.text ?? '', set: (typed) => send({ kind: 'typed', text: typed }) });
const origin = computed(() => view.value?.origin ?? '');
const changed = computed(() => view.value?.isChanged === true);
/** The text differs from the cluster's file, also while its apply is on the way. */
const differs = computed(() => changed.value || view.value?.isSent === true);
const raised = computed(() => (view.value === null ? { text: '', version: 0 } : announced(view.value)));
/** Only the user's changes are counted and checked, and not what somebody else has changed meanwhile. */
const against = computed(() => (store.overtaken === null ? (opened.value?.file.text ?? '') : origin.value));
const machines = shallowRef<readonly Machine[]>([]);
followMachines(machines, () => ({
  clusterId: opened.value?.clusterId ?? null,
  text: text.value,
  running: opened.value?.file.text ?? '',
  isChanged: changed.value,
}));
/** A snapshot comes every second, and most change none of these facts. */
const known = steady(() => knownFactsOf(cluster));
const profile = useClusterProfile(() => cluster.id);
const facts = computed((): ReviewFacts => ({
  ...known.value,
  running: against.value,
  raisesVersion: true,
  profile: profile.value || undefined,
}));
const onTrial = computed(() => isOnTrial(cluster));
const history = followHistory(() => ({ cluster, opened: opened.value, isChanged: changed.value }));
const review = computed(() => reviewChange(text.value, { ...facts.value, machines: machines.value }));
const rollback = computed(() =>
  changed.value && !onTrial.value && review.value.isComplete
    ? rollbackCause(history.value, text.value, cluster.applyCheck === undefined)
    : null,
);
const shownReview = computed(() => ({
  ...review.value,
  problems: [...(rollback.value?.diagnostics ?? []), ...review.value.problems],
}));
const errors = computed(() => shownReview.value.problems.filter(({ severity }) => severity === 'error').length);
const offersProcedures = computed(
  () => changed.value && store.overtaken === null && !store.isProcedureRunning && review.value.isComplete,
);
/** Undo must not bring back the settings of another file. */
const undoKey = computed(() => withoutVersion(origin.value));

const showApply = ref(false);
/** Part of the address, so that other pages lead to it. */
const showHistory = computed({
  get: () => route.value.screen === 'configuration' && route.value.query['history'] !== undefined,
  set: (shown) => {
    const { history: _, ...query } = route.value.query;
    goTo({ ...route.value, query: shown ? { ...query, history: 'yes' } : query }, true);
  },
});
const editor = useTemplateRef('editor');

const version = computed(() => opened.value?.file.configVersion ?? null);
const versionStep = steady(() => {
  if (!differs.value || opened.value === null || raised.value.version === 0) return null;
  const why = changed.value ? whyVersionSkips(history.value, version.value ?? 0, opened.value.nextVersion) : null;
  return { from: version.value, to: raised.value.version, why };
});
const readOnly = computed(() => cluster.writability === 'read-only');
/** During a trial the nodes regain quorum by themselves. */
const repair = computed(() => offerRepair(cluster));
/** An edit of an outdated file would undo somebody else's change. */
const stuckRepair = computed(() =>
  changed.value && view.value?.isOvertaken === false && canRepair(cluster)
    ? { text: 'Install the edit…', run: () => openRepair(cluster.id, { text: raised.value.text }) }
    : repair.value,
);
const isStuck = computed(() => readOnly.value && !onTrial.value && cluster.adopted?.readOnly === undefined);
const whyNotApply = computed(() => {
  if (cluster.adopted?.readOnly !== undefined) return cluster.adopted.readOnly;
  if (view.value?.isSent === true) return 'Your edit is being applied.';
  if (!changed.value) return 'No changes to apply.';
  if (errors.value > 0) return 'Fix the errors first.';
  if (onTrial.value || cluster.apply !== null)
    return 'Another change is waiting for confirmation. Keep it or roll it back first.';
  if (readOnly.value) return 'The cluster is read-only.';
  if (store.failure !== null) return 'The cluster’s corosync.conf cannot currently be read.';
  if (store.isProcedureRunning) return 'Wait until the running procedure has finished.';
  if (store.overtaken !== null) return 'Someone else changed the file. Merge or discard your edit first.';
  return null;
});
const rejectedConf = computed(() => (onTrial.value ? null : cluster.rejectedConf));
/** Without quorum each node rolls back by its own clock, and /etc/pve keeps the file of the trial. */
const runsInstead = computed(() => {
  const running = cluster.members.flatMap(({ runningVersion }) => runningVersion ?? []);
  const isUnexplained = isStuck.value && rejectedConf.value === null && cluster.apply === null;
  return isUnexplained && version.value !== null && !running.includes(version.value) ? (running[0] ?? null) : null;
});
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
const keepsRings = computed(() => cluster.engine === BUNDLED && isOldDialect(opened.value?.file.text ?? ''));

const { importFile, importText } = useClusterFiles({
  state: () => ({
    name: cluster.name,
    isChanged: changed.value,
    text: raised.value.text,
    whyNotApply: whyNotApply.value,
  }),
  review: apply,
  setText: (imported) => (text.value = imported),
});

/** Loads an old version into the editor. */
async function loadVersion(old: string): Promise<void> {
  showHistory.value = false;
  if (await importText(old)) await editor.value?.show('compare');
}

onOfferedConf(loadVersion, () => opened.value !== null && editor.value !== null);

function apply(): void {
  // An apply that was refused elsewhere has used up a version, and has changed nothing else.
  send({ kind: 'cluster-changed' });
  showApply.value = true;
}
onAsked('apply', apply, () => whyNotApply.value === null);
// The banner then says what has happened.
watch([() => store.overtaken !== null, () => cluster.id], () => (showApply.value = false));

watch(
  () => cluster.id,
  () => (procedures.joinRequest = null),
);

function started(planned: string): void {
  send({ kind: 'apply-started', text: planned });
  showApply.value = false;
  editor.value?.leaveComparison();
}

/** An address can name a setting, `#/configuration/totem.token`, a line, or a view. A file that is read again changes no view. */
watch(
  [route, () => editor.value !== null] as const,
  ([{ screen, rest }]) => {
    if (screen === 'configuration' && rest !== '' && rest !== LOCAL_FILE) void editor.value?.show(rest);
  },
  { immediate: true },
);
</script>

<template>
  <ScreenFrame title="Configuration" :subtitle="`corosync.conf of ${cluster.name}`">
    <template v-if="opened !== null" #actions>
      <span class="version" data-testid="conf-version">
        config_version
        <Badge>{{ version ?? 'none' }}</Badge>
        <template v-if="versionStep !== null">→ <Badge tone="accent">{{ raised.version }}</Badge></template>
      </span>
      <OpenMenu is-cluster @import-text="importText" @import-file="importFile" />
      <Button
        v-if="cluster.capabilities.isLive"
        variant="ghost"
        :icon="History"
        data-testid="conf-history"
        @click="showHistory = true"
        >History</Button
      >
      <Button variant="ghost" :icon="RotateCcw" :disabled="!changed" @click="send({ kind: 'discarded' })"
        >Discard changes</Button
      >
      <Button
        v-if="cluster.capabilities.isLive"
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

    <Loading v-if="view === null && store.failure === null" text="Opening corosync.conf" />
    <EmptyState
      v-else-if="view === null || opened === null"
      :icon="FileX"
      title="corosync.conf could not be opened"
      tone="bad"
    >
      {{ store.failure }} The app keeps trying.
      <template v-if="repair !== null" #action>
        <Button variant="primary" data-testid="conf-repair" @click="repair.run()">{{ repair.text }}</Button>
      </template>
    </EmptyState>
    <div v-else class="stack-0 full-height">
      <OldDialect v-if="!keepsRings" v-model="text" :engine="cluster.engine" class="banner" />
      <Banner v-if="isStuck" tone="quiet" class="banner" data-testid="conf-no-quorum">
        Applying a change requires quorum. Without quorum, a repair can install your edit.
        <template v-if="stuckRepair !== null" #action>
          <Button size="s" data-testid="conf-repair" @click="stuckRepair.run()">{{ stuckRepair.text }}</Button>
        </template>
      </Banner>
      <Banner v-if="runsInstead !== null" tone="warn" class="banner" data-testid="conf-not-in-effect">
        /etc/pve has version {{ version }}, but the reachable nodes run version {{ runsInstead }}.
      </Banner>
      <RejectedConf v-if="rejectedConf !== null" :conf="rejectedConf" class="banner">
        <Button v-if="rejectedLine !== null" size="s" @click="editor?.show(String(rejectedLine))">
          Show line {{ rejectedLine }}
        </Button>
        <Button v-if="working !== null" size="s" data-testid="take-working" @click="loadVersion(working.text)">
          Restore version {{ working.configVersion ?? '?' }}
        </Button>
      </RejectedConf>
      <Banner v-if="store.failure !== null" tone="warn" class="banner" data-testid="conf-unread">
        The cluster’s corosync.conf may have changed, but cannot currently be read. {{ store.failure }}
      </Banner>
      <div v-if="view.offered !== null" class="banner">
        <EarlierDraft
          :draft="view.offered"
          :present="opened.file.text"
          @take="send({ kind: 'earlier-taken' })"
          @discard="send({ kind: 'earlier-deleted' })"
        />
      </div>
      <Banner v-if="store.isProcedureRunning && changed" tone="quiet" class="banner" data-testid="conf-procedure-runs">
        A procedure is changing corosync.conf. When it finishes, your draft is merged with the new file.
      </Banner>
      <OvertakenEdit
        v-else-if="store.overtaken !== null"
        :overtaken="store.overtaken"
        :version="version"
        class="banner"
        @merge="(winner) => send({ kind: 'merged', winner })"
        @discard="send({ kind: 'discarded' })"
      />
      <Banner v-if="rollback !== null" tone="quiet" class="banner" data-testid="conf-rolled-back">
        {{ rollback.sentence }} Your edit has been preserved.
      </Banner>
      <ConfEditor
        ref="editor"
        v-model="text"
        v-model:profile="profile"
        :origin="against"
        :facts="facts"
        :review="shownReview"
        :file-key="opened.clusterId"
        :undo-key="undoKey"
        :cluster="cluster"
        :machines="machines"
        :version="versionStep"
      >
        <template #compare><ComparePane :opened="opened" :edit="differs ? raised.text : null" /></template>
        <template #procedures>
          <ProcedureButtons v-if="offersProcedures" :cluster="cluster" :running="origin" :draft="text" />
        </template>
        <template #status><NodeVersions :cluster="cluster" :version="version" /></template>
        <template #link="{ link, close }">
          <Button
            v-if="cluster.capabilities.changeLive"
            size="s"
            :disabled="readOnly || changed"
            :title="changed ? 'Apply or discard your edit first.' : 'Step by step, while the cluster keeps running'"
            data-testid="open-addresses"
            @click="(close(), dialogs.open({ kind: 'addresses', clusterId: cluster.id, link }))"
          >
            Change addresses live…
          </Button>
        </template>
      </ConfEditor>
    </div>
    <ApplyDialog
      v-if="showApply && opened !== null"
      :cluster="cluster"
      :text="raised.text"
      :current="opened.file.text"
      :digest="opened.file.digest"
      :machines="machines"
      :profile="facts.profile"
      :problems="shownReview.problems"
      :rollbacks="describeRollbacks(history, opened.file.text, text)"
      @started="started"
      @close="showApply = false"
    />
    <JoinNodeDialog
      v-if="procedures.joinRequest !== null && opened !== null"
      v-model:draft="text"
      :cluster="cluster"
      :running="opened.file.text"
      :typed="procedures.joinRequest.typed"
      @close="procedures.joinRequest = null"
    />
    <ConfHistoryDialog
      v-if="showHistory"
      :cluster-id="cluster.id"
      :cluster-name="cluster.name"
      :is-kept-by-nodes="cluster.capabilities.keepTaskLog"
      @take="loadVersion"
      @close="showHistory = false"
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

@media (max-width: 900px) {
  .version {
    display: none;
  }
}
</style>

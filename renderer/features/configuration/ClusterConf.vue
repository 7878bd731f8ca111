<script setup lang="ts">
import { FileX, History, RotateCcw, Send } from '@lucide/vue';
import { storeToRefs } from 'pinia';
import { computed, useTemplateRef, watch } from 'vue';
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { isOldDialect } from '../../../agent/core/conf/index.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import ConfHistoryDialog from '../apply/ConfHistoryDialog.vue';
import { whyVersionSkips } from '../apply/last-rollback.ts';
import EarlierDraft from '../../shared/drafts/EarlierDraft.vue';
import UndoButton from '../../shared/drafts/UndoButton.vue';
import { goTo, onAsked, route } from '../../shared/routing/route.ts';
import { onOfferedConf } from '../../shared/routing/set-aside-link.ts';
import { canRepair } from '../../shared/stores/repair-buttons.ts';
import { offerRepair, openRepair, readPageState } from '../../shared/stores/repair-offer.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { steady } from '../../shared/ui/steady.ts';
import { isOnTrial } from '../../shared/words/trial-words.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useClusterDraft } from './cluster-draft.ts';
import ComparePane from './ComparePane.vue';
import ConfEditor from './ConfEditor.vue';
import { useClusterFiles } from './document/cluster-files.ts';
import { LOCAL_FILE } from './local-file.ts';
import ProcedureButtons from './membership/ProcedureButtons.vue';
import NodeVersions from './NodeVersions.vue';
import OldDialect from './OldDialect.vue';
import OpenMenu from './OpenMenu.vue';
import OvertakenEdit from './OvertakenEdit.vue';
import RejectedConf from './RejectedConf.vue';
import { useConfEditor } from './store.ts';

/** Edits the corosync.conf of a cluster, and applies it. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const store = useConfEditor();
const draft = useClusterDraft();
const { send } = store;
const { against, facts, history, machines, opened, profile, raised, review, rollback, text, undoKey, whyNotApply } =
  storeToRefs(draft);
const view = computed(() => store.view);
const changed = computed(() => draft.isChanged);
/** The text differs from the cluster's file, also while its apply is on the way. */
const differs = computed(() => changed.value || view.value?.isSent === true);
const onTrial = computed(() => isOnTrial(cluster));
const offersProcedures = computed(
  () => changed.value && store.overtaken === null && !store.isProcedureRunning && review.value.isComplete,
);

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
const fleet = useFleet();
const readOnly = computed(() => cluster.writability === 'read-only');
/** During a trial the nodes regain quorum by themselves. */
const repair = computed(() => offerRepair(cluster));
/** An edit of an outdated file would undo somebody else's change. */
const stuckRepair = computed(() =>
  changed.value && view.value?.isOvertaken === false && canRepair(readPageState(), cluster)
    ? { text: 'Install the edit…', run: () => openRepair(cluster.id, { text: raised.value.text }) }
    : repair.value,
);
const isStuck = computed(() => readOnly.value && !onTrial.value && cluster.adopted?.readOnly === undefined);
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
  review: draft.openReview,
  replace: (imported, action) => send({ kind: 'replaced', text: imported, action }),
});

/** Loads an old version into the editor. */
async function loadVersion(old: string): Promise<void> {
  showHistory.value = false;
  if (await importText(old, 'restore')) await editor.value?.show('compare');
}

onOfferedConf(loadVersion, () => opened.value !== null && editor.value !== null);

onAsked('apply', draft.openReview, () => whyNotApply.value === null);
watch(
  () => view.value?.isSent,
  (isSent) => isSent && editor.value?.leaveComparison(),
);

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
      <UndoButton v-if="store.undoable !== null" :action="store.undoable" @click="send({ kind: 'undone' })" />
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
        @click="draft.openReview()"
      >
        {{ fleet.mark.readOnly ? 'Review…' : 'Apply…' }}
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
        :review="review"
        :file-key="opened.clusterId"
        :undo-key="undoKey"
        :list-earlier="draft.listEarlier"
        :cluster="cluster"
        :machines="machines"
        :version="versionStep"
        @undo="send({ kind: 'undone' })"
      >
        <template #compare><ComparePane :opened="opened" :edit="differs ? raised.text : null" /></template>
        <template #procedures>
          <ProcedureButtons v-if="offersProcedures" :cluster="cluster" :running="view.origin" :draft="text" />
        </template>
        <template #status><NodeVersions :cluster="cluster" :version="version" /></template>
      </ConfEditor>
    </div>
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

<script setup lang="ts">
import { Check, ClipboardCopy, RefreshCw } from '@lucide/vue';
import { computed, defineAsyncComponent, ref } from 'vue';
import type { RepairRequest } from '../../../electron/host/api.ts';
import { announced } from '../configuration/edit-state.ts';
import { useConfEditor } from '../configuration/store.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import Tabs from '../../shared/ui/Tabs.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import RepairNodes from './RepairNodes.vue';
import RepairSteps from './RepairSteps.vue';
import { useRepairPlan } from './repair-plan.ts';

const EditorPane = defineAsyncComponent({
  loader: () => import('../../shared/editor/EditorPane.vue'),
  loadingComponent: Loading,
});

const { clusterId, firstRequest, opensFile } = defineProps<{
  clusterId: string;
  firstRequest: RepairRequest;
  opensFile: boolean;
}>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const toasts = useToasts();
const opened = fleet.clusters.find(({ id }) => id === clusterId);
const name = opened?.name ?? 'the cluster';
/** The repair of a capture only shows its commands. */
const isLive = opened?.capabilities.isLive !== false;

const { choose, confirmed, isEdited, plan, planning, request, startOver, text } = useRepairPlan(
  clusterId,
  firstRequest,
);

const editor = useDrafts().hasConfEdit && fleet.cluster?.id === clusterId ? useConfEditor() : null;
/** The unapplied edit under Configuration. An edit of an outdated file would undo somebody else's change. */
const draft = computed(() => {
  const view = editor?.view ?? null;
  return view !== null && view.isChanged && !view.isOvertaken ? announced(view).text : null;
});
const hasOwnFile = computed(() => request.value.text !== undefined);
/** The text exists only in this dialog. A planned draft is still stored under Configuration. */
const hasEdit = computed(() => isEdited.value || (hasOwnFile.value && request.value.text !== draft.value));

const tab = ref<'steps' | 'nodes' | 'file'>(opensFile ? 'file' : 'steps');
const tabs = [
  { value: 'steps', text: 'Plan', testId: 'repair-steps-tab' },
  { value: 'nodes', text: 'Nodes', testId: 'repair-nodes-tab' },
  { value: 'file', text: 'Proposed corosync.conf', testId: 'repair-file-tab' },
] as const;

const isCurrent = computed(() => !planning.busy.value && planning.error.value === null && !isEdited.value);
const hasSteps = computed(() => isCurrent.value && (plan.value?.steps.length ?? 0) > 0);
const isApproved = computed(
  () => hasSteps.value && plan.value?.confirmations.every(({ id }) => confirmed.value.includes(id)) === true,
);

const starting = useCall();
async function repair(): Promise<void> {
  const planId = plan.value?.id;
  if (planId === undefined || !isApproved.value) return;
  await starting.run(async () => {
    drawer.follow(await backend.repair(clusterId, request.value, { planId, confirmed: [...confirmed.value] }));
    emit('close');
  });
}

/** The button itself confirms the copy, because a toast would cover the other buttons in a small window. */
const copiedScript = ref<string | null>(null);
const isCopied = computed(() => hasSteps.value && copiedScript.value === plan.value?.script);
const copyScript = (): Promise<boolean> =>
  toasts.attempt('Could not copy the commands', async () => {
    const script = plan.value?.script ?? '';
    await navigator.clipboard.writeText(script);
    copiedScript.value = script;
  });

async function planWithEdit(): Promise<void> {
  await choose({ text: text.value });
  if (isCurrent.value && plan.value?.conf.problems.length === 0) tab.value = 'steps';
}
</script>

<template>
  <Dialog
    :title="`Repair ${name}`"
    :width="780"
    :has-unsaved="hasEdit"
    is-at-top
    data-testid="repair-dialog"
    @close="emit('close')"
  >
    <div class="stack-3">
      <Banner v-if="starting.error.value !== null" tone="bad">{{ starting.error.value }}</Banner>
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
      <Loading v-else-if="plan === null" text="Reading the node state. No changes are made yet" />
      <Tabs
        v-if="plan !== null"
        v-model="tab"
        :tabs="tabs"
        label="Repair"
        :keep="['steps']"
        class="views"
        :class="{ 'is-tall': tab !== 'steps' }"
        :aria-busy="planning.busy.value"
      >
        <template #steps>
          <div class="pane stack">
            <Banner v-if="hasOwnFile" data-testid="repair-own-file">
              This plan installs your edited corosync.conf.
              <template #action><Button size="s" @click="startOver()">Plan without it</Button></template>
            </Banner>
            <Banner v-else-if="draft !== null && !isEdited">
              There is an unapplied edit under Configuration.
              <template #action>
                <Button size="s" data-testid="repair-take-draft" @click="startOver(draft)">Plan with it</Button>
              </template>
            </Banner>
            <RepairSteps
              v-model:confirmed="confirmed"
              :plan="plan"
              :request="request"
              :is-current="isCurrent"
              @choose="choose"
            />
          </div>
        </template>
        <template #nodes><RepairNodes :nodes="plan.nodes" class="pane" /></template>
        <template #file>
          <div class="file stack-2">
            <div class="row-2">
              <p class="muted fills">Source: {{ plan.conf.source }}</p>
              <Button size="s" variant="ghost" :disabled="!isEdited && !hasOwnFile" @click="startOver()">
                Discard changes
              </Button>
            </div>
            <!-- Escape in the editor closes its suggestions, not the dialog. -->
            <div class="frame fills-down" @keydown.esc.stop>
              <EditorPane
                v-model="text"
                :file-key="`repair-${clusterId}`"
                :problems="isEdited ? [] : plan.conf.problems"
                :origin="plan.conf.text"
                :address-of="null"
              />
            </div>
            <Banner v-if="!isEdited && plan.conf.problems[0] !== undefined" tone="bad" data-testid="repair-file-error">
              Line {{ plan.conf.problems[0].line }}: {{ plan.conf.problems[0].message }}
            </Banner>
          </div>
        </template>
      </Tabs>
    </div>
    <template #actions="{ close }">
      <IconButton
        v-if="isLive"
        data-testid="repair-refresh"
        label="Read the nodes again"
        :icon="RefreshCw"
        :disabled="planning.busy.value"
        @click="choose({})"
      />
      <Button
        variant="ghost"
        :icon="isCopied ? Check : ClipboardCopy"
        :disabled="!hasSteps"
        data-testid="repair-copy"
        @click="copyScript()"
      >
        {{ isCopied ? 'Copied' : 'Copy as shell commands' }}
      </Button>
      <span class="fills"></span>
      <Button @click="close()">Cancel</Button>
      <Button
        v-if="isEdited"
        variant="primary"
        :busy="planning.busy.value"
        data-testid="repair-replan"
        @click="planWithEdit()"
      >
        Plan with this file
      </Button>
      <Button
        v-else-if="isLive"
        variant="danger"
        :disabled="!isApproved || whyNotNow('repair', clusterId) !== null"
        :title="
          whyNotNow('repair', clusterId) ??
          (hasSteps && !isApproved ? 'Select the confirmation checkboxes first.' : undefined)
        "
        :busy="starting.busy.value || (planning.busy.value && plan !== null)"
        data-testid="repair-confirm"
        @click="repair()"
      >
        Repair
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
/* The dialog is as tall as its steps. A long pane scrolls down to the footer. */
.stack-3 > .views {
  margin-bottom: calc(-1 * var(--gap-6));
}

.is-tall {
  height: min(600px, 100vh - 240px);
}

.pane,
.file {
  height: 100%;
  padding-block: var(--gap-3) var(--gap-4);
}

.pane {
  overflow-y: auto;
}

.frame {
  overflow: hidden;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}
</style>

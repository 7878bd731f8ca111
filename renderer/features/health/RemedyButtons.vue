<script setup lang="ts">
import { LoaderCircle } from '@lucide/vue';
import { computed } from 'vue';
import { withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { listNotes, needsDiagnosis } from '../../../agent/core/repair/diagnosis.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { reviewSetAside } from '../../shared/routing/set-aside-link.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { installAgent } from '../../shared/stores/install-agent.ts';
import { canRunSteps } from '../../shared/stores/repair-buttons.ts';
import { openRepair, readPageState, toRepairButton } from '../../shared/stores/repair-offer.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import CommandBox from './CommandBox.vue';
import FixCommands from './FixCommands.vue';
import { findAttempt, listRemedyButtons, type Effect } from './remedy-buttons.ts';

/** The buttons and the commands of a remedy, where it has them and the cluster can use them. */
const { cluster, finding } = defineProps<{ cluster: ClusterView; finding: Finding }>();
const fleet = useFleet();
const dialogs = useDialogs();
const toasts = useToasts();

function run(effect: Effect): unknown {
  const { id: clusterId, members } = cluster;
  switch (effect.kind) {
    case 'repair':
      return toRepairButton(cluster, effect.offer).run();
    case 'rejoin':
      return openRepair(clusterId, effect.request);
    case 'install-agent': {
      const host = fleet.host(members.find(({ nodeId }) => nodeId === effect.nodeId)?.hostId ?? null);
      return host && installAgent(host);
    }
    case 'recover-guests':
      return dialogs.open({ kind: 'ha', clusterId, ask: { ...effect, kind: 'recover', alarm: finding.message } });
    case 'separate-node':
      return dialogs.open({ kind: 'separate-node', clusterId, nodeId: effect.nodeId, name: effect.name });
    case 'remove-nodes': {
      const [nodeId = 0, ...alongWith] = effect.nodes.map((node) => node.nodeId);
      return dialogs.open({ kind: 'remove-node', clusterId, nodeId, alongWith });
    }
    case 'add-link':
      return dialogs.open({ kind: 'addresses', clusterId, link: null });
    case 'add-qdevice':
      return dialogs.open({ kind: 'add-qdevice', clusterId });
    case 'set-up-fencing':
      return dialogs.open({ kind: 'ha', clusterId, ask: { kind: 'fencing', guest: null } });
    case 'review-set-aside':
      return reviewSetAside(effect.id);
    case 'edit-conf':
      return goTo({ screen: 'configuration', rest: '' });
    case 'open-timeline':
      return goTo({ screen: 'timeline', rest: '' });
    case 'acknowledge':
      return toasts.attempt('Could not acknowledge the warning', () => backend.acknowledge(clusterId, effect.events));
    case 'lab-start':
      return toasts.attempt('Could not start the node', () => backend.labStart(effect.machine));
    case 'lab-heal':
      return toasts.attempt('Could not restore the network', () => backend.labHeal());
  }
}

function whyNotRun(effect: Effect): string | null {
  const attempt = findAttempt(cluster, effect);
  return attempt && whyNotNow(attempt.action, attempt.id, attempt);
}

const TEST_IDS: Partial<Record<Effect['kind'], string>> = {
  repair: 'repair',
  acknowledge: 'acknowledge',
  'remove-nodes': 'remedy-remove',
  'lab-start': 'remedy-task',
  'lab-heal': 'remedy-task',
};

const offers = computed(() =>
  listRemedyButtons(readPageState(), cluster, finding).map((button) =>
    button.does.kind === 'repair' ? { ...button, text: toRepairButton(cluster, button.does.offer).text } : button,
  ),
);
const runsSteps = computed(() => canRunSteps(readPageState(), cluster, finding));
const hasRepair = computed(() => offers.value.some(({ does }) => does.kind === 'repair'));
const notes = computed(() => listNotes(cluster.diagnosis?.notes ?? [], finding));
const awaitsDiagnosis = computed(() => !hasRepair.value && withEffects(finding).some(needsDiagnosis));
const isExamining = computed(() => awaitsDiagnosis.value && cluster.diagnosis?.isPending === true);
const failure = computed(() => (awaitsDiagnosis.value ? (cluster.diagnosis?.error ?? null) : null));
const commands = computed(() => [
  ...(notes.value.some(({ replacesSteps }) => replacesSteps) ? [] : (finding.remedy?.steps ?? [])).map(
    ({ command, node }) => ({ where: node, command }),
  ),
  ...notes.value.flatMap((note) => note.commands),
]);
/** These buttons are only an alternative to the manual work, or do it in a lab. */
const BESIDE_TASK: readonly Effect['kind'][] = ['remove-nodes', 'lab-start', 'lab-heal'];
const hasFix = computed(() => offers.value.some(({ does }) => !BESIDE_TASK.includes(does.kind)));
/** Where the administrator must act, a check tells whether that has worked. */
const isManual = computed(
  () =>
    commands.value.length + notes.value.length > 0 ||
    finding.remedy?.command !== undefined ||
    failure.value !== null ||
    (!hasFix.value && finding.remedy !== null && finding.severity !== 'info' && !isExamining.value),
);
/** Where the app cannot add a QDevice, the native command takes the place of the button. */
const command = computed(() => {
  const { remedy } = finding;
  const { unavailable } = cluster.capabilities.procedures.qdevice;
  return remedy?.command ?? (remedy?.action?.kind === 'add-qdevice' ? unavailable?.command : undefined);
});
const label = computed(() => (finding.remedy?.command === undefined ? 'Run on a node:' : 'For details, run:'));
</script>

<template>
  <p v-for="{ text } in notes.filter((note) => note.text !== '')" :key="text" class="note" data-testid="diagnosis-note">
    {{ text }}
  </p>
  <details v-for="{ checked } in notes.filter((note) => note.checked)" :key="checked" class="fold small-text">
    <summary>What was checked</summary>
    <p>{{ checked }}</p>
  </details>
  <p v-if="failure !== null" class="note" data-testid="diagnosis-failed">The diagnosis has failed: {{ failure }}</p>
  <CommandBox v-if="command && !runsSteps" :command="command" :label="label" />
  <p v-if="isExamining" class="note row-2 muted small-text" role="status" data-testid="diagnosing">
    <LoaderCircle class="busy icon-14" aria-hidden="true" />Examining the nodes
  </p>
  <FixCommands
    v-if="isManual && !runsSteps"
    class="commands"
    :cluster-id="cluster.id"
    :finding="finding"
    :commands="commands"
  />
  <div v-if="offers.length > 0" class="buttons row-2">
    <GuardedButton
      v-for="offer in offers"
      :key="offer.text"
      size="s"
      :why="whyNotRun(offer.does)"
      :data-testid="TEST_IDS[offer.does.kind] ?? 'remedy'"
      @click="run(offer.does)"
    >
      {{ offer.text }}
    </GuardedButton>
  </div>
  <details
    v-if="runsSteps"
    :open="finding.remedy?.averts !== undefined"
    class="fold small-text"
    data-testid="fix-commands"
  >
    <summary>Commands</summary>
    <CommandBox v-if="command" :command="command" :label="label" />
    <FixCommands class="commands" :cluster-id="cluster.id" :finding="finding" :commands="commands" />
  </details>
</template>

<style scoped>
.buttons,
.commands,
.note {
  margin-top: var(--gap-2);
}

.buttons {
  flex-wrap: wrap;
}

/* The words of a repair may be longer than the panel is wide. */
.buttons > .button {
  flex: initial;
  height: auto;
  min-height: 28px;
  padding-block: var(--gap-1);
  text-align: left;
  white-space: normal;
}

.busy {
  animation: turn 0.9s linear infinite;
}

.fold {
  margin-top: var(--gap-2);
  color: var(--text-muted);
}

summary {
  padding-block: var(--gap-1);
  cursor: pointer;
}
</style>

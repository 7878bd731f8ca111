<script setup lang="ts">
import { LoaderCircle } from '@lucide/vue';
import { computed } from 'vue';
import { findingKey, withEffects, type Action, type Finding } from '../../../agent/core/health/finding.ts';
import { listAcknowledgements } from '../../../agent/core/health/past-events.ts';
import { listNotes, needsDiagnosis } from '../../../agent/core/repair/diagnosis.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { newLink } from '../addresses/choices.ts';
import { backend } from '../../shared/connection/backend.ts';
import { reviewSetAside } from '../../shared/routing/set-aside-link.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { installAgent } from '../../shared/stores/install-agent.ts';
import { canRepair, canRunSteps, offerRepair, openRepair } from '../../shared/stores/repair-offer.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Button from '../../shared/ui/Button.vue';
import CommandBox from './CommandBox.vue';
import FixCommands from './FixCommands.vue';

/** The buttons and the commands of a remedy, where it has them and the cluster can use them. */
const { cluster, finding } = defineProps<{ cluster: ClusterView; finding: Finding }>();
const fleet = useFleet();
const dialogs = useDialogs();
const toasts = useToasts();

interface Offer {
  readonly text: string;
  readonly changes: boolean;
  readonly testId?: string;
  run(): unknown;
}

/** A deletion is usually intended, so the planner undoes it only on request. */
function offerRejoin(name: string): Offer | null {
  const run = () => openRepair(cluster.id, { fixes: { [findingKey(finding)]: true } });
  return canRepair(cluster) ? { text: `Add ${name} again…`, changes: false, run } : null;
}

function offerFor(action: Action): Offer | null {
  const { capabilities, id: clusterId } = cluster;
  const editConf = {
    text: 'Edit corosync.conf',
    changes: false,
    run: () => goTo({ screen: 'configuration', rest: '' }),
  };
  switch (action.kind) {
    case 'install-agent': {
      const host = fleet.host(cluster.members.find(({ nodeId }) => nodeId === action.nodeId)?.hostId ?? null);
      return host && { text: 'Install the agent', changes: true, run: () => installAgent(host) };
    }
    case 'recover-guests': {
      const ask = { kind: 'recover', nodeId: action.nodeId, name: action.name, alarm: finding.message } as const;
      return { text: 'Recover guests…', changes: true, run: () => dialogs.open({ kind: 'ha', clusterId, ask }) };
    }
    case 'separate-node': {
      const run = () => dialogs.open({ kind: 'separate-node', clusterId, nodeId: action.nodeId, name: action.name });
      return { text: `Separate ${action.name}…`, changes: true, run };
    }
    case 'add-link':
      if (newLink(cluster) === null) return null;
      if (!capabilities.changeLive) return editConf;
      return {
        text: 'Add a link…',
        changes: true,
        run: () => dialogs.open({ kind: 'addresses', clusterId, link: null }),
      };
    case 'add-qdevice':
      if (!capabilities.changeQDevice) return null;
      return { text: 'Add a QDevice…', changes: true, run: () => dialogs.open({ kind: 'add-qdevice', clusterId }) };
    case 'review-set-aside':
      return { text: 'Review files…', changes: false, run: () => reviewSetAside(action.id) };
    case 'edit-conf':
      return editConf;
    case 'open-timeline':
      return { text: 'Open Timeline', changes: false, run: () => goTo({ screen: 'timeline', rest: '' }) };
  }
}

function offerAcknowledge(): Offer | null {
  const events = listAcknowledgements(finding);
  if (events.length === 0 || !cluster.capabilities.isLive) return null;
  const run = () => toasts.attempt('Could not acknowledge the warning', () => backend.acknowledge(cluster.id, events));
  return { text: 'Acknowledge', changes: false, testId: 'acknowledge', run };
}

const runsSteps = computed(() => canRunSteps(cluster, finding));
const repair = computed(() => offerRepair(cluster, finding));
const notes = computed(() => listNotes(cluster.diagnosis?.notes ?? [], finding));
const awaitsDiagnosis = computed(() => repair.value === null && withEffects(finding).some(needsDiagnosis));
const isExamining = computed(() => awaitsDiagnosis.value && cluster.diagnosis?.isPending === true);
const failure = computed(() => (awaitsDiagnosis.value ? (cluster.diagnosis?.error ?? null) : null));
const commands = computed(() => [
  ...(notes.value.some(({ replacesSteps }) => replacesSteps) ? [] : (finding.remedy?.steps ?? [])).map(
    ({ command, node }) => ({ where: node, command }),
  ),
  ...notes.value.flatMap((note) => note.commands),
]);
const offers = computed((): Offer[] => {
  const action = finding.remedy?.action;
  return [
    repair.value && { ...repair.value, changes: false, testId: 'repair' },
    action === undefined ? null : offerFor(action),
    action?.kind === 'separate-node' && action.canRejoin ? offerRejoin(action.name) : null,
    offerAcknowledge(),
  ].flatMap((offer) => (offer === null || (offer.changes && !cluster.capabilities.isLive) ? [] : offer));
});
/** Where the administrator must act, a check tells whether that has worked. */
const isManual = computed(
  () =>
    commands.value.length + notes.value.length > 0 ||
    finding.remedy?.command !== undefined ||
    failure.value !== null ||
    (offers.value.length === 0 && finding.remedy !== null && finding.severity !== 'info' && !isExamining.value),
);
/** Where the app cannot add a QDevice, the native command takes the place of the button. */
const command = computed(() => {
  const { remedy } = finding;
  const { unavailable } = cluster.capabilities.procedures.qdevice;
  return remedy?.command ?? (remedy?.action?.kind === 'add-qdevice' ? unavailable?.command : undefined);
});
const label = computed(() => (finding.remedy?.command === undefined ? 'Run on a node:' : 'For details, run:'));
const mayChange = computed(
  () =>
    fleet.whyReadOnly === null &&
    !fleet.operations.some(
      ({ clusterId, isWatching, state }) => clusterId === cluster.id && state === 'running' && !isWatching,
    ),
);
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
    <Button
      v-for="offer in offers"
      :key="offer.text"
      size="s"
      :disabled="offer.changes && !mayChange"
      :data-testid="offer.testId ?? 'remedy'"
      @click="offer.run()"
    >
      {{ offer.text }}
    </Button>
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

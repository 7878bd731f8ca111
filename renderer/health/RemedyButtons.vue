<script setup lang="ts">
import { computed } from 'vue';
import { isDismissible, type Action, type Finding } from '../../agent/core/health/finding.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { newLink } from '../addresses/choices.ts';
import { backend } from '../connection/backend.ts';
import { reviewSetAside } from '../routing/set-aside-link.ts';
import { goTo } from '../routing/route.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { installAgent } from '../stores/install-agent.ts';
import { canFix, canRepair, needsRepair, openRepair } from '../stores/repair-offer.ts';
import { useToasts } from '../stores/toasts.ts';
import Button from '../ui/Button.vue';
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
  run(): unknown;
}

const offerRepair = (text = 'Repair…'): Offer | null =>
  canRepair(cluster) ? { text, changes: false, run: () => openRepair(cluster.id, finding) } : null;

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
    case 'add-witness':
      if (!capabilities.changeWitness) return null;
      return { text: 'Add a QDevice…', changes: true, run: () => dialogs.open({ kind: 'add-witness', clusterId }) };
    case 'review-set-aside':
      return { text: 'Review files…', changes: false, run: () => reviewSetAside(action.id) };
    case 'edit-conf':
      return editConf;
  }
}

const dismiss = (): Promise<boolean> =>
  toasts.attempt('Could not dismiss the warning', () => backend.dismissPauses(cluster.id));

const runsSteps = computed(() => finding.fix === 'steps' && canFix(cluster, finding));
/** The button of the alarm opens the same dialog, so both have one name. */
const isRepairedFirst = computed(() => finding.impact === 'data' && needsRepair(cluster));
const offers = computed((): Offer[] => {
  const action = finding.remedy?.action;
  return [
    canFix(cluster, finding) || finding.isDeferred ? offerRepair() : null,
    finding.fix === 'diagnosis' && !finding.isDeferred
      ? offerRepair(isRepairedFirst.value ? 'Repair…' : 'Diagnose…')
      : null,
    action === undefined ? null : offerFor(action),
    action?.kind === 'separate-node' && action.canRejoin ? offerRepair(`Add ${action.name} again…`) : null,
    isDismissible(finding) && cluster.capabilities.isLive ? { text: 'Dismiss', changes: false, run: dismiss } : null,
  ].flatMap((offer) => (offer === null || (offer.changes && !cluster.capabilities.isLive) ? [] : offer));
});
/** Advice in words may quote its commands. */
const hasCommands = computed(() => {
  const { command, steps = [], text = '' } = finding.remedy ?? {};
  return steps.length > 0 || command !== undefined || (offers.value.length === 0 && /\brun "/i.test(text));
});
/** Where the app cannot add a QDevice, the native command takes the place of the button. */
const command = computed(() => {
  const { remedy } = finding;
  const { unavailable } = cluster.capabilities.procedures.qdevice;
  return remedy?.command ?? (remedy?.action?.kind === 'add-witness' ? unavailable?.command : undefined);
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
  <CommandBox v-if="command && !runsSteps" :command="command" :label="label" />
  <FixCommands v-if="hasCommands && !runsSteps" class="commands" :cluster-id="cluster.id" :finding="finding" />
  <div v-if="offers.length > 0" class="buttons row-2">
    <Button
      v-for="offer in offers"
      :key="offer.text"
      size="s"
      :disabled="offer.changes && !mayChange"
      data-testid="remedy"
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
    <FixCommands class="commands" :cluster-id="cluster.id" :finding="finding" />
  </details>
</template>

<style scoped>
.buttons,
.commands {
  margin-top: var(--gap-2);
}

.buttons {
  flex-wrap: wrap;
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

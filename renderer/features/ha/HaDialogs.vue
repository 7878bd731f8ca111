<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import type { HaQuestion } from '../../shared/stores/dialog-kinds.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import { disarmWords } from '../../shared/words/disarm-words.ts';
import AddToHaDialog from './AddToHaDialog.vue';
import FenceDevicesDialog from './FenceDevicesDialog.vue';
import RecoverGuestsDialog from './RecoverGuestsDialog.vue';
import RuleDialog from './RuleDialog.vue';

const { clusterId } = defineProps<{ clusterId: string; ask: HaQuestion }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));
const words = computed(() => disarmWords(cluster.value));
const removeFromHa = async (name: string): Promise<void> =>
  drawer.follow(await backend.removeFromHa(clusterId, [name]));
async function clear(name: string): Promise<void> {
  const sentence = await backend.clearHaError(clusterId, name);
  // HA may have tried again already, and failed.
  const state = await backend.haState(clusterId).catch(() => null);
  const failures = state?.resources.find((resource) => resource.id === name || resource.name === name)?.failures;
  useToasts().show(failures?.length === 0 ? 'good' : 'warn', sentence);
}
</script>

<template>
  <FenceDevicesDialog
    v-if="ask.kind === 'fencing' && cluster?.capabilities.procedures.haSetup.unavailable"
    :cluster-id="clusterId"
    @close="emit('close')"
  />
  <AddToHaDialog
    v-else-if="ask.kind === 'add' || ask.kind === 'fencing'"
    :cluster-id="clusterId"
    :given="ask.guest"
    :is-fencing-alone="ask.kind === 'fencing'"
    @close="emit('close')"
  />
  <RuleDialog
    v-else-if="ask.kind === 'rule'"
    :cluster-id="clusterId"
    :about="ask.about"
    :others="ask.others"
    :done="ask.done"
    @close="emit('close')"
  />
  <RecoverGuestsDialog
    v-else-if="ask.kind === 'recover'"
    :cluster-id="clusterId"
    :node-id="ask.nodeId"
    :name="ask.name"
    :alarm="ask.alarm"
    @close="emit('close')"
  />
  <ActionDialog
    v-else-if="ask.kind === 'clear'"
    :title="`Clear the HA error of ${ask.about.title}?`"
    action="Clear error"
    :act="() => clear(ask.kind === 'clear' ? ask.about.name : '')"
    @close="emit('close')"
  >
    <p v-if="cluster?.capabilities.keepsHaFailures === false">
      Proxmox VE HA clears the error by disabling the guest. Make sure that none of its processes is still running on
      any node. The guest then stays stopped until you start it.
    </p>
    <p v-else>
      Pacemaker clears the failures and checks where the resource is running. It then starts the resource unless you
      have stopped it, and may move it back to a preferred node. Fix the cause first, or it will fail again.
    </p>
  </ActionDialog>
  <ActionDialog
    v-else-if="ask.kind === 'pause'"
    :title="words.question"
    :action="words.disarm"
    action-test-id="ha-pause-ok"
    :act="() => backend.pauseHa(clusterId, true)"
    @close="emit('close')"
  >
    <p>{{ words.effect }}</p>
  </ActionDialog>
  <ActionDialog
    v-else-if="ask.kind === 'remove'"
    :title="`Remove ${ask.about.title} from HA?`"
    action="Remove from HA"
    action-test-id="ha-let-go-ok"
    :act="() => removeFromHa(ask.kind === 'remove' ? ask.about.name : '')"
    @close="emit('close')"
  >
    <p>The resource keeps running, but HA will no longer restart it after a resource or node failure.</p>
  </ActionDialog>
</template>

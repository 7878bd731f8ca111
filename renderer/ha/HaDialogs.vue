<script setup lang="ts">
import { backend } from '../connection/backend.ts';
import type { HaQuestion } from '../stores/dialogs.ts';
import { useDrawer } from '../stores/drawer.ts';
import { useToasts } from '../stores/toasts.ts';
import ActionDialog from '../ui/ActionDialog.vue';
import AddToHaDialog from './AddToHaDialog.vue';
import RuleDialog from './RuleDialog.vue';

const { clusterId } = defineProps<{ clusterId: string; ask: HaQuestion }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const removeFromHa = async (name: string): Promise<void> =>
  drawer.follow(await backend.removeFromHa(clusterId, [name]));
async function clear(name: string): Promise<void> {
  const sentence = await backend.clearHaError(clusterId, name);
  useToasts().show(sentence.includes('failed again') ? 'warn' : 'good', sentence);
}
</script>

<template>
  <AddToHaDialog
    v-if="ask.kind === 'add' || ask.kind === 'fencing'"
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
  <ActionDialog
    v-else-if="ask.kind === 'clear'"
    :title="`Clear the HA error of ${ask.about.title}?`"
    action="Clear error"
    :act="() => clear(ask.kind === 'clear' ? ask.about.name : '')"
    @close="emit('close')"
  >
    <p v-if="ask.by === 'proxmox'">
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
    title="Put HA into maintenance mode?"
    action="Enter maintenance mode"
    action-test-id="ha-pause-ok"
    :act="() => backend.pauseHa(clusterId, true)"
    @close="emit('close')"
  >
    <p>
      Guests keep running. Until you end maintenance mode, HA does not restart guests or fence nodes. Only sbd, if
      configured, still resets a node that loses quorum.
    </p>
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

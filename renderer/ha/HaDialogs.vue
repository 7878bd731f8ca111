<script setup lang="ts">
import { backend } from '../connection/backend.ts';
import { useDrawer } from '../operation/drawer.ts';
import ActionDialog from '../ui/ActionDialog.vue';
import { texts } from '../words/texts/ha.ts';
import KeepDialog from './AddToHaDialog.vue';
import RuleDialog from './RuleDialog.vue';
import type { HaQuestion } from './questions.ts';

const { clusterId } = defineProps<{ clusterId: string; ask: HaQuestion }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const letGo = async (name: string): Promise<void> => drawer.follow(await backend.removeFromHa(clusterId, [name]));
</script>

<template>
  <KeepDialog v-if="ask.kind === 'keep'" :cluster-id="clusterId" :given="ask.guest" @close="emit('close')" />
  <RuleDialog
    v-else-if="ask.kind === 'rule'"
    :cluster-id="clusterId"
    :about="ask.about"
    :others="ask.others"
    :done="ask.done"
    @close="emit('close')"
  />
  <ActionDialog
    v-else-if="ask.kind === 'pause'"
    :title="texts.pauseTitle"
    :action="texts.pause"
    action-test-id="ha-pause-ok"
    :act="() => backend.pauseHa(clusterId, true)"
    @close="emit('close')"
  >
    <p>{{ texts.pauseWhy }}</p>
  </ActionDialog>
  <ActionDialog
    v-else
    :title="texts.letGoTitle(ask.about.title)"
    :action="texts.letGoOk"
    action-test-id="ha-let-go-ok"
    :act="() => letGo(ask.kind === 'let-go' ? ask.about.name : '')"
    @close="emit('close')"
  >
    <p>{{ texts.letGoWhy }}</p>
  </ActionDialog>
</template>

<script setup lang="ts">
import { Plus } from '@lucide/vue';
import { ref } from 'vue';
import type { ConfFacts } from '../../../agent/core/conf/index.ts';
import { whyNoNodeAdded } from '../../../agent/core/conf/node-edits.ts';
import { whyNoQDeviceAdded } from '../../../agent/core/conf/qdevice-edits.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useToasts } from '../../stores/toasts.ts';
import Button from '../../ui/Button.vue';
import AddNodeDialog from '../AddNodeDialog.vue';
import AddQDeviceDialog from '../AddQDeviceDialog.vue';
import { useProcedures, whyNotStarted } from '../membership/procedures.ts';
import type { DraftRing } from './draft-ring.ts';
import { showQuorumChanges } from './quorum-notice.ts';

/** The buttons that add a node or a QDevice: to the text of a file, or by its procedure to a running cluster. */
const { ring, facts, cluster } = defineProps<{
  ring: DraftRing;
  facts: ConfFacts;
  /** Null for a file that belongs to no cluster. */
  cluster: ClusterView | null;
  /** True while the text does not parse, and during What if. */
  disabled: boolean;
}>();
const emit = defineEmits<{ edit: [text: string] }>();

const adding = ref<'node' | 'qdevice' | null>(null);

function addNode(): void {
  const why = cluster === null ? whyNoNodeAdded(ring.text) : whyNotStarted(cluster, 'add-node');
  if (why !== null) useToasts().show('bad', 'Cannot add a node', why);
  else if (cluster === null) adding.value = 'node';
  else useProcedures().joinRequest = { typed: null };
}

function addQDevice(): void {
  const why =
    cluster === null
      ? whyNoQDeviceAdded(ring.text)
      : (whyNotStarted(cluster, 'add-qdevice') ?? whyNoQDeviceAdded(facts.running ?? ring.text));
  if (why !== null) useToasts().show('bad', 'Cannot add a QDevice', why);
  else if (cluster === null) adding.value = 'qdevice';
  else useProcedures().addQDevice(cluster);
}

/** The button stays until it loses the focus, because undo works only while the focus is in the editor. */
const hasAddedQDevice = ref(false);

function add(text: string): void {
  hasAddedQDevice.value = adding.value === 'qdevice';
  adding.value = null;
  showQuorumChanges(ring.text, text);
  emit('edit', text);
}
defineExpose({ addNode, addQDevice });
</script>

<template>
  <Button size="s" variant="ghost" :icon="Plus" :disabled="disabled" data-testid="diagram-add-node" @click="addNode()">
    Add node
  </Button>
  <Button
    v-if="ring.conf.quorum.device === null || hasAddedQDevice"
    size="s"
    variant="ghost"
    :icon="Plus"
    :disabled="disabled"
    data-testid="diagram-add-qdevice"
    @click="addQDevice()"
    @blur="hasAddedQDevice = false"
  >
    Add QDevice
  </Button>
  <AddNodeDialog v-if="adding === 'node'" :text="ring.text" :facts="facts" @add="add" @close="adding = null" />
  <AddQDeviceDialog v-if="adding === 'qdevice'" :text="ring.text" :facts="facts" @add="add" @close="adding = null" />
</template>

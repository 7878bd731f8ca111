<script setup lang="ts">
import { computed, reactive, ref, watch } from 'vue';
import { model, parse, type ConfFacts } from '../../agent/core/conf/index.ts';
import { suggestNode, validateNode, withNode } from '../../agent/core/conf/node-edits.ts';
import { suggestAddresses } from '../../agent/core/conf/suggestions.ts';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import TextField from '../ui/TextField.vue';

/** Adds a node to a file that belongs to no cluster. */
const { text, facts } = defineProps<{ text: string; facts: ConfFacts }>();
const emit = defineEmits<{ add: [text: string]; close: [] }>();

const suggested = suggestNode(text, facts);
const fields = reactive({ ...suggested, addresses: suggested.addresses.map((entry) => ({ ...entry })) });
// A suggested host name follows the node name until the user changes it.
watch(
  () => fields.name.trim(),
  (name, oldName) => {
    const { nodelist } = model(parse(text));
    const before = suggestAddresses(nodelist, oldName);
    const now = suggestAddresses(nodelist, name);
    for (const [index, field] of fields.addresses.entries())
      if (field.address === before[index]?.address) field.address = now[index]?.address ?? '';
  },
);

const form = computed(() => ({
  name: fields.name.trim(),
  nodeId: fields.nodeId.trim(),
  addresses: fields.addresses.map(({ address, link }) => ({ link, address: address.trim() })),
}));
const isSubmitted = ref(false);
const errors = computed(() => (isSubmitted.value ? validateNode(text, form.value, facts) : new Map<string, string>()));

function add(): void {
  isSubmitted.value = true;
  const added = withNode(text, form.value, facts);
  if (added.ok) emit('add', added.value);
}
</script>

<template>
  <Dialog title="Add node" data-testid="add-node-dialog" @close="emit('close')">
    <div class="field-pair">
      <TextField v-model="fields.name" label="Name" :error="errors.get('name') ?? null" autofocus />
      <TextField v-model="fields.nodeId" label="Node ID" :error="errors.get('nodeid') ?? null" inputmode="numeric" />
      <TextField
        v-for="field in fields.addresses"
        :key="field.link"
        v-model="field.address"
        :label="`Address on link ${field.link}`"
        :error="errors.get(`link ${field.link}`) ?? null"
        mono
      />
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" data-testid="add-node-now" @click="add()">Add node</Button>
    </template>
  </Dialog>
</template>

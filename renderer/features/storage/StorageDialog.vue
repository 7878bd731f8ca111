<script setup lang="ts">
import { computed, reactive } from 'vue';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import TickList from './TickList.vue';
import { CONTENT_WORDS, TYPE_WORDS, type ShownStorage } from './storage-facts.ts';
import { changedOptions, formOf } from './storage-form.ts';
import { changeStorage } from './storages.ts';

const { answering, clusterId, nodes, storage } = defineProps<{
  clusterId: string;
  /** Null for a new one. */
  storage: ShownStorage | null;
  nodes: readonly string[];
  answering: readonly string[];
}>();
const emit = defineEmits<{ close: [] }>();
const choices = (names: object) => Object.entries(names).map(([value, text]) => ({ value, text: String(text) }));

const before = storage === null ? null : formOf(storage, nodes);
const form = reactive(formOf(storage, nodes));
const options = computed(() => changedOptions(before, form, nodes));
const isComplete = computed(() => {
  const needed =
    before !== null ? [] : form.type === 'nfs' ? [form.id, form.server, form.export] : [form.id, form.path];
  return [...needed.map((text) => text.trim()), form.content, form.nodes, Object.keys(options.value)].every(
    ({ length }) => length > 0,
  );
});

function save(): Promise<void> {
  // A node that has the storage tries it out.
  const node = answering.find((one) => form.nodes.includes(one)) ?? answering[0] ?? '';
  const change = { id: form.id, options: options.value };
  return changeStorage(
    clusterId,
    node,
    before === null ? { ...change, kind: 'add', type: form.type } : { ...change, kind: 'set' },
  );
}
</script>

<template>
  <ActionDialog
    :title="before === null ? 'Add storage' : `Edit ${form.id}`"
    :action="before === null ? 'Add' : 'Save'"
    :width="580"
    :disabled="!isComplete"
    :act="save"
    @close="emit('close')"
  >
    <template v-if="before === null">
      <div class="field-pair">
        <TextField v-model="form.id" label="Name" autofocus />
        <Field v-slot="{ id }" label="Type">
          <SelectInput :id="id" v-model="form.type" :options="choices(TYPE_WORDS)" />
        </Field>
      </div>
      <div v-if="form.type === 'nfs'" class="field-pair">
        <TextField v-model="form.server" label="Server" />
        <TextField v-model="form.export" label="Export" mono />
      </div>
      <TextField
        v-else
        v-model="form.path"
        label="Directory"
        hint="The same path on each node, such as /srv/guests."
        mono
      />
    </template>
    <TextField
      v-if="form.type === 'nfs'"
      v-model="form.options"
      label="Mount options"
      hint="Optional. For example, vers=4.2."
      mono
    />
    <TickList v-model="form.content" label="Content" :options="choices(CONTENT_WORDS)" />
    <TickList v-model="form.nodes" label="Nodes" :options="nodes.map((value) => ({ value, text: value }))" />
    <TextField
      v-if="before !== null && form.content.includes('backup')"
      v-model="form.retention"
      label="Backup retention"
      hint="For example, keep-last=3,keep-weekly=4. Leave empty to keep all backups."
      mono
    />
    <div v-if="form.type === 'dir' || before !== null" class="stack-2">
      <template v-if="form.type === 'dir'">
        <label
          class="row-2"
          title="To verify that the storage is shared, one node writes a test file and the other nodes check for it."
          ><Switch v-model="form.isShared" />Shared between nodes</label
        >
        <label class="row-2"><Switch v-model="form.isMountPoint" />Require a mounted file system</label>
      </template>
      <label v-if="before !== null" class="row-2"><Switch v-model="form.isEnabled" />Enabled</label>
    </div>
  </ActionDialog>
</template>

<script setup lang="ts">
import { Plus, X } from '@lucide/vue';
import { computed, nextTick, reactive, ref, useId, useTemplateRef } from 'vue';
import { fillAddresses, generateConf, MAX_LINKS, type ConfTarget } from '../../../agent/core/conf/new-file.ts';
import { suggestNodeName } from '../../../agent/core/conf/suggestions.ts';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';
import TextInput from '../../shared/ui/TextInput.vue';

/** Asks for the name, the target, the nodes and the networks of a cluster, and generates its corosync.conf. */
const emit = defineEmits<{ create: [text: string, target: ConfTarget]; close: [] }>();

const TARGETS = [
  { value: 'proxmox', text: 'Proxmox VE' },
  { value: 'pacemaker', text: 'Pacemaker' },
  { value: 'agent', text: 'Ringmaster agent' },
] as const;
const MAX_NODES = 64;

const form = reactive({
  name: '',
  target: 'proxmox' as ConfTarget,
  subnets: ['10.10.10.0/24', '10.10.20.0/24'],
  nodes: ['node1', 'node2', 'node3'].map((name) => ({ name, addresses: ['', ''] })),
});
const emptyForm = JSON.stringify(form);
// crypto.randomUUID is missing on pages that are served without TLS.
const uuid = crypto.getRandomValues(new Uint8Array(16)).toHex();
const generated = computed(() => generateConf(form, uuid));
const filled = computed(() => fillAddresses(form));

/** Errors appear after the first attempt, so that half-typed values are not marked. */
const isSubmitted = ref(false);
const errorAt = (field: string): string | null =>
  isSubmitted.value && !generated.value.ok ? (generated.value.error.get(field) ?? null) : null;

const id = useId();
const errorId = (field: string): string => `${id}-${field.replaceAll(' ', '-')}`;
const inputAttributes = (field: string, label: string) => ({
  'aria-label': label,
  'aria-invalid': errorAt(field) !== null,
  'aria-describedby': errorAt(field) === null ? undefined : errorId(field),
  'data-field': field,
});

const body = useTemplateRef('body');
async function focus(selector: string): Promise<void> {
  await nextTick();
  body.value?.querySelector<HTMLElement>(selector)?.focus();
}

function addNode(): void {
  const name = suggestNodeName(form.nodes.map((node) => node.name.trim()));
  form.nodes.push({ name, addresses: form.subnets.map(() => '') });
  void focus(`[data-field="node ${form.nodes.length - 1}"]`);
}

function removeNode(index: number): void {
  form.nodes.splice(index, 1);
  void focus(`[data-field="node ${Math.min(index, form.nodes.length - 1)}"]`);
}

function addLink(): void {
  const examples = Array.from({ length: MAX_LINKS }, (_, link) => `10.10.${link + 1}0.0/24`);
  form.subnets.push(examples.find((subnet) => !form.subnets.includes(subnet)) ?? '');
  for (const { addresses } of form.nodes) addresses.push('');
  void focus(`[data-field="subnet ${form.subnets.length - 1}"]`);
}

function removeLink(link: number): void {
  form.subnets.splice(link, 1);
  for (const { addresses } of form.nodes) addresses.splice(link, 1);
  void focus(`[data-field="subnet ${Math.min(link, form.subnets.length - 1)}"]`);
}

function create(): void {
  isSubmitted.value = true;
  if (generated.value.ok) emit('create', generated.value.value, form.target);
  else void focus('[aria-invalid="true"]');
}
</script>

<template>
  <Dialog
    title="New corosync.conf"
    description="Creates a file only. No host is changed."
    :width="Math.max(600, 260 + 180 * form.subnets.length)"
    :has-unsaved="JSON.stringify(form) !== emptyForm"
    data-testid="new-conf-dialog"
    @close="emit('close')"
  >
    <div ref="body" class="stack">
      <div class="field-pair">
        <TextField v-model="form.name" label="Cluster name" :error="errorAt('name')" autofocus />
        <Field v-slot="{ id: fieldId }" label="Target">
          <SelectInput :id="fieldId" v-model="form.target" :options="TARGETS" />
        </Field>
      </div>
      <div class="scrolls">
        <table aria-label="Nodes and networks">
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th v-for="(_, link) in form.subnets" :key="link" scope="col">
                <span class="row-1 spread">
                  Link {{ link }}
                  <IconButton
                    v-if="form.subnets.length > 1"
                    :label="`Remove link ${link}`"
                    :icon="X"
                    @click="removeLink(link)"
                  />
                </span>
              </th>
              <td class="end"></td>
            </tr>
          </thead>
          <tbody>
            <tr class="subnets">
              <th scope="row" class="muted">Subnet</th>
              <td v-for="(subnet, link) in form.subnets" :key="link">
                <TextInput
                  :model-value="subnet"
                  mono
                  placeholder="optional"
                  v-bind="inputAttributes(`subnet ${link}`, `Subnet of link ${link}`)"
                  @update:model-value="(typed) => (form.subnets[link] = typed)"
                />
                <p :id="errorId(`subnet ${link}`)" class="error small-text">{{ errorAt(`subnet ${link}`) }}</p>
              </td>
              <td class="end"></td>
            </tr>
            <tr v-for="(node, index) in form.nodes" :key="index">
              <td>
                <TextInput v-model="node.name" v-bind="inputAttributes(`node ${index}`, `Name of node ${index + 1}`)" />
                <p :id="errorId(`node ${index}`)" class="error small-text">{{ errorAt(`node ${index}`) }}</p>
              </td>
              <td v-for="(address, link) in node.addresses" :key="link">
                <TextInput
                  :model-value="address"
                  mono
                  :placeholder="filled[index]?.[link]"
                  v-bind="inputAttributes(`address ${index} ${link}`, `Address of node ${index + 1} on link ${link}`)"
                  @update:model-value="(typed) => (node.addresses[link] = typed)"
                />
                <p :id="errorId(`address ${index} ${link}`)" class="error small-text">
                  {{ errorAt(`address ${index} ${link}`) }}
                </p>
              </td>
              <td class="end">
                <IconButton
                  v-if="form.nodes.length > 1"
                  :label="`Remove node ${index + 1}`"
                  :icon="X"
                  @click="removeNode(index)"
                />
              </td>
            </tr>
          </tbody>
        </table>
      </div>
      <div class="row-2 wraps">
        <Button size="s" :icon="Plus" :disabled="form.nodes.length >= MAX_NODES" @click="addNode()">Add node</Button>
        <Button size="s" :icon="Plus" :disabled="form.subnets.length >= MAX_LINKS" @click="addLink()">Add link</Button>
        <p class="faint small-text">Empty fields default to the addresses shown as placeholders.</p>
      </div>
    </div>
    <template #actions="{ close }">
      <Button variant="ghost" data-testid="new-conf-empty" @click="emit('create', '', form.target)">Start empty</Button>
      <Button @click="close()">Cancel</Button>
      <Button variant="primary" data-testid="new-conf-create" @click="create()">Create</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.scrolls {
  overflow-x: auto;
}

table {
  width: 100%;
  border-collapse: collapse;
}

th,
td {
  min-width: 150px;
  padding: var(--gap-1) var(--gap-2) var(--gap-1) 0;
  text-align: left;
  vertical-align: top;
}

th {
  font: var(--type-s);
  font-weight: 500;
  vertical-align: middle;
}

.end {
  width: 32px;
  min-width: 0;
  padding-right: 0;
}

.subnets > * {
  padding-bottom: var(--gap-3);
  border-bottom: 1px solid var(--line);
}

.subnets + tr > * {
  padding-top: var(--gap-3);
}

/* A long message wraps, and does not widen its column. */
.error {
  width: 0;
  min-width: 100%;
  color: var(--bad);
  overflow-wrap: anywhere;
}
</style>

<script setup lang="ts">
import { CircleHelp, SlidersHorizontal } from '@lucide/vue';
import { computed } from 'vue';
import Field from '../../shared/ui/Field.vue';
import Fold from '../../shared/ui/Fold.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import { LAB_AGENT, type FenceField } from './fence-fields.ts';
import FenceInput from './FenceInput.vue';
import { formFor, isWatchdog, keyOf, WATCHDOG_TIMEOUT, type FencingForm } from './fencing-form.ts';
import { wayWords } from './ha-words.ts';

/** Asks how a failed node is fenced, and for the fields of that device. */
const {
  faults,
  fields,
  hint = '',
  nodes,
  ways,
} = defineProps<{
  ways: readonly string[];
  fields: readonly FenceField[];
  nodes: readonly string[];
  faults: Readonly<Record<string, string>>;
  /** A remark on the chosen method. */
  hint?: string;
}>();
const form = defineModel<FencingForm>({ required: true });

const options = computed(() => ways.map((value) => ({ value, text: wayWords(value) })));
const way = computed({ get: () => form.value.way, set: (chosen) => (form.value = formFor(chosen)) });
const isSeparate = computed({
  get: () => form.value.isSeparate,
  set: (on) => (form.value = { ...form.value, isSeparate: on }),
});
const type = (key: string, text: string): void =>
  void (form.value = { ...form.value, values: { ...form.value.values, [key]: text } });

const inputsAt = (place: FenceField['place']) =>
  (place === 'node' ? nodes : [null]).flatMap((node) =>
    fields.filter((field) => field.place === place).map((field) => ({ field, node, key: keyOf(field.name, node) })),
  );
/** The lab's device knows each node by its name, so it needs no entries. */
const groups = computed(() => (way.value === LAB_AGENT ? [] : [inputsAt('all'), inputsAt('node')]));
const more = computed(() => inputsAt(way.value === LAB_AGENT ? 'node' : 'more'));
const hasLogin = computed(() => fields.some(({ name }) => name === 'ip' || name === 'username'));
const hiddenFault = computed(() => more.value.find(({ key }) => key in faults));

const WAY_HINTS: Readonly<Record<string, string>> = {
  watchdog: 'A node that loses contact with the cluster resets itself.',
  softdog:
    'A node that loses contact with the cluster resets itself. softdog is loaded at every boot. It cannot reset a node whose kernel has frozen.',
  fence_lab: 'Kills the lab node and starts it again ten seconds later.',
};
</script>

<template>
  <Field v-slot="{ id, describedBy }" label="Fencing method" :hint="WAY_HINTS[way] ?? hint">
    <SelectInput :id="id" v-model="way" :options="options" :aria-describedby="describedBy" data-testid="ha-fencing" />
  </Field>
  <TextField
    v-if="isWatchdog(way)"
    :model-value="form.values[WATCHDOG_TIMEOUT] ?? ''"
    label="Timeout in seconds"
    hint="Leave empty to derive this value from the cluster timeouts."
    :error="faults[WATCHDOG_TIMEOUT] ?? null"
    data-testid="fence-timeout"
    @update:model-value="(text) => type(WATCHDOG_TIMEOUT, text)"
  />
  <template v-for="(group, index) in groups" :key="index">
    <div v-if="group.length > 0" class="inputs">
      <FenceInput
        v-for="{ field, node, key } in group"
        :key="key"
        :field="field"
        :node="node"
        :error="faults[key] ?? null"
        :model-value="form.values[key] ?? ''"
        @update:model-value="(text) => type(key, text)"
      />
    </div>
  </template>
  <label v-if="hasLogin" class="separate"><Switch v-model="isSeparate" />Use different settings for each node</label>
  <div>
    <Fold
      v-if="more.length > 0"
      :text="hiddenFault === undefined ? 'Advanced settings' : `Advanced settings: fix “${hiddenFault.field.label}”`"
      :icon="SlidersHorizontal"
      data-testid="fence-more"
    >
      <div class="field-pair">
        <FenceInput
          v-for="{ field, node, key } in more"
          :key="key"
          :field="field"
          :node="node"
          :error="faults[key] ?? null"
          :model-value="form.values[key] ?? ''"
          @update:model-value="(text) => type(key, text)"
        />
      </div>
    </Fold>
    <Fold text="Why HA needs fencing" :icon="CircleHelp">
      <p class="muted">
        An unresponsive node may still be running its resources, and two copies would corrupt their data. Fencing powers
        off or reboots the node before its resources are started elsewhere.
      </p>
    </Fold>
  </div>
</template>

<style scoped>
.inputs {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(150px, 1fr));
  gap: var(--gap-3);
}

.separate {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  color: var(--text-muted);
}
</style>

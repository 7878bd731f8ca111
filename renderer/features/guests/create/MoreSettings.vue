<script lang="ts">
export interface MoreForm {
  node: string;
  storage: string;
  /** '' for none. */
  bridge: string;
  cores: string;
  /** Mebibytes. */
  memory: string;
  /** Gibibytes. */
  disk: string;
  onBoot: boolean;
  start: boolean;
}
</script>

<script setup lang="ts">
import { computed } from 'vue';
import type { FoundStorage } from '../../../../electron/host/api.ts';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { bytes } from '../../../shared/words/time.ts';

/** Shows the defaults of a new guest, and lets a person change them. */
const { bridges, nodes, storages } = defineProps<{
  nodes: readonly string[];
  storages: readonly FoundStorage[];
  bridges: readonly string[];
  /** A clone has the storage and the cards of its template. */
  isClone: boolean;
  problems: { readonly cores: string | null; readonly memory: string | null; readonly disk: string | null };
}>();
const form = defineModel<MoreForm>({ required: true });
const emit = defineEmits<{ resize: [] }>();

const nodeOptions = computed(() => nodes.map((node) => ({ value: node, text: node })));
const storageOptions = computed(() =>
  storages.map(({ free, id }) => ({ value: id, text: `${id}, ${bytes(free)} free` })),
);
const bridgeOptions = computed(() => [
  ...bridges.map((bridge) => ({ value: bridge, text: bridge })),
  { value: '', text: 'NAT' },
]);
const NUMBERS = [
  { key: 'cores', label: 'Processors' },
  { key: 'memory', label: 'Memory in MiB' },
  { key: 'disk', label: 'Disk in GiB' },
] as const;
</script>

<template>
  <div class="more">
    <TextField
      v-for="{ key, label } in NUMBERS"
      :key="key"
      v-model="form[key]"
      :label="label"
      :error="problems[key]"
      inputmode="numeric"
      @input="emit('resize')"
    />
    <Field v-slot="{ id }" class="half" label="Node">
      <SelectInput :id="id" v-model="form.node" :options="nodeOptions" />
    </Field>
    <Field v-if="!isClone" v-slot="{ id }" class="half" label="Network">
      <SelectInput :id="id" v-model="form.bridge" :options="bridgeOptions" />
    </Field>
    <Field v-if="!isClone" v-slot="{ id }" class="whole" label="Disk storage">
      <SelectInput :id="id" v-model="form.storage" :options="storageOptions" />
    </Field>
    <label class="switch"><Switch v-model="form.start" />Start after creation</label>
    <label class="switch"><Switch v-model="form.onBoot" />Start at boot</label>
  </div>
</template>

<style scoped>
.more {
  display: grid;
  grid-template-columns: repeat(6, minmax(0, 1fr));
  gap: var(--gap-3);
  padding: var(--gap-3) 0;
}

.more > * {
  grid-column: span 2;
}

.more > .half {
  grid-column: span 3;
}

.more > .whole,
.more > .switch {
  grid-column: 1 / -1;
}

.switch {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
}
</style>

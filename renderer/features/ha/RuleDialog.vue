<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import type { NamedResource } from '../../shared/stores/dialog-kinds.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';

/** Keeps a guest or a service together with another one, apart from it, or on a node. */
const { about, clusterId, done, others } = defineProps<{
  clusterId: string;
  about: NamedResource;
  others: readonly { readonly value: string; readonly text: string }[];
  done: () => Promise<void>;
}>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();

const KIND_WORDS = { together: 'Keep together with', apart: 'Keep separate from', prefer: 'Prefer node' };

const kinds = (['apart', 'together', 'prefer'] as const)
  .filter((value) => value === 'prefer' || others.length > 0)
  .map((value) => ({ value, text: KIND_WORDS[value] }));
const kind = ref<'apart' | 'together' | 'prefer'>(kinds[0]?.value ?? 'prefer');
const choices = computed(() => {
  const members = fleet.clusters.find(({ id }) => id === clusterId)?.members ?? [];
  return kind.value === 'prefer' ? members.map(({ name }) => ({ value: name, text: name })) : others;
});
const chosen = ref('');
watch(choices, ([first]) => (chosen.value = first?.value ?? ''), { immediate: true });

async function save(): Promise<void> {
  const rule =
    kind.value === 'prefer'
      ? { kind: kind.value, names: [about.name] as const, node: chosen.value }
      : { kind: kind.value, names: [about.name, chosen.value] as const };
  await backend.setHaRule(clusterId, rule, true);
  await done();
}

const OTHERS_LABELS = { together: 'Guest or service', apart: 'Guest or service', prefer: 'Node' };
</script>

<template>
  <ActionDialog
    :title="`Placement rule for ${about.title}`"
    action="Save"
    action-test-id="ha-rule-ok"
    :disabled="chosen === ''"
    :act="save"
    data-testid="ha-rule-dialog"
    @close="emit('close')"
  >
    <Field v-slot="{ id }" label="Rule">
      <SelectInput :id="id" v-model="kind" :options="kinds" data-testid="ha-rule-kind" />
    </Field>
    <Field v-slot="{ id }" :label="OTHERS_LABELS[kind]">
      <SelectInput :id="id" v-model="chosen" :options="choices" data-testid="ha-rule-other" />
    </Field>
  </ActionDialog>
</template>

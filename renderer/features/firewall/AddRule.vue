<script setup lang="ts">
import { Plus } from '@lucide/vue';
import { computed, reactive, ref, useId } from 'vue';
import { diagnoseFirewall, MACROS, parseFirewall } from '../../../agent/core/firewall/conf/index.ts';
import Button from '../../shared/ui/Button.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { aboutMacro, nameOf } from '../../shared/words/firewall-words.ts';
import { findFieldError, isPort, ruleLine, type NewRule } from './edit-text.ts';

/** A rule in words, which becomes a line of the file. */
const { cluster, disabled } = defineProps<{
  /** The cluster.fw, for its names. */
  cluster: string;
  disabled: boolean;
}>();
const emit = defineEmits<{ add: [line: string] }>();

type Choice<Value extends string> = { readonly value: Value; readonly text: string };
const ACTIONS: readonly Choice<NewRule['action']>[] = [
  { value: 'ACCEPT', text: 'Allow' },
  { value: 'DROP', text: 'Block (drop)' },
  { value: 'REJECT', text: 'Block (reject)' },
];
const DIRECTIONS: readonly Choice<NewRule['direction']>[] = [
  { value: 'IN', text: 'incoming' },
  { value: 'OUT', text: 'outgoing' },
];
/** Asked for most. */
const FIRST = ['SSH', 'Ping', 'HTTPS', 'Web', 'DNS'];
const macroChoice = (name: string): Choice<string> => {
  const about = aboutMacro(name);
  return { value: name, text: about === '' ? nameOf(name) : `${nameOf(name)} · ${about}` };
};
const SERVICES: readonly Choice<string>[] = [
  ...FIRST.map(macroChoice),
  { value: 'tcp', text: 'a TCP port' },
  { value: 'udp', text: 'a UDP port' },
  { value: '', text: 'any traffic' },
  ...[...MACROS.keys()].filter((name) => !FIRST.includes(name)).map(macroChoice),
];

const rule = reactive<{ -readonly [Name in keyof NewRule]: NewRule[Name] }>({
  action: 'ACCEPT',
  direction: 'IN',
  service: 'SSH',
  ports: '',
  peer: '',
});
const line = computed(() => ruleLine(rule));
const names = computed(() => {
  const { aliases, sets } = parseFirewall(cluster);
  return [...sets.map(({ name }) => `+${name.text}`), ...aliases.map(({ name }) => name.text)];
});
/** Shown once somebody has tried to add it. */
const tried = ref(false);
const mistake = computed(() => {
  const ofFields = findFieldError(rule);
  if (ofFields !== null) return ofFields;
  // A group is read with the names of the cluster, and has no rule before it that decides.
  const alone = `[group new]\n${line.value}`;
  const found = diagnoseFirewall(`${alone}\n${cluster}`, { file: 'cluster.fw', cluster: '' });
  return found.find((one) => one.line === 2 && one.severity === 'error')?.message ?? null;
});
const note = useId();

function add(): void {
  tried.value = true;
  if (mistake.value !== null) return;
  emit('add', line.value);
  Object.assign(rule, { ports: '', peer: '' });
  tried.value = false;
}
</script>

<template>
  <form class="stack-2" aria-label="New rule" data-testid="add-rule" @submit.prevent="add()">
    <div class="words row-2 wraps">
      <SelectInput v-model="rule.action" :options="ACTIONS" aria-label="Action" data-testid="rule-action" />
      <SelectInput v-model="rule.direction" :options="DIRECTIONS" aria-label="Direction" data-testid="rule-direction" />
      <SelectInput v-model="rule.service" :options="SERVICES" aria-label="Service" data-testid="rule-service" />
      <TextInput
        v-if="isPort(rule.service)"
        v-model="rule.ports"
        mono
        class="ports"
        placeholder="80, 443"
        aria-label="Ports"
        :aria-invalid="tried && mistake !== null"
        data-testid="rule-ports"
      />
      <span>{{ rule.direction === 'IN' ? 'from' : 'to' }}</span>
      <TextInput
        v-model="rule.peer"
        class="peer"
        placeholder="anywhere"
        aria-label="Address, network, alias or IP set"
        :aria-invalid="tried && mistake !== null"
        :aria-describedby="note"
        :list="`${note}-names`"
        data-testid="rule-peer"
      />
      <datalist :id="`${note}-names`">
        <option v-for="name in names" :key="name" :value="name"></option>
      </datalist>
      <Button type="submit" :icon="Plus" :disabled="disabled" data-testid="rule-add">Add rule</Button>
    </div>
    <p v-if="tried && mistake !== null" :id="note" class="bad muted breaks small-text" role="alert">{{ mistake }}</p>
    <p v-else :id="note" class="muted breaks small-text">Resulting rule: <code>{{ line }}</code></p>
  </form>
</template>

<style scoped>
/* A field is as wide as the chosen words, so that they read as a sentence. */
.words :deep(select) {
  field-sizing: content;
  max-width: 230px;
}

.ports {
  width: 110px;
}

.peer {
  width: 170px;
}

.bad {
  color: var(--bad);
}
</style>

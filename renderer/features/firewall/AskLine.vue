<script setup lang="ts">
import { Ban, CircleCheck, CircleQuestionMark } from '@lucide/vue';
import { useTimeoutFn } from '@vueuse/core';
import { computed, reactive, shallowRef, watch } from 'vue';
import type { FirewallText, ReachAnswer } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { guestWords } from '../../shared/words/firewall-words.ts';

/** "Would 192.168.1.7 reach port 8006 on pve2?", answered for the texts as they are edited now. */
const { about, clusterId, files, guests, nodes } = defineProps<{
  /** The node, or the number of the guest, whose own rules are shown; null for those of all nodes. */
  about: string | null;
  clusterId: string;
  nodes: readonly string[];
  /** The numbers of the guests. */
  guests: readonly string[];
  /** The edited files; the others are those of the cluster. */
  files: readonly FirewallText[];
}>();
const emit = defineEmits<{ reveal: [path: string, line: number] }>();

const question = reactive({ source: '', port: '', node: nodes[0] ?? '' });
watch(
  () => about,
  (shown) => {
    if (shown !== null) question.node = shown;
  },
  { immediate: true },
);
watch([() => nodes, () => guests], () => {
  if (![...nodes, ...guests, about].includes(question.node)) question.node = nodes[0] ?? '';
});
const targets = computed(() => [
  ...nodes.map((name) => ({ value: name, text: name })),
  ...guests.map((vmid) => ({ value: vmid, text: guestWords(vmid) })),
]);
const isComplete = computed(() => question.source.trim() !== '' && question.port.trim() !== '');
const answer = shallowRef<ReachAnswer | null>(null);
const asking = useCall();

/** People type on within this time. */
const PAUSE_MS = 200;
const pause = useTimeoutFn(() => void asking.runLatest(ask), PAUSE_MS, { immediate: false });
watch(
  [question, () => files, () => clusterId],
  () => {
    pause.stop();
    if (!isComplete.value) answer.value = null;
    else pause.start();
  },
  { immediate: true },
);

async function ask(): Promise<void> {
  const { node, port, source } = question;
  const edited = files.map(({ path, text }) => ({ path, text }));
  const asked = { source: source.trim(), port: port.trim(), node, files: edited };
  answer.value = await backend.reaches(clusterId, asked).catch((error: unknown) => {
    answer.value = null;
    throw error;
  });
}

const verdict = computed(() =>
  answer.value === null ? 'open' : answer.value.action === 'ACCEPT' ? 'allowed' : 'blocked',
);
const icon = computed(() => ({ open: CircleQuestionMark, allowed: CircleCheck, blocked: Ban })[verdict.value]);
</script>

<template>
  <section class="ask" :class="verdict" aria-label="Connection check" data-testid="firewall-question">
    <div class="row-2 wraps">
      <span>Can</span>
      <TextInput
        v-model="question.source"
        mono
        class="source"
        aria-label="Source address"
        placeholder="192.168.1.7"
        data-testid="ask-source"
      />
      <span>reach port</span>
      <TextInput
        v-model="question.port"
        mono
        class="port"
        aria-label="Port"
        placeholder="8006"
        data-testid="ask-port"
      />
      <span>on</span>
      <SelectInput v-model="question.node" :options="targets" aria-label="Node" data-testid="ask-node" />
      <span aria-hidden="true">?</span>
    </div>
    <p class="answer" role="status" data-testid="firewall-answer">
      <component :is="icon" class="icon" aria-hidden="true" />
      <template v-if="!isComplete">Enter an address and a port.</template>
      <template v-else-if="answer === null">{{ asking.error.value ?? 'Checking…' }}</template>
      <template v-else>
        <span>{{ answer.sentence }}</span>
        <button
          v-if="answer.by !== null"
          type="button"
          class="show"
          data-testid="show-deciding-line"
          @click="emit('reveal', answer.by.path, answer.by.line)"
        >
          Go to line
        </button>
      </template>
    </p>
  </section>
</template>

<style scoped>
.ask {
  display: flex;
  flex: none;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2) var(--gap-4);
  margin: var(--gap-4) var(--gap-6) var(--gap-2);
  padding: var(--gap-3) var(--gap-4);
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
  background: var(--surface);
}

.source {
  width: 150px;
}

.port {
  width: 84px;
}

.answer {
  display: flex;
  flex: 1;
  align-items: center;
  gap: var(--gap-2);
  min-width: 260px;
  color: var(--text-muted);
}

.allowed .answer,
.blocked .answer {
  color: var(--text);
  font-weight: 500;
}

.icon {
  flex: none;
  width: 16px;
  height: 16px;
  color: var(--quiet);
}

.allowed .icon {
  color: var(--accent);
}

.blocked .icon {
  color: var(--text);
}

.show {
  flex: none;
  padding: 0;
  border: 0;
  background: none;
  color: var(--accent);
  font: inherit;
  cursor: pointer;
}

.show:hover {
  text-decoration: underline;
}
</style>

<script setup lang="ts">
import { shallowRef } from 'vue';
import type { FixOutcome } from '../../../agent/core/health/fix-outcome.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Button from '../../shared/ui/Button.vue';

/** Tells whether the administrator's commands have worked. A fixed fault takes this component with it, so a toast reports that. */
const { check, subject } = defineProps<{
  check: () => Promise<FixOutcome>;
  /** The first sentence of the fault. */
  subject: string;
}>();
const toasts = useToasts();
const checking = useCall();
/** The tool's words, while the fault remains. */
const output = shallowRef<readonly string[] | null>(null);

async function checkAgain(): Promise<void> {
  const fault = subject;
  output.value = null;
  await checking.run(async () => {
    const outcome = await check();
    if (outcome.state === 'remains') {
      const { evidence, message } = outcome.finding;
      output.value = evidence.length > 0 ? evidence.map(({ node, text }) => `${node}: ${text}`) : [message];
    } else if (outcome.state === 'unknown') toasts.show('warn', 'The fix could not be confirmed', outcome.reason);
    else if (outcome.state === 'fixed') toasts.show('good', 'Fixed', `No longer found: ${fault}`);
    else toasts.show('warn', 'The fault is gone, but its check still fails', outcome.finding.message);
  });
}
</script>

<template>
  <div class="stack-1">
    <div>
      <Button size="s" :busy="checking.busy.value" data-testid="check-again" @click="checkAgain()">Check again</Button>
    </div>
    <div
      v-if="output !== null || checking.error.value !== null"
      class="small-text"
      role="status"
      data-testid="check-result"
    >
      <p class="result">{{ checking.error.value ?? 'The check still fails.' }}</p>
      <p v-for="(line, index) in output" :key="index" class="breaks">{{ line }}</p>
    </div>
  </div>
</template>

<style scoped>
.result {
  font-weight: 500;
}
</style>

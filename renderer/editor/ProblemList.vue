<script setup lang="ts">
import { CircleAlert, CircleCheck, Info, TriangleAlert, Wrench } from '@lucide/vue';
import type { Diagnostic } from '../../agent/core/conf/index.ts';
import Button from '../ui/Button.vue';
import FindingItem from './FindingItem.vue';

/** Each problem in the text with its reason and, where there is one, a fix. */
const {
  problems,
  brief = false,
  hasWeaknesses = false,
} = defineProps<{
  problems: readonly Diagnostic[];
  /** Shows only the messages, which lead to their fields. */
  brief?: boolean;
  /** Weaknesses are shown elsewhere, so a text without problems gets no green check mark. */
  hasWeaknesses?: boolean;
}>();
const emit = defineEmits<{ reveal: [problem: Diagnostic]; fix: [problem: Diagnostic] }>();

const ICON = { error: CircleAlert, warning: TriangleAlert, info: Info } as const;
const LABEL = { error: 'Error', warning: 'Warning', info: 'Note' } as const;
</script>

<template>
  <div class="problems" data-testid="problems">
    <p v-if="problems.length === 0 && hasWeaknesses" class="muted">No errors or warnings.</p>
    <p v-else-if="problems.length === 0" class="row-2 muted">
      <CircleCheck :size="16" class="good" aria-hidden="true" />
      No problems found.
    </p>
    <ul v-else class="stack-3">
      <FindingItem
        v-for="(problem, index) in problems"
        :key="`${problem.rule} ${problem.line} ${index}`"
        class="problem"
        :icon="ICON[problem.severity]"
        :tone="problem.severity"
        :label="LABEL[problem.severity]"
        :message="problem.message"
        :line="problem.line"
        @reveal="emit('reveal', problem)"
      >
        <template v-if="!brief" #why>
          {{ problem.why }}
          <template v-if="problem.timeBomb && !problems.some(({ rule }) => rule === 'reload-refused')"
            >A reload does not detect this, so the cluster engine fails at its next start.</template
          >
        </template>
        <template v-if="problem.fix !== null && !brief" #actions>
          <Button size="s" variant="secondary" :icon="Wrench" class="fix" @click="emit('fix', problem)">
            {{ problem.fix.title }}
          </Button>
        </template>
      </FindingItem>
    </ul>
  </div>
</template>

<style scoped>
.good {
  flex: none;
  color: var(--good);
}
</style>

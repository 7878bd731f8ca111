<script setup lang="ts">
import { CircleAlert, CircleCheck, Info, TriangleAlert, Wrench } from '@lucide/vue';
import { computed } from 'vue';
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import { formatLines, groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import Button from '../ui/Button.vue';
import FindingItem from './FindingItem.vue';

/** The problems in the text, one entry for each cause, with its reason and, where there is one, a fix. */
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

const groups = computed(() => groupProblems(problems));
const MAX_OTHERS = 2;
const ICON = { error: CircleAlert, warning: TriangleAlert, info: Info } as const;
const LABEL = { error: 'Error', warning: 'Warning', info: 'Note' } as const;
</script>

<template>
  <div class="problems" data-testid="problems">
    <p v-if="problems.length === 0 && hasWeaknesses" class="muted">No errors or warnings.</p>
    <p v-else-if="problems.length === 0" class="row-2 muted">
      <CircleCheck :size="16" class="valid" aria-hidden="true" />
      No problems found.
    </p>
    <ul v-else class="stack-3">
      <FindingItem
        v-for="({ lead, severity, others, lines, fix }, index) in groups"
        :key="`${lead.rule} ${lead.line} ${index}`"
        class="problem"
        :icon="ICON[severity]"
        :tone="severity"
        :label="LABEL[severity]"
        :message="lead.message"
        :lines="lines"
        @reveal="emit('reveal', lead)"
      >
        <template v-if="others.length > 0" #others>
          <button
            v-for="(other, place) in others.slice(0, MAX_OTHERS + 1)"
            :key="place"
            type="button"
            class="other"
            @click="emit('reveal', other)"
          >
            <template v-if="place === MAX_OTHERS && others.length > MAX_OTHERS + 1">
              {{ formatLines(others.slice(place).map(({ line }) => line)) }} have the same cause.
            </template>
            <template v-else>
              {{ other.message }} <span v-if="other.line !== lead.line" class="faint">Line&nbsp;{{ other.line }}</span>
            </template>
          </button>
        </template>
        <template v-if="!brief" #why>
          {{ lead.why }}
          <template v-if="lead.timeBomb && !problems.some(({ rule }) => rule === 'reload-refused')"
            >A reload does not detect this, so the cluster engine fails at its next start.</template
          >
        </template>
        <template v-if="fix !== null && !brief" #actions>
          <Button size="s" variant="secondary" :icon="Wrench" class="fix" @click="emit('fix', { ...lead, fix })">
            {{ fix.title }}
          </Button>
        </template>
      </FindingItem>
    </ul>
  </div>
</template>

<style scoped>
.other {
  display: block;
  min-height: 24px;
  padding: 0;
  border: 0;
  background: none;
  color: var(--text);
  font: var(--type-s);
  text-align: left;
  cursor: pointer;
  overflow-wrap: anywhere;
}

.other:hover {
  text-decoration: underline;
}

.valid {
  flex: none;
  color: var(--accent);
}
</style>
